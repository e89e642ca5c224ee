import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { RequestWatch } from '../../../src/store/approval/request-watch.ts';
import { describeOnSqlite, openFresh } from '../../support/databases.ts';
import { openOn } from '../../support/requests.ts';

afterEach(() => vi.useRealTimers());

const stopTimers = (): unknown => vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
const MORE = { done: false, value: undefined };

describeOnSqlite('a watched request', (fresh) => {
  it('is read again after a change of this process, without a timer', async () => {
    const store = await openFresh(fresh);
    const request = await openOn(store);
    stopTimers();
    const versions: unknown[] = [];

    for await (const _ of store.requests.watch(request.requestId, new AbortController().signal)) {
      versions.push((await store.requests.get(request.requestId))?.version);
      if (versions.length === 2) break;
      await request.decide('ana', 'approve');
    }

    expect(versions).toEqual([1, 2]);
    expect(vi.getTimerCount()).toBe(0);
  });
});

it('polls for changes of other processes, first after 20 ms and later every 2 seconds', async () => {
  stopTimers();
  const stop = new AbortController();
  let reads = 0;
  const watching = (async () => {
    for await (const _ of new RequestWatch().watch('r1', stop.signal)) reads += 1;
  })();
  const readsWithin = async (ms: number): Promise<number> => {
    reads = 0;
    await vi.advanceTimersByTimeAsync(ms);
    return reads;
  };

  expect(await readsWithin(0)).toBe(1);
  expect(await readsWithin(19)).toBe(0);
  expect(await readsWithin(1)).toBe(1);
  await readsWithin(60_000);
  expect(await readsWithin(20_000)).toBe(10);
  stop.abort();
  await watching;
  expect(vi.getTimerCount()).toBe(0);
});

it('keeps waking one caller after another has left', async () => {
  stopTimers();
  const changes = new RequestWatch();
  const { signal } = new AbortController();
  const [leaving, staying] = [changes.watch('r1', signal), changes.watch('r1', signal)];
  await Promise.all([leaving.next(), staying.next()]);

  await leaving.return(undefined);
  const woken = staying.next();
  changes.notify('r1');

  expect(await woken).toEqual(MORE);
});

it('watches many requests with one signal, without a warning', async () => {
  const warn = vi.spyOn(process, 'emitWarning');
  onTestFinished(() => warn.mockRestore());
  const changes = new RequestWatch();
  const { signal } = new AbortController();

  await Promise.all(Array.from({ length: 20 }, (_, index) => changes.watch(`r${index}`, signal).next()));

  expect(warn).not.toHaveBeenCalled();
});
