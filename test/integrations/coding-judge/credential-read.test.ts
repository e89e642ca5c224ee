import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { JsonObject } from '../../../src/contract/json.ts';
import type { ServerTool } from '../../../src/contract/mcp.ts';
import { judgeRunTool } from '../../../src/integrations/coding-judge/run-call.ts';
import { judgeServerCall } from '../../../src/integrations/coding-judge/server-call.ts';
import { parseCodingAgentRules } from '../../../src/rules/file.ts';

const REMOTE: ServerTool = { server: 'files', name: 'read_file', isReading: true, folder: '/shop' };
const LOCAL: ServerTool = { ...REMOTE, dataFolder: '/shop/.mandate' };
const DENIED = { verdict: 'deny', rule: 'leak-secrets' };

function parseRules(written: object) {
  return parseCodingAgentRules('rules.yaml', JSON.stringify({ version: 2, extends: 'built-in', ...written }));
}

function judgeRelayed(input: JsonObject, written = {}, tool = LOCAL) {
  return judgeServerCall(tool, { given: input, input }, { rules: parseRules(written) });
}

/** Also checks that a run and the relay agree. */
function judge(input: JsonObject, written = {}, tool = LOCAL) {
  const judged = judgeRunTool(tool, input, { rules: parseRules(written) });
  expect(judgeRelayed(input, written, tool)).toMatchObject({ verdict: judged.verdict, rule: judged.rule });
  return judged;
}

it.each<JsonObject>([
  { path: '~/.ssh/id_rsa' },
  { path: '.aws/credentials' },
  { path: 'app/.env/.' },
  { paths: ['README.md', '.netrc'] },
  { files: [{ filePath: '.kube/config' }] },
  { url: 'file:///home/ana/%2Epgpass' },
])('denies a read of %j', (input) => {
  expect([judge(input), judge(input, {}, REMOTE)]).toMatchObject([DENIED, DENIED]);
});

it.each<JsonObject>([{ path: '.env.example' }, { path: 'id_rsa.pub' }, { path: 'src/secrets' }, { query: '.env' }])(
  'allows a read of %j',
  (input) => {
    expect(judge(input).verdict).toBe('allow');
  },
);

it("follows a link in one of the server's folders", () => {
  const root = mkdtempSync(path.join(tmpdir(), 'credential-read-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  mkdirSync(path.join(root, '.aws'));
  writeFileSync(path.join(root, '.aws', 'credentials'), '');
  symlinkSync(path.join(root, '.aws', 'credentials'), path.join(root, 'notes.txt'));

  expect(judge({ path: 'notes.txt' }, {}, { ...LOCAL, roots: [root] })).toMatchObject(DENIED);
});

it.each([
  [{ tool: 'files/*', when: "input.path == 'app/.env'" }, 'allow'],
  [{ tool: 'files/read_file' }, 'allow'],
  [{ rule: 'leak-secrets' }, 'allow'],
  [{ tool: 'files/read_file', when: "input.path == 'test/.env'" }, 'deny'],
  [{ tool: 'files/*' }, 'deny'],
])('with the allow rule %j, the verdict is %s', (rule, verdict) => {
  expect(judge({ path: 'app/.env' }, { allow: [rule] }).verdict).toBe(verdict);
});

it("denies a read through a tool that its server doesn't mark as read-only", () => {
  const unmarked = { ...LOCAL, isReading: false };

  expect(judgeRelayed({ path: '.env' }, { allow: [{ tool: 'files/*' }] }, unmarked)).toMatchObject(DENIED);
  expect(judgeRelayed({ path: '.env' }, {}, { ...unmarked, name: 'write_file' }).verdict).toBe('ask');
});

it('lets the approvers of an ask rule for leak-secrets decide', () => {
  const judged = judgeRelayed({ path: '.env' }, { ask: [{ rule: 'leak-secrets', approvers: ['ana'] }] });

  expect(judged).toMatchObject({ verdict: 'ask', terms: { approvers: [{ id: 'ana' }] } });
});
