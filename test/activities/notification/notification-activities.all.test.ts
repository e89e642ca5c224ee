import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { TryLater, Undeliverable, type Channel, type Message } from '../../../src/notifications/channel.ts';
import type { Channels } from '../../../src/notifications/channels.ts';
import {
  createNotificationActivities,
  type NotificationActivities,
} from '../../../src/activities/notification/notification-activities.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import type { ConfiguredRoutes, NewNotification } from '../../../src/contract/notification.ts';
import type { Store } from '../../../src/store/open.ts';
import { createActivityEnvironment } from '../../support/activity-environment.ts';
import { describeOnSqlite, openFresh } from '../../support/databases.ts';
import { anInboxItem } from '../../support/inbox-items.ts';
import { aNotice, NO_FILES, note } from '../../support/notifications.ts';

/** A request that ana and ben are asked about, over these channels. */
function asking(overrides: Partial<NewNotification> = {}): NewNotification {
  const details = { ...anInboxItem() } as unknown as JsonObject;
  const asked = { class: 'approval_required', priority: 'P1', channels: ['ops'], to: ['ana', 'ben'], details } as const;
  return aNotice({ ...asked, ...overrides });
}

describeOnSqlite('delivering notifications', (fresh) => {
  let store: Store;
  let took: { channel: string; to?: string; class: string; people?: readonly string[] | undefined }[];
  /** Errors by channel or person. */
  let trouble: Record<string, Error | undefined>;
  /** The pager answers after this. */
  let answering: Promise<void>;
  let configured: ConfiguredRoutes;
  let activities: NotificationActivities;
  beforeEach(async () => {
    vi.useFakeTimers({ toFake: ['Date'] });
    store = await openFresh(fresh);
    took = [];
    trouble = {};
    configured = {};
    answering = Promise.resolve();
    const channels: Channels = {
      byName: new Map([channel('log'), channel('ops'), channel('pager'), channel('mail', false)]),
      defaults: ['log'],
      get routes() {
        return configured;
      },
      approvals: { notify: [], requireChannels: { P0: 2 } },
      hostsByChannel: { ops: 'ops.example', pager: 'pager.example', mail: 'smtp.example' },
    };
    activities = createNotificationActivities({ store, channels, artifacts: NO_FILES, operators: [{ id: 'oona' }] });
  });

  afterEach(() => void vi.useRealTimers());
  const pass = (seconds: number): void => void vi.setSystemTime(Date.now() + seconds * 1_000);

  function channel(name: string, shared = true): [string, Channel] {
    const send = async ({ type, notification, to: [to] }: Message): Promise<undefined> => {
      if (name === 'pager') await answering;
      const error = trouble[to?.person ?? name];
      if (error !== undefined) throw error;
      const whom = to === undefined ? { people: notification.to } : { to: to.person };
      took.push({ channel: name, class: type, ...whom });
      return undefined;
    };
    return [name, shared ? { name, shared, send } : { name, send, findAddress: async (person) => `${person}@example` }];
  }

  const tell = (notice: string): Promise<void> => createActivityEnvironment().run(() => activities.tell({ notice }));
  const recorded = async ({ run }: NewNotification): Promise<object[]> =>
    (await store.ledger.listEntries({ run })).map(({ type, body }) => ({ type, ...body }));
  const route = (...channels: string[]): Promise<unknown> =>
    store.routes.changeRoute(
      { route: 'effect_unknown', channels, draftId: 'd1', time: new Date().toISOString() },
      () => [],
    );

  it('uses every channel of the route once, and records it', async () => {
    await route('log', 'ops');
    const notice = aNotice();
    const [id = ''] = await note(store, notice);

    await tell(id);
    await tell(id);

    expect(took.map((each) => each.channel)).toEqual(['log', 'ops']);
    const common = { type: 'notification.sent', notificationId: id, class: notice.class, route: 1 };
    expect(await recorded(notice)).toMatchObject([
      { ...common, channel: 'log' },
      { ...common, channel: 'ops' },
    ]);
    expect(await store.notifications.getNotificationWithSimilar(id)).toMatchObject({
      toldAt: expect.any(String) as string,
    });
  });

  it('uses the route of the configuration file until an operator changes it', async () => {
    configured = { effect_unknown: ['pager'] };
    const [before = '', after = ''] = await note(store, aNotice(), aNotice());

    await tell(before);
    await route('ops');
    await tell(after);

    expect(took.map((each) => each.channel)).toEqual(['pager', 'ops']);
  });

  it('notifies operators about events without a request', async () => {
    await route('mail');
    const [id = ''] = await note(store, aNotice());

    await tell(id);

    expect(took).toEqual([{ channel: 'mail', class: 'effect_unknown', to: 'oona' }]);
  });

  it('repeats failed deliveries only', async () => {
    const notice = asking({ channels: ['ops', 'mail'] });
    const [id = ''] = await note(store, notice);
    trouble['ana'] = new Error('421 later');

    await expect(tell(id)).rejects.toMatchObject({ type: 'NotDelivered' });
    expect(took).toMatchObject([{ channel: 'ops' }, { channel: 'mail', to: 'ben' }]);
    trouble = {};
    pass(1);
    await tell(id);

    expect(took.slice(2)).toMatchObject([{ channel: 'mail', to: 'ana' }]);
    expect(await recorded(notice)).toMatchObject([{ channel: 'ops' }, { to: 'ben' }, { to: 'ana' }]);
    const calls = (await store.calls.listLatestChronologically({ subject: id, limit: 10 })).filter(({ name }) =>
      name.endsWith('ana'),
    );
    expect(calls).toMatchObject([
      { number: 1, outcome: 'failed', error: '421 later' },
      { number: 2, outcome: 'ok' },
    ]);
  });

  it('retries with growing pauses, or after the delay that the service requests', async () => {
    const [id = ''] = await note(store, asking());
    trouble['ops'] = new Error('Channel ops answered 503.');
    const pauses: unknown[] = [];
    for (let attempt = 1; attempt <= 5; attempt += 1) {
      if (attempt === 5) trouble['ops'] = new TryLater('Channel ops answered 429.', 90);
      const failed = (await tell(id).catch((error: unknown) => error)) as { nextRetryDelay: number };
      pauses.push(failed.nextRetryDelay / 1_000);
      pass(failed.nextRetryDelay / 1_000);
    }

    expect(pauses).toEqual([1, 2, 4, 8, 90]);
  });

  it('waits for the next attempt also after a restart', async () => {
    const [id = ''] = await note(store, asking());
    trouble['ops'] = new TryLater('Channel ops answered 429.', 60);
    await expect(tell(id)).rejects.toMatchObject({ type: 'NotDelivered' });
    trouble = {};

    pass(59);
    await expect(tell(id)).rejects.toMatchObject({ type: 'NotDelivered', nextRetryDelay: 1_000 });
    expect(took).toEqual([]);
    pass(1);
    await tell(id);

    expect(took).toHaveLength(1);
  });

  it('gives up on undeliverable messages, and tells operators who was not reached', async () => {
    const notice = asking({ channels: ['mail'], subject: 'q1' });
    const [id = ''] = await note(store, notice);
    trouble['ana'] = new Undeliverable('550 no such user');

    await tell(id);

    const message =
      'Request q1: No message about this request has reached ana (mail: 550 no such user). Contact ana another way.';
    expect(await recorded(notice)).toMatchObject([
      { type: 'notification.failed', to: 'ana', error: '550 no such user' },
      { type: 'notification.sent', to: 'ben' },
      { type: 'approval.undelivered', message },
    ]);
    expect((await store.notifications.listAbout('q1')).at(-1)).toMatchObject({
      class: 'approval_undelivered',
      message,
    });
  });

  it('tells operators once after 30 seconds without a delivery, and continues', async () => {
    const notice = asking({ subject: 'q1' });
    const [id = ''] = await note(store, notice);
    trouble['ops'] = new Error('Channel ops answered 503.');
    const alerts = async (): Promise<number> =>
      (await store.notifications.listAbout('q1')).filter((each) => each.class === 'approval_undelivered').length;

    await expect(tell(id)).rejects.toMatchObject({ type: 'NotDelivered' });
    expect(await alerts()).toBe(0);
    pass(31);
    await expect(tell(id)).rejects.toMatchObject({ type: 'NotDelivered' });
    pass(31);
    await expect(tell(id)).rejects.toMatchObject({ type: 'NotDelivered' });
    expect(await alerts()).toBe(1);
    trouble = {};
    pass(31);
    await tell(id);

    expect(took).toMatchObject([{ channel: 'ops' }]);
  });

  it('sends only the latest message after an outage', async () => {
    const subject = 'q1';
    const [first = ''] = await note(store, asking({ subject, channels: ['mail'] }));
    trouble['ana'] = new Error('451 later');
    await expect(tell(first)).rejects.toMatchObject({ type: 'NotDelivered' });
    pass(3_600);
    const [reminder = ''] = await note(store, asking({ subject, channels: ['mail'], class: 'approval_reminder' }));
    trouble = {};

    await tell(first);
    await tell(reminder);

    expect(took).toEqual([
      { channel: 'mail', class: 'approval_required', to: 'ben' },
      { channel: 'mail', class: 'approval_reminder', to: 'ana' },
      { channel: 'mail', class: 'approval_reminder', to: 'ben' },
    ]);
  });

  it('writes notifications to operators to the log if every channel fails', async () => {
    await route('ops');
    const [refused = '', broken = ''] = await note(store, aNotice(), aNotice());
    trouble['ops'] = new Undeliverable('410');
    await expect(tell(refused)).rejects.toMatchObject({ type: 'NotDelivered' });
    await tell(refused);
    trouble['ops'] = new Error('503');
    await expect(tell(broken)).rejects.toMatchObject({ type: 'NotDelivered' });
    pass(30);
    await expect(tell(broken)).rejects.toMatchObject({ type: 'NotDelivered' });

    expect(took.map((each) => each.channel)).toEqual(['log', 'log']);
  });

  it('keeps places free while a receiver does not answer', async () => {
    const paging = Array.from({ length: 42 }, () => asking({ subject: 'q1', channels: ['pager'] }));
    const ids = await note(store, ...paging);
    const [other = ''] = await note(store, asking({ subject: 'q2' }));
    let answer = (): void => undefined;
    answering = new Promise((resolve) => (answer = resolve));

    const telling = Promise.allSettled(ids.map((id) => tell(id)));
    await tell(other);
    expect(took).toMatchObject([{ channel: 'ops' }]);
    answer();
    const ended = await telling;

    expect(ended.filter(({ status }) => status === 'rejected')).toHaveLength(2);
    expect(took.filter(({ channel }) => channel === 'pager')).toHaveLength(40);
  });

  it('uses the log if a channel was removed, and records that', async () => {
    await route('carrier-pigeon');
    const notice = aNotice();
    const [id = ''] = await note(store, notice);

    await tell(id);

    expect(await recorded(notice)).toMatchObject([{ channel: 'log', notConfigured: ['carrier-pigeon'] }]);
  });

  it('sends the end of a request to everyone who was notified about it, over the same channels', async () => {
    const subject = 'q1';
    await note(store, asking({ subject }), asking({ subject, class: 'approval_escalated', to: ['zoe'] }));
    await note(store, aNotice({ subject, channels: ['log'] }));
    const ended = { class: 'approval_ended', to: [], channels: ['pager'] } as const;
    const [id = ''] = await note(store, asking({ subject, ...ended }));

    await tell(id);

    const people = ['ana', 'ben', 'zoe'];
    expect(took).toEqual([
      { channel: 'ops', class: 'approval_ended', people },
      { channel: 'pager', class: 'approval_ended', people },
    ]);
  });

  it('sends no end of a request without earlier notifications', async () => {
    const [id = ''] = await note(store, asking({ class: 'approval_ended', to: [] }));

    await tell(id);

    expect(took).toEqual([]);
    expect(await store.notifications.getNotificationWithSimilar(id)).toMatchObject({
      toldAt: expect.any(String) as string,
    });
  });

  it('tells operators if too few independent channels delivered a critical request', async () => {
    const notice = asking({ priority: 'P0', channels: ['ops', 'pager'], subject: 'q1' });
    const [id = ''] = await note(store, notice);
    trouble['pager'] = new Undeliverable('gone');

    await tell(id);

    const [, undelivered] = await store.notifications.listAbout('q1');
    expect(undelivered).toMatchObject({
      class: 'approval_undelivered',
      subject: 'q1',
      run: notice.run,
      message: expect.stringContaining('over 1 of 2 independent channels') as string,
    });
    expect(undelivered?.channels).toBeUndefined();
  });
});
