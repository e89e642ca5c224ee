import { expect, it } from 'vitest';
import { runInBackground } from '../../src/worker/role-worker.ts';
import { until } from '../support/until.ts';

it('does not delay the start of a worker', async () => {
  let done = 0;
  const work = async (): Promise<void> => void (done += 1);

  const companion = runInBackground(work, () => undefined, 50);
  expect(done).toBe(0);
  await until('it to be done twice', () => done >= 2);
  await companion.stop();
  const then = done;
  const never = runInBackground(work, () => undefined, 60_000);
  await never.stop();

  expect(done).toBe(then);
});

it('does at once what is done once, and tells what failed', async () => {
  const troubles: unknown[] = [];
  const companion = runInBackground(
    () => Promise.reject(new Error('away')),
    (trouble) => troubles.push(trouble),
  );
  await until('it to fail', () => troubles.length === 1);
  await companion.stop();

  expect(troubles).toEqual([new Error('away')]);
});

it('reports an error once while it lasts, and again after the work has succeeded', async () => {
  const troubles: unknown[] = [];
  const results = ['away', 'away', 'full', 'full', undefined, 'full'];
  const work = async (): Promise<void> => {
    const message = results.shift();
    if (message !== undefined) throw new Error(message);
  };

  const task = runInBackground(work, (trouble) => troubles.push(trouble), 1);
  await until('all results to be used', () => results.length === 0);
  await task.stop();

  expect(troubles).toEqual([new Error('away'), new Error('full'), new Error('full')]);
});
