import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { NotificationClass } from '../../src/contract/notification.ts';
import { openStore } from '../../src/store/open.ts';
import { openCli, type Cli } from './support/mandate-cli.ts';

const TIME = '2026-03-01T09:00:00.000Z';
const CALL = {
  subject: 'effect_unknown/1',
  name: 'notify ops',
  number: 1,
  elapsedMs: 12,
  time: new Date().toISOString(),
};

let cli: Cli;
beforeAll(async () => {
  cli = await openCli();
  const store = await openStore({ file: join(cli.folder, 'mandate.db') });
  await store.migrate();
  await store.routes.changeRoute(
    { route: 'effect_unknown', channels: ['log', 'ops'], draftId: 'draft-1', time: TIME },
    () => [],
  );
  await store.calls.saveAttempt({
    ...CALL,
    id: 'a',
    outcome: 'failed',
    error: 'Channel ops answered 503.',
  });
  await store.calls.saveAttempt({
    ...CALL,
    id: 'b',
    outcome: 'ok',
    error: null,
    subject: 'draft-2',
    name: 'witness webhook',
  });
  await store.close();
});
afterAll(async () => cli.remove());

describe('mandate routes', () => {
  it('lists the channels, version and author of each route', async () => {
    const routes = await cli.json<{ route: string }[]>(['routes']);

    expect(routes.map(({ route }) => route)).toEqual(NotificationClass.options);
    expect(routes).toContainEqual({
      route: 'effect_unknown',
      version: 1,
      channels: ['log', 'ops'],
      changedAt: TIME,
      changedBy: 'draft-1',
    });
    expect(routes).toContainEqual({ route: 'breaker_opened', version: 0, channels: ['log'] });
  });

  it('warns about channels that are not configured', async () => {
    const { stdout, stderr } = await cli.run(['routes']);
    const configured = await cli.run(['routes'], { env: { MANDATE_NOTIFY_WEBHOOKS: 'ops https://example.org/' } });

    expect(stdout).toMatch(/^effect_unknown +log, ops +1 +.*2026.* draft-1$/m);
    expect(stdout).toMatch(/^breaker_opened +log +default$/m);
    expect(stderr).toMatch(/[Nn]ot configured in this shell: ops\./);
    expect(configured.stderr).toBe('');
  });
});

describe('mandate calls', () => {
  it('lists the attempts of all subjects, or of one', async () => {
    const all = await cli.json<object[]>(['calls']);
    const one = await cli.json<object[]>(['calls', '--subject', 'effect_unknown/1']);

    expect(all).toHaveLength(2);
    expect(one).toEqual([{ ...CALL, id: 'a', outcome: 'failed', error: 'Channel ops answered 503.' }]);
  });

  it('prints a table, or a message without attempts', async () => {
    const { stdout } = await cli.run(['calls']);
    const none = await cli.run(['calls', '--subject', 'absent']);

    expect(stdout).toMatch(/notify ops +effect_unknown\/1 +1 +failed +12 ms +Channel ops answered 503\.$/m);
    expect(none).toMatchObject({
      exitCode: 0,
      stdout:
        'Nothing was sent, retried or looked up for absent in the last 30 days. List all attempts with: mandate calls',
      stderr: expect.stringMatching(/an agent's calls.*mandate runs --sessions/s),
    });
  });

  it('refuses an invalid limit', async () => {
    expect(await cli.run(['calls', '--limit', 'all'])).toMatchObject({ exitCode: 2, stdout: '' });
  });
});
