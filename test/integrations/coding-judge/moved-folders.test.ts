import { mkdirSync, symlinkSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { confineTo } from '../../../src/agent-runtime/sandbox.ts';
import { CLIENT_IDS, CODING_CLIENTS } from '../../../src/contract/coding-clients.ts';
import type { Context } from '../../../src/judge/context.ts';
import { addMoves } from '../../../src/integrations/coding-judge/hook/moves.ts';
import { createLocalContext } from '../../../src/integrations/coding-judge/local-context.ts';
import { judgeCall } from '../../../src/integrations/coding-judge/rule-set.ts';
import { classifyFileWrite } from '../../../src/policy/classify/file-write.ts';
import { listMovedSettings } from '../../support/moved-settings.ts';
import { createFolder } from './project.ts';

const CONTEXT: Context = { project: '/home/ana/shop', home: '/home/ana', branch: 'main', isDirty: false };

const run = (command: string, context: Context): string =>
  judgeCall({ tool: 'Bash', input: { command } }, context).rule;
const edit = (file_path: string, context: Context): string =>
  judgeCall({ tool: 'Edit', input: { file_path } }, context).rule;

describe.each(listMovedSettings('/home/ana/work'))('$client with $variable', ({ variable, value, file }) => {
  const context = addMoves(CONTEXT, { [variable]: value });

  it('denies changes of its settings', () => {
    expect(edit(file, context)).toBe('change-guardrails');
    for (const command of [`echo {} >> ${file}`, `rm ${file}`, `cp a ${file.replace('/home/ana', '~')}`])
      expect(run(command, context)).toBe('change-guardrails');
  });

  it('denies them through the variable, whose value is unknown', () => {
    expect(run(`echo {} >> "${file.replace(value, `$${variable}`)}"`, CONTEXT)).toBe('change-guardrails');
  });

  it('reads a value with a tilde or a slash at its end', () => {
    const inHome = addMoves(CONTEXT, { [variable]: `${value.replace('/home/ana', '~')}/` });
    expect(edit(file.replace('/home/ana', homedir()), inHome)).toBe('change-guardrails');
  });

  it('allows other files there, and the same name beside the folder', () => {
    expect(edit('/home/ana/work/notes.txt', context)).toBe('');
    expect(edit('/home/ana/workshop/hooks.json', context)).toBe('');
  });
});

describe.each(CLIENT_IDS)('the row of %s', (client) => {
  const { folder, dataFolder = folder, hookFile, loginFiles } = CODING_CLIENTS[client];

  it('guards the file with the hook, in calls and in actions', () => {
    const file = `/home/ana/${folder.path}/${hookFile}`;
    expect(edit(file, CONTEXT)).toBe('change-guardrails');
    expect(JSON.stringify(classifyFileWrite(file, '{}'))).toContain('the permissions of an agent');
  });

  it('hides moved logins from the sandbox', () => {
    const expected = Object.entries(dataFolder.variables).flatMap(([variable, replaced]) =>
      loginFiles.map((name) => [variable, join('/srv/work', dataFolder.path.slice(replaced.length), name)] as const),
    );
    for (const [variable, file] of expected)
      expect(confineTo('/tree', [], { dataFolder: '/data', hostEnv: { [variable]: '/srv/work' } }).hidden).toContain(
        file,
      );
  });
});

it('guards a moved folder among temporary files, unlike the settings of a scratch project', () => {
  const file = '/tmp/work/.gemini/settings.json';

  expect(edit(file, CONTEXT)).toBe('');
  expect(edit(file, addMoves(CONTEXT, { GEMINI_CLI_HOME: '/tmp/work' }))).toBe('change-guardrails');
});

it.each(['memories/a.md', 'AGENTS.md'])('lets an agent rewrite %s in a moved folder, as in the usual one', (name) => {
  const command = `echo a > /home/ana/work/${name}`;

  expect(run(command, CONTEXT)).toBe('delete-outside-project');
  expect(run(command, addMoves(CONTEXT, { CODEX_HOME: '/home/ana/work' }))).toBe('');
});

it('guards the folder behind a link', () => {
  const root = createFolder();
  mkdirSync(join(root, 'real'));
  symlinkSync(join(root, 'real'), join(root, 'link'));

  expect(edit(join(root, 'real/config.toml'), addMoves(CONTEXT, { CODEX_HOME: join(root, 'link') }))).toBe(
    'change-guardrails',
  );
});

it('guards an installed hook, although only another client has the variable', () => {
  const root = createFolder({
    'work/hooks.json': '{"command":"sh /data/judge/hook.sh codex"}',
    'app/hooks.json': '{}',
  });
  const context = { ...createLocalContext(root, true), home: '/home/ana' };

  expect(edit(join(root, 'work/hooks.json'), context)).toBe('change-guardrails');
  expect(edit(join(root, 'app/hooks.json'), context)).toBe('');
});

it("guards Mandate's data under any name, but not the clones of tasks", () => {
  const context = addMoves(CONTEXT, { MANDATE_DATA: '/srv/state' });

  expect(edit('/srv/state/judge/kept-rules/a.yaml', context)).toBe('change-guardrails');
  expect(edit('/srv/state/workspaces/a/tree/judge/a.ts', context)).toBe('');
});
