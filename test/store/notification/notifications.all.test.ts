import { afterEach, expect, it, vi } from 'vitest';
import type { RouteName } from '../../../src/contract/notification.ts';
import { createEmptyChanges } from '../../../src/policy/approval/request-state.ts';
import type { Store } from '../../../src/store/open.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { aNotice, note } from '../../support/notifications.ts';
import { aFact } from '../facts.ts';

afterEach(() => vi.restoreAllMocks());

describeOnEachDatabase('stored notifications', (fresh) => {
  const change = (store: Store, route: RouteName, ...channels: string[]): Promise<unknown> =>
    store.routes.changeRoute(
      { route, channels, draftId: `draft of ${route}`, time: new Date().toISOString() },
      () => [],
    );

  it('are written with the change that causes them, and started after its commit', async () => {
    const store = await openFresh(fresh);
    const started: (readonly string[])[] = [];
    store.notifications.setSender((ids) => started.push(ids));
    const [one, other] = [aNotice(), aNotice({ class: 'breaker_opened', subject: 'webhook' })];

    const ids = await note(store, one, other);

    expect(started).toEqual([ids]);
    expect(await store.notifications.getNotificationWithSimilar(ids[0] ?? '')).toMatchObject({
      notification: one,
      toldAt: null,
      over: [],
    });
  });

  it('are rolled back with their transaction', async () => {
    const store = await openFresh(fresh);
    const started = vi.fn<() => void>();
    store.notifications.setSender(started);
    const fact = { type: 'no such type' as never, run: 'r', agent: null, body: {} };
    const happened = { ...createEmptyChanges(), facts: [fact], notices: [aNotice({ subject: 'lost' })] };
    const state = { requestId: 'r', workflowId: 'approval/r', createdAtMs: 0 };
    await expect(
      store.requests.upsertRequest({ id: 'r', call: 'c', execution: 'e', given: 'g', nowMs: 0 }, () => ({
        state,
        changes: happened,
        createCallerAnswer: () => null,
      })),
    ).rejects.toThrow('Invalid ledger entry');

    expect(started).not.toHaveBeenCalled();
    expect(await store.notifications.listAbout('lost')).toEqual([]);
  });

  it('are not stored for requests without a route', async () => {
    const store = await openFresh(fresh);
    const about = (subject: string, its: 'approval_required' | 'approval_ended', priority: 'P0' | 'P1') =>
      aNotice({ class: its, subject, priority });
    expect(await note(store, about('q1', 'approval_required', 'P0'), about('q1', 'approval_ended', 'P0'))).toEqual([]);

    await change(store, 'approval_required/P0', 'ops');
    // The cached routes have expired.
    const now = performance.now();
    vi.spyOn(performance, 'now').mockReturnValue(now + 3_001);

    expect(await note(store, about('q2', 'approval_required', 'P1'))).toEqual([]);
    expect(await note(store, about('q2', 'approval_required', 'P0'))).toHaveLength(1);
    expect(await store.notifications.listAbout('q2')).toMatchObject([
      { class: 'approval_required', channels: ['ops'] },
    ]);
  });

  it('use the channels of their request, else those of the configuration', async () => {
    const store = await (await fresh()).open(['ops']);
    await store.migrate();

    await note(store, aNotice({ class: 'approval_required', subject: 'q1' }));
    await note(store, aNotice({ class: 'approval_required', subject: 'q2', channels: ['mail'] }));
    await note(store, aNotice({ class: 'approval_required', subject: 'q3', channels: [] }));

    const over = await Promise.all(['q1', 'q2', 'q3'].map((subject) => store.notifications.listAbout(subject)));
    expect(over.map((noted) => noted.map(({ channels }) => channels))).toEqual([[['ops']], [['mail']], []]);
  });

  it('remain until they are delivered, oldest first', async () => {
    const store = await openFresh(fresh);
    const [first = ''] = await note(store, aNotice());
    const [second = ''] = await note(store, aNotice());
    const before = new Date(Date.now() + 1_000).toISOString();
    const left = (): Promise<string[]> => store.notifications.listDueIds({ before, limit: 10 });
    expect(new Set(await left())).toEqual(new Set([first, second]));

    const { notification } = (await store.notifications.getNotificationWithSimilar(first))!;
    const over = [{ channel: 'log', status: 'sent' as const }];
    await store.notifications.saveProgress(notification, { over, pending: [], facts: [], toldAt: before });

    expect(await left()).toEqual([second]);
    expect(await store.notifications.getNotificationWithSimilar(first)).toMatchObject({
      over,
      toldAt: before,
      notification: { details: {} },
    });
    expect(await store.notifications.listDueIds({ before: '2026-01-01T00:00:00.000Z', limit: 10 })).toEqual([]);
  });

  it('are stored once for each ledger entry, and low ones only with a route', async () => {
    const store = await openFresh(fresh);
    const started: (readonly string[])[] = [];
    store.notifications.setSender((ids) => started.push(ids));
    const failed = aFact({ type: 'run.ended', agent: null, body: { status: 'failed' } });
    const completed = aFact({ entryId: 'e2', type: 'run.ended', agent: null, body: { status: 'completed' } });

    await store.ledger.append([failed, completed]);
    await store.ledger.append([failed]);
    await change(store, 'run_ended', 'ops');
    const now = performance.now();
    vi.spyOn(performance, 'now').mockReturnValue(now + 3_001);
    await store.ledger.append([{ ...completed, entryId: 'e3' }]);

    expect(await store.notifications.listAbout(failed.run)).toMatchObject([
      { class: 'run_failed' },
      { class: 'run_ended' },
    ]);
    expect(started.map((ids) => ids.length)).toEqual([1, 1]);
  });

  it('are sent at once the first time, and similar ones together ten minutes later', async () => {
    const store = await openFresh(fresh);
    const started: string[] = [];
    store.notifications.setSender((ids) => started.push(...ids));
    const minutes = (count: number): string => new Date(Date.UTC(2026, 0, 1, 12, count)).toISOString();
    const violation = (count: number) =>
      aFact({
        entryId: `v${count}`,
        type: 'violation',
        time: minutes(count),
        body: { type: 'SCOPE_VIOLATION', severity: 'medium', message: `Number ${count}.` },
      });
    const due = (before: string): Promise<string[]> => store.notifications.listDueIds({ before, limit: 10 });

    for (const count of [0, 1, 2, 3]) await store.ledger.append([violation(count)]);
    await store.ledger.append([{ ...violation(4), run: 'run-2' }]);

    expect(started).toHaveLength(2);
    const [first = ''] = started;
    expect(await due(minutes(1))).toEqual([first]);
    const [second = ''] = (await due(minutes(11))).filter((id) => !started.includes(id));
    expect(await due(minutes(11))).toHaveLength(3);
    const gathered = await store.notifications.getNotificationWithSimilar(second);
    expect(gathered?.notification).toMatchObject({ details: { message: 'Number 1.', count: 3 } });

    await store.notifications.saveProgress(gathered!.notification, {
      over: [],
      pending: [],
      facts: [],
      toldAt: minutes(11),
    });
    await store.ledger.append([violation(12)]);

    expect(started).toHaveLength(2);
    expect((await due(minutes(21))).length).toBe(3);
  });
});
