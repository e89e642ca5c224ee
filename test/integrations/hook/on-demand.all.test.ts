import { existsSync, readdirSync, rmSync } from 'node:fs';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import type { ShownStatus } from '../../../src/cli/status-text.ts';
import type { AgentSessionView } from '../../../src/contract/agent/session.ts';
import { until } from '../../support/until.ts';
import { built, temporalSettings } from '../../cli/support/built.ts';
import { HookHome } from './hook-home.ts';

const HOOK = 'home/.claude/settings.json';
const DENIED = 'git commit --no-verify -m x';

async function read<Shown>(home: HookHome, ...args: readonly string[]): Promise<Shown> {
  return JSON.parse(await home.mandate([...args, '--json'])) as Shown;
}

function callTool(home: HookHome, tool: string, env = {}): Promise<string> {
  return home.runHook(HOOK, 'PreToolUse', { ...home.message(''), tool_name: tool, tool_input: {} }, { env });
}

function expectNeverStarted(home: HookHome): void {
  expect(['dev.log', 'temporal.db', 'judge/starting'].filter((name) => existsSync(home.path(`data/${name}`)))).toEqual(
    [],
  );
}

it('starts nothing until a call needs a person, and then has each denial and the counts', async () => {
  const home = new HookHome('.claude');
  const withoutTemporal = { env: { TEMPORAL_CLI_PATH: undefined, MANDATE_CACHE: home.path('cache') } };
  await home.mandate(['init', '--yes'], withoutTemporal);
  const round = async (): Promise<void> => {
    const answers = await Promise.all(
      ['ls', DENIED, 'npm test', DENIED].map((each) => home.call(each, withoutTemporal)),
    );
    expect(answers.map((answer) => answer.includes('skip-checks'))).toEqual([false, true, false, true]);
  };
  await round();
  await home.runHook(HOOK, 'SessionEnd', { hook_event_name: 'SessionEnd', session_id: 's1' });

  const [listed] = await Promise.all([read(home, 'runs', '--sessions'), read(home, 'runs', '--sessions')]);
  expect(listed).toMatchObject([{ sessionId: 'claude/s1', allowed: 2, denied: 2, endedAt: expect.any(String) }]);
  await round();
  expectNeverStarted(home);
  expect(existsSync(home.path('cache/temporal'))).toBe(false);

  const asking = home.call('npm publish');
  const pid = await home.serverPid();
  const { requestId } = await until('a request', async () => (await read<ShownStatus>(home, 'status')).requests[0]);
  await home.mandate(['approve', requestId]);
  expect(await asking).toBe('');
  const session = await read<AgentSessionView>(home, 'show', 'claude/s1');
  expect(session).toMatchObject({ allowed: 4, denied: 4, approved: 1 });
  expect(session.calls.filter(({ result }) => result === 'denied')).toHaveLength(4);
  expect(home.read('data/judge/on-demand')).toBe(String(pid));
  await home.mandate(['dev', '--detach']);
  expect(home.read('data/judge/on-demand')).toBeUndefined();

  // What the server was told holds after its end.
  await home.mandate(['agents', 'revoke', 'claude/s1', '--reason', 'enough']);
  process.kill(pid, 'SIGKILL');
  expect(await home.call('ls')).toContain('has revoked your agent claude/s1: enough');
});

it('holds stops, pauses and revocations where Mandate has never run, also after a restore', async () => {
  const home = new HookHome('.claude');
  await home.mandate(['init', '--yes']);
  const order = (...args: readonly string[]): Promise<string> => home.mandate([...args, '--reason', 'why']);

  await order('pause', '--tool', 'tool:shop/*');
  expect(await callTool(home, 'mcp__shop__list')).toContain('has paused');
  expect(await home.call('ls')).toBe('');
  await order('agents', 'revoke', 'claude');
  expect(await home.call('npm publish')).toContain('has revoked your agent claude: why');
  await order('agents', 'reinstate', 'claude');
  await order('stop-all');
  expect(await home.call('ls')).toContain('has stopped all agents: why');
  for (const _step of ['decisions', 'actions', 'runs']) await order('start-again');
  expect(await home.call('ls')).toBe('');

  await home.mandate(['backup', home.path('backup')]);
  for (const name of readdirSync(home.path('data')))
    if (name.startsWith('mandate.db')) rmSync(home.path(`data/${name}`));
  expect(await callTool(home, 'mcp__shop__list')).toContain('has paused');
  // It must not put an empty database in the place of the lost one.
  await home.mandate(['status']);
  await home.mandate(['restore', home.path('backup')]);
  expect(await home.call('ls')).toContain('has stopped all agents');
  expectNeverStarted(home);
});

it('moves a large backlog into the database without a server', async () => {
  const home = new HookHome('.claude');
  await home.mandate(['init', '--yes']);
  await home.call(DENIED);
  await home.call('ls');
  const [, denied = '', allowed = ''] = (home.read('data/judge/calls.jsonl') ?? '').split('\n');
  const denials = Array.from({ length: 300 }, (_, index) => denied.replace('"local-', `"local-${index}-`));
  home.write('data/judge/calls.jsonl', [...denials, '{"cut', ...Array<string>(5_000).fill(allowed)].join('\n'));

  await home.call('ls');
  await until('the import', () => !readdirSync(home.path('data/judge')).some((name) => name.endsWith('.jsonl')));
  expect(await read(home, 'runs', '--sessions')).toMatchObject([{ allowed: 5_001, denied: 300 }]);
  expectNeverStarted(home);
});

it('needs Mandate for a tool that an approval rule names, and for a denial that people want to hear of', async () => {
  const home = new HookHome('.claude');
  home.write(
    'mandate.yaml',
    'approvals:\n  rules:\n    "tool:shop/refund": { quorum: 1 }\nroutes:\n  calls_denied: [log]\n',
  );
  const env = { MANDATE_CONFIG: home.path('mandate.yaml') };
  await home.init([], { env });
  expect(await callTool(home, 'mcp__shop__refund', env)).toContain('Mandate is not running');
  await home.mandate(['init'], { env });
  expect(await callTool(home, 'mcp__shop__list', env)).toBe('');
  expectNeverStarted(home);

  expect(await home.call(DENIED, { env })).toContain('skip-checks');
  expect(existsSync(home.path('data/dev.log'))).toBe(true);
  await home.serverPid();
});

it('ends a Mandate that only hooks have used, although they go on with calls that need no person', async () => {
  const home = new HookHome('.claude');
  await home.init();
  const env = { HOME: home.path('home'), MANDATE_DATA: home.path('data'), ...temporalSettings() };
  const server = execa(process.execPath, [await built(), 'dev', '--idle-timeout', '2s'], { env, extendEnv: false });
  home.write('data/judge/on-demand', String(server.pid));
  let hasEnded = false;
  const ended = server.finally(() => (hasEnded = true));

  await until('its end', async () => (await home.call('ls')) === '' && hasEnded);
  expect((await ended).stderr).toContain('Waiting for running actions');
});
