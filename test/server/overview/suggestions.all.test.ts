import { randomUUID } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { loadCodingAgentRules, parseCodingAgentRules } from '../../../src/rules/file.ts';
import { ToolCall } from '../../../src/contract/call/call.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import { judgeExampleCalls } from '../../../src/integrations/coding-judge/corpus.ts';
import { judgeTool } from '../../../src/judge/tool-rules.ts';
import { MinimumApprovalRules } from '../../../src/policy/approval/approval-rules.ts';
import { createAllowLine } from '../../../src/server/overview/allow-line.ts';
import type { ServerOptions } from '../../../src/server/routes.ts';
import { anAgentCall } from '../../support/agent-call-request.ts';
import { createCallsOn } from '../../support/call-deps.ts';
import { castVote } from '../../support/cast-vote.ts';
import { describeOnEachDatabase, openFresh, type Fresh } from '../../support/databases.ts';
import { HookWorld } from '../../support/hook-world.ts';
import { PageWorld } from '../../support/page-world.ts';
import { openOn } from '../../support/requests.ts';
import { withVersion } from '../../support/with-version.ts';

const RULES = 'extends: built-in\nallow:\nask:\n  - npm run release\n';

let hooks: HookWorld;
beforeAll(async () => {
  hooks = await HookWorld.start();
});
afterAll(() => hooks.stop());

