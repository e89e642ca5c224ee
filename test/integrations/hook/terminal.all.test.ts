import { appendFileSync, existsSync, readdirSync, truncateSync } from 'node:fs';
import { expect, it } from 'vitest';
import type { ShownStatus } from '../../../src/cli/status-text.ts';
import type { AgentSessionView } from '../../../src/contract/agent/session.ts';
import { until } from '../../support/until.ts';
import { HookHome } from './hook-home.ts';

const SETTINGS = 'home/.claude/settings.json';
const ATTENDED = { CLAUDE_CODE_SESSION_ATTENDED: '1' };
const EXCEPTION = 'git commit --no-verify -m x # ask: the hook is broken';
const RULES = `version: 2
extends: built-in
wait: 1s
deny:
  - ./reset.sh
ask:
  - ./release.sh
  - { run: ./wipe.sh, because: it has no backup, irreversible: true }
  - { run: ./pay.sh, approvers: [ana] }
  - { run: ./urgent.sh, deadline: 1h }
allow:
  - { run: ./build.sh, budget: { max: 3, per: 24h } }
`;

function createHome(...clientFolders: string[]): HookHome {
  const home = new HookHome('.claude', ...clientFolders);
  home.write('shop/mandate.rules.yaml', RULES);
  return home;
}

function toMessage(home: HookHome, command: string, fields = {}): object {
  const details = { tool_use_id: 'call_1', transcript_path: home.path('s1.jsonl'), permission_mode: 'default' };
  return { ...home.message(command), ...details, ...fields };
}

/** Returns `ask`, `allow`, `deny` with its reason, or an empty text. */
async function call(home: HookHome, command: string, fields = {}, env: object = ATTENDED, file = SETTINGS) {
  const answer = await home.runHook(file, 'PreToolUse', toMessage(home, command, fields), { env: { ...env } });
  if (answer === '') return '';
  const { permissionDecision, permissionDecisionReason } = JSON.parse(answer).hookSpecificOutput;
  return permissionDecision === 'deny' ? `deny: ${permissionDecisionReason}` : permissionDecision;
}

async function read<Shown>(home: HookHome, ...args: string[]): Promise<Shown> {
  return JSON.parse(await home.mandate([...args, '--json'])) as Shown;
}

it('asks in the terminal, starts nothing, and records whether each call ran', async () => {
  const home = createHome();
  expect(await home.mandate(['init', '--yes'])).toMatch(/prompts you in its terminal[^]*claude --bg.*use the inbox/);
  const writeResult = (id: string, fields: object): void => {
    const line = { message: { content: [{ type: 'tool_result', tool_use_id: id }] }, ...fields };
    appendFileSync(home.path('s1.jsonl'), `${JSON.stringify(line)}\n`);
  };
  const end = (id: string, event = 'PostToolUse'): Promise<string> =>
    home.runHook(SETTINGS, event, toMessage(home, './release.sh', { hook_event_name: event, tool_use_id: id }));
  // An earlier call had the same id.
  writeResult('killed', { toolDenialBeforeRun: true });

  const first = await home.runHook(SETTINGS, 'PreToolUse', toMessage(home, './wipe.sh'), { env: ATTENDED });
  expect(JSON.parse(first).hookSpecificOutput).toEqual({
    hookEventName: 'PreToolUse',
    permissionDecision: 'ask',
    permissionDecisionReason:
      'Mandate needs your approval under rule ./wipe.sh: it has no backup. This cannot be undone.',
  });
  for (const id of ['failed', 'no', 'interrupted', 'killed'])
    expect(await call(home, `./release.sh ${id}`, { tool_use_id: id })).toBe('ask');
  expect(await end('call_1')).toBe('');
  expect(await end('failed', 'PostToolUseFailure')).toBe('');
  expect(await end('other')).toBe('');
  writeResult('no', { toolDenialBeforeRun: true });
  writeResult('interrupted', { toolCallEnded: 'stopped_during_run' });
  // A later call has the same id.
  await end('no');
  const refusal = { message: { content: [{ tool_use_id: 'inner' }] }, permissionDecision: { decision: 'reject' } };
  expect(await call(home, './release.sh inner', { tool_use_id: 'inner', agent_id: 'a1' })).toBe('ask');
  home.write('s1/subagents/agent-a1.jsonl', `${JSON.stringify(refusal)}\n`);

  const session = await read<AgentSessionView>(home, 'show', 'claude/s1');
  expect(session).toMatchObject({ asked: 6, approved: 0, allowed: 0, denied: 0 });
  expect(Object.fromEntries(session.calls.map((each) => [each.call, each.hasRun]))).toStrictEqual({
    './wipe.sh': true,
    './release.sh failed': true,
    './release.sh no': false,
    './release.sh interrupted': true,
    './release.sh inner': false,
    './release.sh killed': undefined,
  });
  expect(await home.mandate(['show', 'claude/s1'])).toMatch(/asked in the terminal, did not run .*release\.sh no/);
  expect(await home.mandate(['ledger', 'export'])).not.toMatch(/"(?:approval\.\w+|call\.approved)"/);
  expect(readdirSync(home.path('data/judge/questions'))).toEqual(['claude-s1.killed']);
  expect(['dev.log', 'temporal.db'].filter((name) => existsSync(home.path(`data/${name}`)))).toEqual([]);
});

