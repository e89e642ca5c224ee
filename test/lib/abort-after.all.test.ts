import { getEventListeners } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, it } from 'vitest';
import { abortAfter } from '../../src/lib/abort-after.ts';

it('aborts a combined signal although garbage is collected first', async () => {
  setFlagsFromString('--expose-gc');
  const collectGarbage = runInNewContext('gc') as () => void;
  const longLived = new AbortController().signal;
  const combine = (): AbortSignal => AbortSignal.any([longLived, abortAfter(200)]);

  const signal = combine();
  // A weak reference holds its target until the current turn ends.
  await nextTurn();
  collectGarbage();

  await expect.poll(() => signal.reason as unknown, { timeout: 5_000 }).toMatchObject({ name: 'TimeoutError' });
  expect(getEventListeners(longLived, 'abort')).toEqual([]);
});
