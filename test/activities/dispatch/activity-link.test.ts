import { expect, it, onTestFinished, vi } from 'vitest';
import { createActivityLink } from '../../../src/activities/dispatch/activity-link.ts';

function setUp(taskAgeMs = 0) {
  const direct: unknown[] = [];
  const queued: unknown[] = [];
  const context = {
    client: { activity: { heartbeat: async (_token: unknown, version: unknown) => void direct.push(version) } },
    info: { currentAttemptScheduledTimestampMs: Date.now() - taskAgeMs },
    cancellationSignal: new AbortController().signal,
    heartbeat: (version: unknown) => void queued.push(version),
  };
  return { link: createActivityLink(context as never, 'action/a', 3, new AbortController().signal), direct, queued };
}

it('reports a version with a single heartbeat', async () => {
  const { link, direct, queued } = setUp();

  await link.report(4);

  expect({ direct, queued, next: link.takeVersion() }).toEqual({ direct: [4], queued: [], next: 4 });
});

it('replaces an older version that the worker may still have queued', async () => {
  const { link, direct, queued } = setUp();
  expect(link.takeVersion()).toBe(3);

  await link.report(4);

  expect({ direct, queued }).toEqual({ direct: [4], queued: [4] });
});

it.each([
  { ageMs: 100, heartbeats: [] },
  { ageMs: 30_000, heartbeats: [3] },
  { ageMs: -30_000, heartbeats: [3] },
])('only asks Temporal before a claim if its task may be old: $ageMs ms', async ({ ageMs, heartbeats }) => {
  vi.useFakeTimers({ toFake: ['Date'] });
  onTestFinished(() => void vi.useRealTimers());
  const { link, direct } = setUp(ageMs);

  await link.checkAwaited(3);

  expect(direct).toEqual(heartbeats);
});