it('asks in the terminal whether to override a denial, and a Yes covers only that call', async () => {
  const home = createHome();
  await home.init();
  const command = './reset.sh # ask: it is a copy';

  const answer = await home.runHook(SETTINGS, 'PreToolUse', toMessage(home, command), { env: ATTENDED });
  expect(JSON.parse(answer).hookSpecificOutput).toMatchObject({
    permissionDecision: 'ask',
    permissionDecisionReason:
      'Mandate denied this call by rule ./reset.sh: the rules file denies this call. Yes overrides the denial once, and runs the whole command.',
  });
  await home.runHook(SETTINGS, 'PostToolUse', toMessage(home, command, { hook_event_name: 'PostToolUse' }));

  expect(await call(home, './reset.sh')).toMatch(/^deny/);
  expect(await call(home, command, { tool_use_id: 'call_2' })).toBe('ask');
  const { calls } = await read<AgentSessionView>(home, 'show', 'claude/s1');
  expect(calls.filter(({ hasRun }) => hasRun)).toMatchObject([
    { because: expect.stringContaining('override a denial (it is a copy)') },
  ]);
});

it('leaves to the inbox what the terminal cannot decide', async () => {
  const home = createHome('.codex');
  await home.init();
  const isForInbox = async (...args: Parameters<typeof call>): Promise<boolean> =>
    (await call(...args)).includes('Mandate is not running');

  const answers = await Promise.all([
    isForInbox(home, './pay.sh'),
    isForInbox(home, './urgent.sh'),
    isForInbox(home, './build.sh'),
    isForInbox(home, `./pay.sh && ${EXCEPTION}`),
    isForInbox(home, EXCEPTION, {}, { CLAUDE_CODE_SESSION_ATTENDED: '0' }),
    isForInbox(home, EXCEPTION, {}, ATTENDED, 'home/.codex/hooks.json'),
    isForInbox(home, './release.sh', {}, { CLAUDE_CODE_SESSION_ATTENDED: '0' }),
    // These clients inherit the variable if Claude Code starts them.
    isForInbox(home, './release.sh', {}, ATTENDED, 'home/.codex/hooks.json'),
    isForInbox(home, './release.sh', {}, { ...ATTENDED, COPILOT_PROJECT_DIR: home.project }),
    isForInbox(home, './release.sh', { workspace_roots: [home.project] }),
    isForInbox(home, './release.sh', { permission_mode: undefined }),
    isForInbox(home, './release.sh', {}, { ...ATTENDED, MANDATE_CONFIG: home.path('shop/mandate.rules.yaml') }),
  ]);
  expect(answers).toEqual(answers.map(() => true));

  home.write('shop/.claude/settings.local.json', '{"hooks":{"PermissionRequest":[]}}');
  expect(await isForInbox(home, './release.sh')).toBe(true);
  expect(await home.init()).toMatch(/to the inbox, because another hook could answer for you .*settings\.local\.json/);
  home.write('shop/.claude/settings.local.json', '{}');
  await home.init(['--ask-in', 'inbox']);
  expect(await home.init()).toContain('--ask-in terminal');
  expect(await isForInbox(home, './release.sh')).toBe(true);
  await home.init(['--ask-in', 'terminal']);
  expect(await call(home, './release.sh')).toBe('ask');

  await home.mandate(['pause', '--tool', 'tool:Bash', '--reason', 'why']);
  expect(await call(home, './release.sh')).toContain('has paused');
});