function textOf(html: string): string {
  const entities: Record<string, string> = { quot: '"', '#39': "'", lt: '<', gt: '>', amp: '&' };
  return html
    .replaceAll(/<[^>]*>/g, '')
    .replaceAll(/&(quot|#39|lt|gt|amp);/g, (_, name: string) => entities[name] ?? '');
}

async function readSuggestions(page: PageWorld): Promise<{ sentence: string; text: string }[]> {
  const html = await (await page.get('/overview', await page.signIn('ana'))).text();
  const found = html.matchAll(/<li><p>(<b>.*?)<\/p><pre>(.*?)<\/pre>/gs);
  return [...found].map(([, sentence = '', text = '']) => ({ sentence: textOf(sentence), text: textOf(text) }));
}

describe('a suggested rule', () => {
  beforeAll(() => new PageWorld(hooks.mandate.store).people('ana'));

  it('allows the command that a hook kept asking about, and no other', async () => {
    const page = new PageWorld(hooks.mandate.store);
    const file = join(hooks.project, 'mandate.rules.yaml');
    const rules = `wait: 1s\n${RULES}`;
    hooks.writeRules(`wait: 5m\n${RULES}`);
    for (const session of ['a', 'b', 'c']) {
      expect(await readSuggestions(page)).toEqual([]);
      // An approval for the rest of a session is an edit, but no objection.
      const edits = session === 'b' ? { allowed_for: 'claude/b' } : undefined;
      await Promise.all([
        hooks.call('npm run release', { session }),
        hooks.decide('npm run release', 'approve', edits),
      ]);
    }

    const [suggestion] = await readSuggestions(page);

    expect(suggestion?.sentence).toBe('ana approved npm run release 3 times and never rejected it.');
    expect(readFileSync(file, 'utf8')).toBe(withVersion(`wait: 5m\n${RULES}`));
    hooks.writeRules(rules.replace('allow:\n', `allow:\n  ${suggestion?.text}\n`));
    expect(await hooks.call('npm run release', { session: 'd' })).toBe(await hooks.call('ls'));
    expect(await hooks.call('npm run release -- --force')).toContain('Waiting for approval');
    expect(await readSuggestions(page)).toEqual([]);
  });

  it('allows a governed tool with the approved arguments, unless an approval rule requires people', async () => {
    const { mandate, client } = hooks;
    const folder = join(mandate.folder, 'server');
    const file = join(folder, 'mandate.rules.yaml');
    mkdirSync(folder);
    writeFileSync(file, '');
    const calls = createCallsOn(mandate, file);
    const restart = (replicas: number) =>
      calls.govern('ops', ToolCall.parse({ session: randomUUID(), tool: 'restart', input: { name: 'web', replicas } }));
    for (let count = 0; count < 3; count += 1)
      await castVote(client, (await restart(2)).id ?? '', { by: 'ana', verdict: 'approve' });
    const read = (options: Partial<ServerOptions> = {}) =>
      readSuggestions(
        new PageWorld(mandate.store, { loadRules: async () => loadCodingAgentRules(folder), ...options }),
      );

    expect(await read({ approvalRules: MinimumApprovalRules.parse({ 'tool:restart': {} }) })).toEqual([]);
    const [suggestion] = await read();
    writeFileSync(file, suggestion?.text ?? '');

    expect(suggestion?.text).toMatch(/^version: 2\nallow:\n/);
    expect((await restart(2)).status).toBe('ready');
    expect((await restart(3)).status).toBe('waiting');
    expect(await read()).toEqual([]);
  });

  it("isn't made if a rule for the tool's other name would still ask", async () => {
    const { mandate, client } = hooks;
    const file = join(mandate.folder, 'aliases.yaml');
    writeFileSync(file, withVersion('ask: [{ tool: wipe_cache }]'));
    const calls = createCallsOn(mandate, file);
    for (const call of [{ tool: 'flush', alias: 'wipe_cache' }, { tool: 'warm' }].flatMap((each) => [
      each,
      each,
      each,
    ])) {
      const { id = '' } = await calls.govern('cache', ToolCall.parse({ session: randomUUID(), input: {}, ...call }));
      await castVote(client, id, { by: 'ana', verdict: 'approve' });
    }

    const suggestions = await readSuggestions(new PageWorld(mandate.store, { loadRules: calls.loadRules }));

    expect(suggestions.map(({ text }) => /flush|warm/.exec(text)?.[0]).filter(Boolean)).toEqual(['warm']);
  });
});

/** Opens a page over a project with rules, in which people can decide about commands. */
async function openProject(fresh: Fresh, rules = RULES) {
  const store = await openFresh(fresh);
  const page = new PageWorld(store);
  await page.people('ana');
  hooks.writeRules(rules);
  const decide = async (command: string, decisions: readonly object[], folder = hooks.project): Promise<void> => {
    const action = { kind: 'agent_call', target: { tool: 'Bash', folder }, payload: { command } };
    const context = command.includes('# ask:') ? { reason: 'It is needed.' } : {};
    const title = command.replace(/ # ask:.*/, '');
    const terms = anAgentCall({
      title,
      action,
      context,
      editable: ['command'],
      approvers: [{ id: 'ana' }, { id: 'ben' }],
    });
    for (const decision of decisions) {
      const answer = await (await openOn(store, terms)).decide({ by: 'ana', verdict: 'approve', ...decision });
      expect(answer.outcome).toBe('accepted');
    }
  };
  return { decide, list: async () => (await readSuggestions(page)).map(({ sentence }) => sentence) };
}

const THRICE = [{}, {}, {}];

describeOnEachDatabase('suggestions', (fresh) => {
  it('name the approvers, the most frequent call first', async () => {
    const { decide, list } = await openProject(fresh);
    await decide('npm run release', [{ by: 'ben' }, ...THRICE]);
    await decide('npm publish --tag "<b>"', [{}, {}]);
    await decide('npm publish --tag "<b>"', [{}]);

    expect(await list()).toEqual([
      'ana and ben approved npm run release 4 times and never rejected it.',
      'ana approved npm publish --tag "<b>" 3 times and never rejected it.',
    ]);
  });

  it('leave out calls that were ever rejected or edited, in any folder', async () => {
    const { decide, list } = await openProject(fresh);
    await decide('npm publish', [{ verdict: 'reject', reason: 'Not yet.' }], '/srv/other');
    await decide('fly deploy', [{ edits: { command: 'fly deploy --app staging' } }]);
    for (const command of ['npm publish', 'fly deploy', 'npm run release']) await decide(command, THRICE);

    expect(await list()).toEqual([expect.stringContaining('npm run release')]);
  });

  it.each([
    ['a change of the rules', RULES, 'rm mandate.rules.yaml # ask: it is in the way'],
    ['a call that the rules deny by now', 'deny: [npm publish]', 'npm publish'],
    ['a call with a budget', 'allow: [{ run: npm publish, budget: { max: 1, per: 1d } }]', 'npm publish'],
    ['rules with mistakes', 'alow: []', 'npm publish'],
  ])('leave out %s', async (_, rules, command) => {
    const { decide, list } = await openProject(fresh, rules);
    await decide(command, THRICE);

    expect(await list()).toEqual([]);
  });
});

describe('the line for a call', () => {
  const call = { isFromHook: false, folder: '', command: undefined };
  const parse = (line: string | undefined) =>
    parseCodingAgentRules('rules', withVersion(`allow:\n  ${line}\nask: [{ tool: '*' }]`));

  it.each([
    'npm publish && git push --tags',
    `echo "it's: #1, {a}" | tee [b]* \\`,
    'cat <<END\n\tGrüße 🙂 \u202e\nEND',
    'echo " || true || "',
  ])('allows only the command %j', (command) => {
    const line = createAllowLine({ ...call, isFromHook: true, tool: 'Bash', command, input: { command } });
    const others = [`${command} --force`, `ls; ${command}`].map((each) => ({ tool: 'Bash', input: { command: each } }));
    const calls = [{ tool: 'Bash', input: { command, description: 'Release' } }, ...others];

    const verdicts = calls.map((each) => judgeTool(each, { rules: parse(line) }).verdict);

    expect(line).toMatch(/^[ -~]+$/);
    expect(verdicts).toEqual(['allow', 'ask', 'ask']);
    expect(judgeExampleCalls(calls.slice(0, 1), parse(line))).toMatchObject([{ verdict: 'allow' }]);
  });

  it.each<[string, JsonObject]>([
    ['Bash', { dangerouslyDisableSandbox: true }],
    ['shell', { workdir: '/srv/production' }],
    ['mcp__ssh__exec', { host: 'production' }],
    ['mcp__ssh__exec', { timeout: 1 }],
  ])('does not allow the command of %s with the further argument %j', (tool, more) => {
    const input = { command: 'make clean' };
    const rules = parse(createAllowLine({ ...call, ...input, isFromHook: true, tool, input }));

    const verdicts = [input, { ...input, ...more }].map((each) => judgeTool({ tool, input: each }, { rules }).verdict);

    expect(verdicts).toEqual(['allow', 'ask']);
  });

  it.each<[string, JsonObject]>([
    ['refund', { amount: 20, order: 'A-1' }],
    ['files/write_file', { 'a b': [1.5, -2, null, true], nested: { large: 1e21 } }],
    ['true', {}],
  ])('allows only %s with %j', (tool, input) => {
    const rules = parse(createAllowLine({ ...call, tool, input }));
    const calls = [
      { tool, input },
      { tool, input: { ...input, amount: 21 } },
      { tool: `${tool}_all`, input },
    ];

    expect(calls.map((each) => judgeTool(each, { rules }).verdict)).toEqual(['allow', 'ask', 'ask']);
  });

  it.each<[string, JsonObject]>([
    ['send_*', {}],
    ['read|delete', {}],
    ['login', { password: '[removed]' }],
    ['write', { text: 'word '.repeat(100) }],
  ])('does not exist for %s with %j', (tool, input) => {
    expect(createAllowLine({ ...call, tool, input })).toBeUndefined();
  });
});
