import { getEventListeners } from 'node:events';
import { expect, it } from 'vitest';
import { waitAtMost, waitUnlessAborted } from '../../src/lib/wait.ts';

const endless = new Promise<never>(() => undefined);

it.for([0, -500])('with %d ms left, returns a result that is ready, and otherwise the fallback', async (ms) => {
  expect(await waitAtMost(Promise.resolve('ready'), ms, 'late')).toBe('ready');
  expect(await waitAtMost(endless, ms, 'late')).toBe('late');
});

it('stops waiting if the signal has already fired', async () => {
  const reason = new Error('cancelled');

  await expect(waitUnlessAborted(endless, AbortSignal.abort(reason))).rejects.toBe(reason);
});

it('leaves no listener on a signal that outlives the work', async () => {
  const { signal } = new AbortController();

  await waitUnlessAborted(Promise.resolve(), signal);

  expect(getEventListeners(signal, 'abort')).toEqual([]);
});