it.each([
  ['a channel', 'approvals: { notify: [slack] }', 'because requests go to the channel slack'],
  ['a route', 'routes: { approval_required/P2: [slack] }', 'because requests go to the channel slack'],
  ['an approval rule', 'approvals: { rules: { "tool:Bash": { needsReason: true } } }', 'prompts you in its terminal'],
])('leaves a call to the inbox if the configuration has %s', async (_, text, told) => {
  const home = createHome();
  home.write('mandate.yaml', text);
  const slack = { MANDATE_SLACK_BOT_TOKEN: 'xoxb-made-up', MANDATE_SLACK_APP_TOKEN: 'xapp-made-up' };
  expect(await home.init([], { env: { MANDATE_CONFIG: home.path('mandate.yaml'), ...slack } })).toContain(told);
  expect(await call(home, './release.sh')).toContain('Mandate is not running');
});

it("leaves all calls to the inbox if the saved settings don't say that the terminal may ask", async () => {
  const home = createHome();
  home.write('data/judge/settings.json', '{"restricted":[],"notifiesDenials":false}');

  expect(await home.init()).toContain('because Mandate has to start and read its configuration first');
  expect(await call(home, './release.sh')).toContain('Mandate is not running');
});

it('keeps a call in the inbox while its request is in force, and asks once after an approval', async () => {
  const home = createHome();
  await home.init();
  await home.mandate(['dev', '--detach']);
  const decide = async (command: string, ...args: string[]): Promise<string> => {
    expect(await call(home, command, {}, {})).toContain('Waiting for approval');
    const { requestId } = await until('a request', async () => (await read<ShownStatus>(home, 'status')).requests[0]);
    expect(await call(home, command, { session_id: 's2' })).toContain(`request ${requestId}`);
    await home.mandate([...args, requestId, '--reason', 'why']);
    return requestId;
  };

  const approved = await decide('./release.sh 1', 'approve');
  expect(await call(home, './release.sh 2')).toBe('ask');
  expect(await call(home, './release.sh 1')).toBe('allow');
  expect(await call(home, './release.sh 1')).toBe('ask');
  expect(await home.mandate(['show', 'claude/s1'])).toMatch(/allowed after approval .*release\.sh 1/);
  expect(await home.mandate(['show', approved])).toMatch(/^result +allowed to run$/m);
  expect(await read(home, 'report', '--requests', '--since', '1d')).toMatchObject({
    requests: [{ answer: 'approved', outcome: 'allowed' }],
  });

  await decide('./release.sh 3', 'approve', '--session');
  expect(await call(home, './release.sh 3')).toBe('allow');
  expect(await call(home, './release.sh 3', { permission_mode: 'plan' })).toBe('');
  // As in "claude --print", whose list of allowed tools must hold.
  expect(await call(home, './release.sh 3', {}, {})).toBe('');
  expect(await call(home, './release.sh 3', { session_id: 's2' })).toBe('ask');
  expect(await call(home, './build.sh')).toBe('');

  await decide('./release.sh 4', 'reject');
  expect(await call(home, './release.sh 4')).toMatch(/^deny: .*rejected/);
  await home.mandate(['dev', '--stop']);
  expect(await call(home, './release.sh 4')).toContain('Mandate is not running');
  expect(await call(home, './release.sh 5')).toBe('ask');
});

it('stops recording at the bound of the backlog, and says so', async () => {
  const home = createHome();
  await home.init();
  expect(await call(home, './release.sh')).toBe('ask');
  truncateSync(home.path('data/judge/calls.jsonl'), 10_000_001);

  expect(await call(home, 'git commit --no-verify -m x')).toMatch(/skip-checks[^]*no room left/);
  expect(await call(home, './release.sh')).toContain('Mandate is not running');
  expect(home.read('data/judge/calls.jsonl')?.length).toBe(10_000_001);
  await home.runHook(SETTINGS, 'PostToolUse', toMessage(home, './release.sh', { hook_event_name: 'PostToolUse' }));
  expect(home.read('data/judge/calls.jsonl')?.slice(10_000_001)).toContain('"hasRun":true');
});
