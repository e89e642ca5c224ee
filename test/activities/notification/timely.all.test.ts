import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { newId } from '../../../src/lib/new-id.ts';
import type { Channel } from '../../../src/notifications/channel.ts';
import { createNotificationActivities } from '../../../src/activities/notification/notification-activities.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import type { LedgerEntryType } from '../../../src/contract/ledger.ts';
import type { Store } from '../../../src/store/open.ts';
import { createActivityEnvironment } from '../../support/activity-environment.ts';
import { describeOnSqlite, openFresh } from '../../support/databases.ts';
import { NO_FILES } from '../../support/notifications.ts';
import { openOn } from '../../support/requests.ts';

describeOnSqlite('which notifications are sent', (fresh) => {
  let store: Store;
  beforeEach(async () => {
    vi.useFakeTimers({ toFake: ['Date'] });
    store = await openFresh(fresh);
  });
  afterEach(() => void vi.useRealTimers());

  const now = (): string => new Date().toISOString();
  const pass = (seconds: number): void => void vi.setSystemTime(Date.now() + seconds * 1_000);
  async function record(type: LedgerEntryType, body: JsonObject = {}): Promise<void> {
    pass(1);
    await store.ledger.append([{ entryId: newId(), run: 'run-1', agent: null, type, time: now(), body }]);
  }

  /** Sends the notifications that are due, and returns their channels, classes and recipients. */
  async function send(): Promise<string[]> {
    const sent: string[] = [];
    const channel = (name: string, more: Partial<Channel>): [string, Channel] => [
      name,
      {
        name,
        ...more,
        send: async ({ type, to }) => void sent.push([name, type, ...to.map(({ person }) => person)].join(' ')),
      },
    ];
    const byName = new Map([channel('log', { shared: true }), channel('mail', { findAddress: async (id) => id })]);
    const channels = { byName, defaults: ['log'], approvals: { notify: [], requireChannels: {} }, hostsByChannel: {} };
    const activities = createNotificationActivities({ store, channels, artifacts: NO_FILES, operators: undefined });
    pass(1);
    for (const notice of await store.notifications.listDueIds({ before: now(), limit: 10 }))
      await createActivityEnvironment().run(() => activities.tell({ notice }));
    expect(await store.notifications.listDueIds({ before: now(), limit: 10 })).toEqual([]);
    return sent.toSorted();
  }

  it.each([
    ['asked over no channel', undefined],
    ['asked over channels of its own', ['log']],
  ])('uses a route for the end of a request that %s', async (_what, channels) => {
    await store.routes.changeRoute(
      { route: 'approval_ended', channels: ['mail'], draftId: 'd1', time: now() },
      () => [],
    );
    const request = await openOn(store, channels && { channels });
    await send();

    await request.decide({ by: 'ana', verdict: 'approve' });

    expect(await send()).toEqual([
      ...(channels ? ['log approval_ended'] : []),
      'mail approval_ended ana',
      'mail approval_ended ben',
    ]);
  });

  it.each<[LedgerEntryType, JsonObject, string]>([
    ['everything.stopped', {}, 'everything_stopped'],
    ['violation', { severity: 'critical' }, 'violation_detected'],
    ['executor.missing', {}, 'executor_missing'],
    ['run.paused', {}, 'run_paused'],
  ])('sends a second %s at once', async (type, body, expected) => {
    await record(type, body);
    await send();
    await record(type, body);

    expect(await send()).toEqual([`log ${expected}`]);
  });

  it('drops the pause of a run that continues, but not its next pause', async () => {
    await record('run.paused');
    await record('run.resumed');
    expect(await send()).toEqual([]);

    await record('run.paused');
    expect(await send()).toEqual(['log run_paused']);
  });

  it('drops a delayed global stop that has ended', async () => {
    await record('everything.stopped');
    pass(60);

    expect(await send()).toEqual([]);
  });
});
