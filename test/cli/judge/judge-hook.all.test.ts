import { expect, it } from 'vitest';
import { HookHome } from '../../integrations/hook/hook-home.ts';
import { withVersion } from '../../support/with-version.ts';

const RULES = 'shop/mandate.rules.yaml';
const LINES = 'version: 2\nextends: built-in\ndeny: [{ read: .env }, { tool: github/close_issue }]\n';
const FORCED = 'git push --force origin main';

async function createHome(rules: string): Promise<HookHome> {
  const home = new HookHome('.claude');
  home.write(RULES, withVersion(rules));
  await home.init();
  return home;
}

/** Returns the verdicts of `mandate judge` and of the installed hook. Without a server, the hook refuses what asks. */
async function compare(home: HookHome, tool: string, input: object): Promise<readonly string[]> {
  const printed = await home.mandate(['judge', '--tool', tool, JSON.stringify(input), '--json']);
  const message = { ...home.message(''), tool_name: tool, tool_input: input };
  const answer = await home.runHook('home/.claude/settings.json', 'PreToolUse', message);
  const refusal = answer.includes('A person must approve') ? 'ask' : 'deny';
  return [(JSON.parse(printed) as { verdict: string }).verdict, answer === '' ? 'allow' : refusal];
}

it("says what the hook does with a coding agent's tool", async () => {
  const home = await createHome(LINES);

  expect(await compare(home, 'mcp__github__create_issue', {})).toEqual(['allow', 'allow']);
  expect(await compare(home, 'mcp__github__close_issue', {})).toEqual(['deny', 'deny']);
  expect(await compare(home, 'Read', { file_path: '.env' })).toEqual(['deny', 'deny']);
  expect(await compare(home, 'Bash', { command: `${FORCED} # ask: it has a password` })).toEqual(['ask', 'ask']);
  expect(await home.mandate(['judge', '--tool', 'search', '{}'])).toMatch(/^Needs approval/);
  expect(await home.mandate(['judge', '--tool', 'search', '{}', '--agent', 'codex'])).toMatch(/^Allowed/);
});

it('says that a call runs in shadow mode, and what the rules would say', async () => {
  const home = await createHome(`${LINES}mode: shadow\n`);

  expect(await compare(home, 'Bash', { command: FORCED })).toEqual(['allow', 'allow']);
  expect((await home.mandate(['judge', FORCED])).split('\n').slice(0, 3)).toEqual([
    'Allowed: the call runs, because of "mode: shadow".',
    'With "mode: enforce", the rules would say:',
    expect.stringMatching(/^Denied by rule rewrite-shared-branch/),
  ]);
});

it("follows an operator's approval rule and pause", async () => {
  const home = await createHome(LINES);
  home.write('config.yaml', 'approvals: { rules: { "tool:github/*": { needsReason: true } } }');
  const env = { MANDATE_CONFIG: home.path('config.yaml') };

  const raised = await home.mandate(['judge', '--tool', 'mcp__github__create_issue'], { env });
  expect(raised).toMatch(/^Needs approval: an approval is required by/);

  const stops = [{ rule: 'paused', because: 'an audit', message: 'Paused.', agent: 'claude' }];
  home.write('data/judge/stops.json', JSON.stringify({ database: '', stops }));
  expect(await home.call('ls')).toContain('Paused.');
  expect(await home.mandate(['judge', 'ls', '--agent', 'claude'])).toBe('Denied by rule paused: an audit.');
  expect(await home.mandate(['judge', 'ls', '--agent', 'codex'])).toMatch(/^Allowed/);
});

it('tells a budget from a question, and names the rules that replace a faulty file', async () => {
  const home = await createHome('version: 2\nallow: [{ run: make, budget: { max: 3, per: 1h } }]\n');
  expect(await home.mandate(['judge', 'make'])).toMatch(/^Allowed by rule make while its budget lasts/);

  home.write(RULES, withVersion('denny: [make]'));
  expect(await home.mandate(['judge', 'make'], { all: true })).toContain(
    'the last valid version applies in hooks. Allowed by rule make',
  );
});
