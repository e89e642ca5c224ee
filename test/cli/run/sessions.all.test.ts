import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { openStore } from '../../../src/store/open.ts';
import { openCli, type Cli } from '../support/mandate-cli.ts';

const SESSION = 'claude/3f2a1b9c-7d4e';
const KILLED = 'codex/killed';

let cli: Cli;
beforeAll(async () => {
  cli = await openCli();
  const store = await openStore({ file: join(cli.folder, 'mandate.db') });
  await store.migrate();
  await store.agentSessions.recordCall({
    sessionId: SESSION,
    folder: '/srv/shop',
    time: new Date().toISOString(),
    id: 'one',
    result: 'denied',
    call: 'git commit --no-verify',
    rule: 'skip-checks',
    because: 'the checks of the project would not run',
  });
  const time = new Date(Date.now() - 6 * 60_000).toISOString();
  const killed = { sessionId: KILLED, folder: '/srv/blog', startedAt: time, lastCallAt: time, allowed: 1 };
  await store.agentSessions.addAllowedCallCounts([killed]);
  await store.close();
});
afterAll(() => cli.remove());

it('lists sessions of coding agents below the runs, and alone with --sessions', async () => {
  const { stdout } = await cli.run(['runs']);

  expect(stdout).toMatch(/^No runs\.[^]*\n\nsession +folder[^]*\nclaude\/3f2a1b9c-7d4e +\/srv\/shop/);
  expect(await cli.json(['runs'])).toEqual([]);
  expect(await cli.json(['runs', '--sessions'])).toMatchObject([
    { sessionId: SESSION, denied: 1 },
    { sessionId: KILLED },
  ]);
});

it('calls a session idle as early as the page does, and no longer lists it as working', async () => {
  const status = await cli.run(['status', '--json']);

  expect(JSON.parse(status.stdout)).toMatchObject({ sessions: [{ sessionId: SESSION }] });
  expect((await cli.run(['runs', '--sessions'])).stdout).toMatch(/\/srv\/shop.* active\n.*\/srv\/blog.* idle$/);
  expect((await cli.run(['show', KILLED])).stdout).toMatch(/^status +idle$/m);
});

it("gives no total of approvals, which would miss those in a client's terminal", async () => {
  expect((await cli.run(['show', SESSION])).stdout).toMatch(/^calls +0 allowed, 1 denied, 0 needed approval$/m);
});

it('shows a session with its denied calls', async () => {
  const { stdout } = await cli.run(['show', SESSION]);
  const unknown = await cli.run(['show', 'claude/none']);

  expect(stdout).toMatch(/denied +skip-checks +git commit --no-verify/);
  expect(stdout).toContain(`mandate agents revoke ${SESSION}`);
  expect(unknown.exitCode).toBe(1);
  expect(unknown.stderr).toContain('mandate runs --sessions');
});
