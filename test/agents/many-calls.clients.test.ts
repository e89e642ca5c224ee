import { existsSync } from 'node:fs';
import { expect, it } from 'vitest';
import type { ShownStatus } from '../../src/cli/status-text.ts';
import { HookHome } from '../integrations/hook/hook-home.ts';
import { until } from '../support/until.ts';

it('starts and installs nothing for 1,000 calls, and records them all', { timeout: 900_000 }, async () => {
  const home = new HookHome('.claude');
  const withoutTemporal = { env: { TEMPORAL_CLI_PATH: undefined, MANDATE_CACHE: home.path('cache') } };
  await home.mandate(['init', '--yes'], withoutTemporal);
  for (let round = 0; round < 200; round += 1) {
    const commands = ['ls', 'npm test', 'git status', 'cat a', `git commit --no-verify -m ${round}`];
    const answers = await Promise.all(commands.map((command) => home.call(command, withoutTemporal)));
    expect(answers).toEqual(['', '', '', '', expect.stringContaining('skip-checks')]);
  }
  expect(['cache/temporal', 'data/dev.log', 'data/temporal.db'].filter((name) => existsSync(home.path(name)))).toEqual(
    [],
  );

  const read = async (...args: readonly string[]): Promise<unknown> =>
    JSON.parse(await home.mandate([...args, '--json']));
  const asking = home.call('npm publish');
  await home.serverPid();
  const { requestId } = await until('a request', async () => ((await read('status')) as ShownStatus).requests[0]);
  await home.mandate(['approve', requestId]);
  expect(await asking).toBe('');
  expect(await read('runs', '--sessions')).toMatchObject([{ allowed: 800, denied: 200, approved: 1 }]);
  expect((await home.mandate(['ledger', 'export'])).match(/"call\.denied"/g)).toHaveLength(200);
});
