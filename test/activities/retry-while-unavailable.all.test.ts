import { ServiceError } from '@temporalio/client';
import { DefaultLogger, type LogEntry } from '@temporalio/worker';
import { expect, it } from 'vitest';
import { retryWhileUnavailable } from '../../src/activities/retry-while-unavailable.ts';
import { StoreUnavailable } from '../../src/store/database/unavailable.ts';
import { createActivityEnvironment } from '../support/activity-environment.ts';

const grpcError = (code: number): Error => Object.assign(new Error('from gRPC'), { code, details: '', metadata: {} });

it.each([
  ['the store', new StoreUnavailable('It is locked.')],
  ['room on the disk', Object.assign(new Error('ENOSPC: no space left on device, copyfile'), { code: 'ENOSPC' })],
  ['Temporal', new ServiceError('Failed to start Workflow', { cause: grpcError(14) })],
])('work continues when %s is available again', async (_what, error) => {
  let tries = 0;
  const work = (): Promise<number> => ((tries += 1) < 3 ? Promise.reject(error) : Promise.resolve(tries));

  expect(await retryWhileUnavailable(() => true, work)).toBe(3);
  tries = 0;
  await expect(retryWhileUnavailable(() => false, work)).rejects.toBe(error);
});

it('work that Temporal rejects is not retried', async () => {
  const refused = new ServiceError('Failed to start Workflow', { cause: grpcError(3) });

  await expect(
    retryWhileUnavailable(
      () => true,
      () => Promise.reject(refused),
    ),
  ).rejects.toBe(refused);
});

it('logs once why work waits', async () => {
  const lines: LogEntry[] = [];
  const logger = new DefaultLogger('WARN', (line) => void lines.push(line));
  let tries = 0;
  const work = (): Promise<number> =>
    (tries += 1) < 4 ? Promise.reject(new StoreUnavailable('It is locked.')) : Promise.resolve(tries);

  await createActivityEnvironment({}, { logger }).run(() => retryWhileUnavailable(() => true, work));

  expect(lines).toMatchObject([{ level: 'WARN', meta: { error: 'StoreUnavailable: It is locked.' } }]);
});
