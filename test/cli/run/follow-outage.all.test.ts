import { expect, it, onTestFinished, vi } from 'vitest';
import type { ConnectedClient } from '../../../src/cli/access/connect.ts';
import { FollowedRun } from '../../../src/cli/run/follow.ts';
import { MandateError } from '../../../src/client/error.ts';
import type { Config } from '../../../src/config/config.ts';

it('says once that it waits for the database, and then returns the report', async () => {
  const outage = new MandateError('Unavailable', 'The database is unavailable.');
  const result = vi.fn<() => Promise<object>>().mockResolvedValue({ runId: 'r1' });
  result.mockRejectedValueOnce(outage).mockRejectedValueOnce(outage);
  const mandate = { result, async *follow() {} };
  const session = { mandate, environment: { source: 'given' }, async close() {} } as unknown as ConnectedClient;
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  const followed = new FollowedRun({ config: { mode: {} } as Config, session, decider: undefined, json: false });
  onTestFinished(async () => {
    write.mockRestore();
    for (const signal of ['SIGINT', 'SIGTERM'] as const) process.off(signal, process.listeners(signal).at(-1)!);
    await followed.shutDown();
  });

  expect(await followed.follow('r1')).toEqual({ runId: 'r1' });
  expect(write.mock.calls).toEqual([['The database is unavailable. Retrying ...\n']]);
});
