import { execa } from 'execa';
import { expect, it } from 'vitest';
import { createNoticeCommand } from '../../../src/integrations/hook/desktop-notice.ts';
import type { ShownStatus } from '../../../src/cli/status-text.ts';
import type { AgentSessionView } from '../../../src/contract/agent/session.ts';
import { until } from '../../support/until.ts';
import { HookHome } from './hook-home.ts';
import { withVersion } from '../../support/with-version.ts';

async function readStatus(home: HookHome): Promise<ShownStatus> {
  return JSON.parse(await home.mandate(['status', '--json'])) as ShownStatus;
}

it('announces a waiting call on the desktop, in the terminal and in the status, and replays its answer', async () => {
  const home = new HookHome('.claude', '.copilot');
  home.write('bin/notify-send', `#!/bin/sh\necho "$*" >> ${home.path('notices')}\n`);
  expect(await readStatus(home)).toMatchObject({
    server: 'stopped',
    clients: [{ hasHook: false }, { hasHook: false }],
  });
  await home.mandate(['init', '--yes']);
  const approve = async (): Promise<string> => {
    const { requestId } = await until('a request', async () => (await readStatus(home)).requests[0]);
    await home.mandate(['approve', requestId, '--reason', 'fine']);
    return requestId;
  };

  const first = home.call('npm publish');
  // The shell creates the file before it writes to it.
  const notice = await until('the notification', () => home.read('notices')?.endsWith('\n') && home.read('notices'));
  const status = await readStatus(home);
  expect(status).toMatchObject({
    server: 'running',
    requests: [{ title: 'npm publish', repository: 'shop', waitsUntil: expect.any(String) }],
    sessions: [{ sessionId: 'claude/s1' }],
    clients: [
      { client: 'claude', hasHook: true },
      { client: 'copilot', hasHook: true },
    ],
  });
  expect(await home.mandate(['status'])).toMatch(/your inbox +npm publish \(shop, .* left\)/);
  expect(notice).toContain(
    `Claude Code is waiting for approval in shop ${status.page}/requests/${await approve()}\nnpm publish`,
  );
  expect(await first).toBe('');

  await home.mandate(['init', '--no-notify']);
  await home.mandate(['init']);
  const second = home.runHook('home/.copilot/hooks/mandate.json', 'PreToolUse', home.message('cargo publish'));
  const link = `${status.page}/requests/${await approve()}`;
  expect(JSON.parse(await second)).toEqual({ type: 'progress', message: expect.stringContaining(link) });
  expect(home.read('notices')).toBe(notice);

  const third = home.call('gem push shop.gem');
  const { requestId } = await until('a request', async () => (await readStatus(home)).requests[0]);
  await home.mandate(['reject', requestId, '--reason', 'not released yet']);
  await third;
  home.write('shop/new.yaml', withVersion('deny: [npm publish]\nextends: none'));
  expect(await home.mandate(['judge', '--past', '1d'])).not.toContain('These rules would');
  expect(await home.mandate(['judge', '--past', '1d', '--rules', 'new.yaml'])).toMatch(
    /^These rules would allow 1 call that approvers rejected.*gem push.*not released yet.*would deny 1 call.*npm publish/s,
  );

  await home.mandate(['stop-all', '--reason', 'test']);
  expect((await readStatus(home)).pauses).toMatchObject([{ scope: 'everything' }]);
});

it('records a call that needed a person while Mandate could not be started', async () => {
  const home = new HookHome('.claude');
  await home.init();
  await home.call('npm publish');

  const session = JSON.parse(await home.mandate(['show', 'claude/s1', '--json'])) as AgentSessionView;
  expect(session.calls).toMatchObject([{ result: 'denied', rule: 'publish' }]);
});

it('answers while Mandate is suspended, and continues Mandate if hooks may start it', async () => {
  const home = new HookHome('.claude');
  await home.mandate(['init', '--yes']);
  await home.mandate(['dev', '--detach']);
  const pid = await home.serverPid();
  await home.init();
  process.kill(pid, 'SIGSTOP');

  expect(await home.call('ls')).toBe('');
  expect(await home.call('git commit --no-verify -m x')).toContain('skip-checks');
  expect((await readStatus(home)).server).toBe('unreachable');
  await home.mandate(['init']);
  expect(await home.call('ls')).toBe('');
  expect((await readStatus(home)).server).toBe('running');

  process.kill(pid, 'SIGSTOP');
  expect(await home.mandate(['dev', '--stop'])).toMatch(/^Mandate is stopped/);
});

it('starts Mandate although another process has the ID of a killed server', async () => {
  const home = new HookHome('.claude');
  await home.mandate(['init', '--yes']);
  await home.mandate(['dev', '--detach']);
  const pid = await home.serverPid();
  const announced = home.read('data/judge/server.conf') ?? '';
  await home.mandate(['dev', '--stop']);
  await home.mandate(['init']);
  home.write('data/judge/server.conf', announced.replace(String(pid), String(process.pid)));

  home.write('shop/mandate.rules.yaml', withVersion('wait: 1s\nask: [ls]\n'));
  expect(await home.call('ls')).toContain('deny');
  await until('another server', async () => (await home.serverPid()) !== process.pid);
  expect((await readStatus(home)).server).toBe('running');
});

// Only util-linux has `setsid`, and these options of `script`.
it.runIf(process.platform === 'linux')(
  'ends a turn at once if the client, but not its hook, has a terminal',
  async () => {
    const home = new HookHome('.codex');
    const file = 'home/.codex/hooks.json';
    home.write('shop/mandate.rules.yaml', withVersion('wait: 1s\nask: [ls]\n'));
    await home.mandate(['init', '--yes']);
    await home.mandate(['dev', '--detach']);
    expect(await home.runHook(file, 'PreToolUse', home.message('ls'))).toContain('Waiting for approval');
    home.write('stop.sh', JSON.parse(home.read(file) ?? '').hooks.Stop[0].hooks[0].command);
    home.write('stop.json', JSON.stringify({ hook_event_name: 'Stop', session_id: 's1', cwd: home.project }));

    const client = 'setsid --wait sh ../stop.sh <../stop.json; true';
    const ended = await execa('script', ['-qec', client, '/dev/null'], { ...home.place({}), timeout: 60_000 });
    expect(ended.stdout).toBe('');
  },
);

it.each(['linux', 'darwin', 'win32'] as const)('passes a call to the notification of %s as text', (platform) => {
  const link = 'http://127.0.0.1:8320/requests/a';
  const { args, env = {} } = createNoticeCommand({ heading: 'Codex waits', call: 'echo "<b>" $(id)', link }, platform);
  const carriers = [...args, ...Object.values(env)].filter((text) => text.includes('$(id)'));

  expect(carriers).toEqual([expect.stringContaining(link)]);
  expect(carriers[0]).not.toMatch(/display dialog|CreateToastNotifier/);
  expect(carriers[0]).toContain(platform === 'darwin' ? '"<b>"' : '&quot;&lt;b&gt;&quot;');
});

it('gives the button of the dialog on a Mac the link', () => {
  const link = 'http://127.0.0.1:8320/requests/a';
  const { args } = createNoticeCommand({ heading: 'Codex waits', call: 'npm publish', link }, 'darwin');
  const [script = '', ...argv] = args.slice(1);
  const item = Number(/open location \(item (\d) of argv\)/.exec(script)?.[1]);

  expect(argv[item - 1]).toBe(link);
});
