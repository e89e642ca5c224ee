import { setImmediate as nextTick } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { SharedReads } from '../../src/lib/shared-reads.ts';

function setUp() {
  const reads = new SharedReads<string>();
  const started: { resolve: (answer: string) => void; reject: (error: Error) => void }[] = [];
  const read = (key = 'run') =>
    reads.read(key, () => new Promise((resolve, reject) => started.push({ resolve, reject })));
  return { read, started };
}

it('never gives a caller the answer of a read that had already started', async () => {
  const { read, started } = setUp();
  const early = read();
  await nextTick();

  const late = [read(), read()];
  await nextTick();
  expect(started).toHaveLength(1);
  started[0]!.resolve('nothing');
  await nextTick();
  started[1]!.resolve('a rejection');

  expect(await Promise.all([early, ...late])).toEqual(['nothing', 'a rejection', 'a rejection']);
  expect(started).toHaveLength(2);
});

it("starts the next read after a failed one, and doesn't pass the failure on", async () => {
  const { read, started } = setUp();
  const early = read();
  await nextTick();
  const late = read();

  started[0]!.reject(new Error('busy'));
  await expect(early).rejects.toThrow('busy');
  await nextTick();
  started[1]!.resolve('nothing');

  expect(await late).toBe('nothing');
});

it("doesn't make one key wait for another", async () => {
  const { read, started } = setUp();
  void read('stuck');
  const other = read('other');
  await nextTick();

  started[1]!.resolve('nothing');

  expect(await other).toBe('nothing');
});
