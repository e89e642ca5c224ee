import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { Channel, Message } from '../../../src/notifications/channel.ts';
import { createNotificationActivities } from '../../../src/activities/notification/notification-activities.ts';
import { newId } from '../../../src/lib/new-id.ts';
import type { Store } from '../../../src/store/open.ts';
import { createActivityEnvironment } from '../../support/activity-environment.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { NO_FILES } from '../../support/notifications.ts';

describeOnEachDatabase('notifications of denied calls', (fresh) => {
  let store: Store;
  beforeEach(async () => {
    vi.useFakeTimers({ toFake: ['Date'] });
    store = await openFresh(fresh);
  });
  afterEach(() => void vi.useRealTimers());

  const now = (): string => new Date().toISOString();
  const route = (): Promise<unknown> =>
    store.routes.changeRoute({ route: 'calls_denied', channels: ['chat'], draftId: 'd1', time: now() }, () => []);
  const deny = (sessionId: string, call: string, time = now()): Promise<void> =>
    store.agentSessions.recordCall({
      sessionId,
      call,
      time,
      id: newId(),
      result: 'denied',
      folder: '',
      rule: 'refund',
      because: 'it is too much',
    });

  /** Lets time pass, and returns the messages that are then sent. */
  async function sendAfter(minutes: number): Promise<Message[]> {
    vi.setSystemTime(Date.now() + minutes * 60_000 + 1);
    const sent: Message[] = [];
    const chat: Channel = { name: 'chat', shared: true, send: async (message) => void sent.push(message) };
    const approvals = { notify: [], requireChannels: {} };
    const channels = { byName: new Map([['chat', chat]]), defaults: ['chat'], approvals, hostsByChannel: {} };
    const activities = createNotificationActivities({ store, channels, artifacts: NO_FILES, operators: undefined });
    for (const notice of await store.notifications.listDueIds({ before: now(), limit: 50 }))
      await createActivityEnvironment().run(() => activities.tell({ notice }));
    return sent;
  }
  const countCalls = (sent: readonly Message[]): unknown[] =>
    sent.map(({ notification }) => notification.details['count']);

  it('are not sent without a route', async () => {
    await deny('support/a', 'refund(amount: 900)');

    expect(await sendAfter(60)).toEqual([]);
  });

  it('are one message for each session, once its denials have paused', async () => {
    await route();
    await deny('support/a', 'refund(amount: 900)');
    expect(await sendAfter(3)).toEqual([]);
    await deny('support/b', 'refund(amount: 700)');
    expect(await sendAfter(1)).toEqual([]);
    await deny('support/a', 'refund(amount: 800)');
    expect(await sendAfter(3)).toEqual([]);

    const [ofB, ofA, ...others] = await sendAfter(2);

    expect(ofB?.notification.message).toBe(
      'Agent support was denied 1 call in session support/b: refund(amount: 700), by rule refund: it is too much. List its calls with: mandate show support/b',
    );
    expect(ofA?.text).toMatch(/denied 2 calls.*Denied calls:\n- refund\(amount: 900\), .*\n- refund\(amount: 800\), /s);
    expect([...others, ...(await sendAfter(60))]).toEqual([]);
  });

  it('are sent after an hour if the denials continue, and lose no later one', async () => {
    await route();
    const sent: Message[] = [];
    for (let count = 0; count < 25; count += 1) {
      await deny('support/a', 'refund()');
      sent.push(...(await sendAfter(4)));
    }

    expect(countCalls([...sent, ...(await sendAfter(1))])).toEqual([15, 10]);
  });

  it('are combined if a hook has recorded them long ago', async () => {
    await route();
    for (const time of ['2020-01-01T00:00:00.000Z', '2020-01-02T00:00:00.000Z'])
      await deny('codex/a', 'rm -rf /', time);

    expect(countCalls(await sendAfter(5))).toEqual([2]);
  });

  it('include those of a task, except while it plans', async () => {
    await route();
    const calls = [
      ['deny', 'plan'],
      ['allow', ''],
      ['deny', 'skip-checks'],
    ];
    for (const [verdict = '', rule = ''] of calls) {
      const body = { event: 'call', title: 'git commit -n', verdict, rule, because: 'hooks must run' };
      await store.ledger.append([
        { entryId: newId(), run: 'fix-1', agent: 'coder', type: 'agent.event', time: now(), body },
      ]);
    }

    expect((await sendAfter(5)).map(({ summary }) => summary)).toEqual([
      expect.stringContaining('Agent coder was denied 1 call in run fix-1: git commit -n, by rule skip-checks'),
    ]);
  });
});
