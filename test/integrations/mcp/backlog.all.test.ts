import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { McpBacklog } from '../../../src/integrations/mcp/backlog.ts';
import { OutcomeRecorder } from '../../../src/server/mcp/recorder.ts';
import { StoreUnavailable } from '../../../src/store/database/unavailable.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] }));
afterEach(() => void vi.useRealTimers());

it.each([
  { limit: 'number', count: 10_001, bytes: 1 },
  { limit: 'size', count: 5, bytes: 15_000_000 },
])('drops the oldest report above the limit on their $limit', ({ count, bytes }) => {
  const backlog = new McpBacklog(1_000);
  const dropped: number[] = [];
  for (let index = 0; index < count; index += 1) backlog.add({ text: 'x'.repeat(bytes) }, () => dropped.push(index));

  expect(dropped).toEqual([0]);
});

it('saves a report once the database is back', async () => {
  const log = vi.fn<(event: object) => void>();
  const save = vi.fn<() => Promise<void>>(async () => undefined).mockRejectedValueOnce(new StoreUnavailable('down'));
  await new OutcomeRecorder(log).record({ id: 'a1', report: {}, save });
  await vi.advanceTimersByTimeAsync(60_000);

  expect(save).toHaveBeenCalledTimes(2);
  expect(log.mock.calls).toMatchObject([[{ level: 'WARN', id: 'a1' }]]);
});

it.each(['an hour', 'a stop'])('drops and logs a report after %s', async (cause) => {
  const log = vi.fn<(event: object) => void>();
  const recorder = new OutcomeRecorder(log);
  const recorded = recorder.record({ id: 'a1', report: {}, save: () => Promise.reject(new StoreUnavailable('down')) });
  await vi.advanceTimersByTimeAsync(3_599_000);
  if (cause === 'a stop') recorder.stop();
  else await vi.advanceTimersByTimeAsync(1_000);
  await recorded;

  expect(log.mock.calls).toMatchObject([[{ level: 'WARN' }], [{ level: 'ERROR', id: 'a1' }]]);
});
