import { expect, it } from 'vitest';
import { retry } from '../../src/lib/retry.ts';

it.for([new TypeError('not a function'), 'a text', undefined])(
  'retries after %s, and throws it unchanged',
  async (thrown) => {
    const attempts: number[] = [];
    const work = (attempt: number): Promise<never> => {
      attempts.push(attempt);
      return Promise.reject(thrown);
    };

    await expect(retry(work, { retries: 2, minTimeout: 0 })).rejects.toBe(thrown);
    expect(attempts).toEqual([1, 2, 3]);
  },
);

it('returns the result of work that finished after the signal had fired', async () => {
  const stop = new AbortController();
  const work = async (): Promise<string> => {
    stop.abort();
    return 'written';
  };

  expect(await retry(work, { signal: stop.signal })).toBe('written');
});

it('ends a pause when the signal fires', async () => {
  const stop = new AbortController();
  const reason = new Error('cancelled');
  setImmediate(() => stop.abort(reason));

  const retrying = retry(() => Promise.reject(new Error('down')), { minTimeout: 3_600_000, signal: stop.signal });

  await expect(retrying).rejects.toBe(reason);
});
