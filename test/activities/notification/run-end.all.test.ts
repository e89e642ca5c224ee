import { expect, it } from 'vitest';
import { Undeliverable, type Channel } from '../../../src/notifications/channel.ts';
import type { Channels } from '../../../src/notifications/channels.ts';
import { createNotificationActivities } from '../../../src/activities/notification/notification-activities.ts';
import type { RunRequest } from '../../../src/client.ts';
import { createActivityEnvironment } from '../../support/activity-environment.ts';
import { describeOnSqlite } from '../../support/databases.ts';
import { NO_FILES } from '../../support/notifications.ts';
import { RunOnStore } from '../../support/run-on-store.ts';

const PIPELINE: RunRequest['pipeline'] = {
  name: 'release',
  stages: [{ kind: 'gate', name: 'accept', approval: { title: 'Go?', approvers: [{ id: 'ben' }] } }],
};
const CHANGER = { by: 'root', time: '2026-01-01T00:00:00.000Z' };

describeOnSqlite('the end of a run', (fresh) => {
  /** Ends a run of gus, and returns who was told over which channel. */
  async function endRun(
    status: 'completed' | 'failed' | 'rejected',
    options: {
      readonly requester?: string;
      readonly notify?: readonly string[];
      readonly route?: readonly string[];
      readonly warns?: boolean;
      readonly isNamed?: true;
      /** The person whose addresses refuse every message. */
      readonly bounces?: string;
      /** The default channels for alerts, with gus as the operator. */
      readonly alertsTo?: readonly string[];
      /** The body of a request's first entry. */
      readonly request?: { readonly allowedBy?: 'rules' };
    } = {},
  ): Promise<string[]> {
    const { requester = 'gus', notify = ['mail'], route, warns, request } = options;
    const store = await (await fresh()).open(notify);
    await store.migrate();
    await store.principals.add({ id: 'gus', kind: 'person', groups: [], email: 'gus@example.org' }, CHANGER);
    await store.principals.add({ id: 'ada', kind: 'person', groups: [], email: null }, CHANGER);
    for (const person of ['gus', 'ada']) {
      const address = `https://ntfy.example/${person}`;
      await store.addresses.setForActivePerson(
        { channel: 'phone', person, address, mayDecideIrreversible: false },
        CHANGER,
      );
    }
    if (route !== undefined)
      await store.routes.changeRoute(
        { route: 'run_ended', channels: route, draftId: 'd1', time: CHANGER.time },
        () => [],
      );
    const told: string[] = [];
    const channel = (name: string, more: Partial<Channel>): [string, Channel] => [
      name,
      {
        name,
        ...more,
        async send({ to, summary, text }) {
          if (to.some(({ person }) => person === options.bounces)) throw new Undeliverable('No such address');
          told.push(`${name} ${to.map(({ person }) => person).join()}`);
          expect(summary).toMatch(
            /^(Completed.*|Failed|Not approved|Rejected): release\. Read .* with: mandate report r1$/,
          );
          expect(text).toContain('Stages:\n- accept, gate');
          return undefined;
        },
      },
    ];
    const channels: Channels = {
      byName: new Map([
        channel('log', { shared: true }),
        channel('ops', { shared: true }),
        channel('phone', {}),
        channel('mail', { findAddress: async (_person, email) => email }),
      ]),
      defaults: options.alertsTo ?? ['log'],
      approvals: { notify, requireChannels: {} },
      hostsByChannel: {},
    };
    const run = new RunOnStore(store, 'r1');
    await run.open({ pipeline: PIPELINE, requester });
    if (options.isNamed)
      await store.runs.upsert({ id: 'r1', seen: Infinity, call: 'named', nowMs: Date.now() }, (known) => ({
        run: { ...known!, isNamed: true },
        facts: [],
        answer: null,
      }));
    if (request !== undefined) {
      const body = { requestId: 'p1', title: 'Plan', ...request };
      await store.ledger.append([
        { entryId: 'p1', run: 'r1', agent: null, type: 'approval.requested', time: CHANGER.time, body },
      ]);
    }
    const warnings = warns ? [{ code: 'read_failed', stage: 'accept', text: 'A read failed.' } as const] : [];
    await run.end({
      'stages[0]': status === 'completed' ? { status, warnings } : { status: 'failed', run: status, error: 'broken' },
    });

    const operators = options.alertsTo && [{ id: 'gus' }];
    const activities = createNotificationActivities({
      store,
      channels,
      artifacts: NO_FILES,
      operators,
      namedPipelines: [{ name: 'release' }],
    });
    const before = new Date(Date.now() + 1_000).toISOString();
    for (const notice of await store.notifications.listDueIds({ before, limit: 10 })) {
      const tell = () => createActivityEnvironment().run(() => activities.tell({ notice }));
      // Temporal would retry the attempt that has bounced.
      await (options.bounces === undefined ? tell() : tell().catch(tell));
    }
    expect(await store.notifications.listDueIds({ before, limit: 10 })).toEqual([]);
    return told.sort();
  }

  it('is sent with the report to the person who started it, over their own channels', async () => {
    expect(await endRun('completed')).toEqual(['mail gus', 'phone gus']);
    expect(await endRun('completed', { requester: 'ada' })).toEqual(['phone ada']);
  });

  it('is also sent to operators if the run failed', async () => {
    expect(await endRun('failed', { notify: [] })).toEqual(['log ', 'phone gus']);
  });

  it('is not sent if a program started the run', async () => {
    expect(await endRun('completed', { requester: 'github:octocat', notify: ['ops', 'mail'] })).toEqual([]);
  });

  const BY_KEY = { requester: 'tickets', notify: [], alertsTo: ['mail', 'ops'] };

  it.each([
    ['has failed', 'failed', {}],
    ['was refused by the rules', 'rejected', { request: { allowedBy: 'rules' } }],
    ['has a warning', 'completed', { warns: true }],
    ['has a warning after an allowed plan', 'completed', { warns: true, request: { allowedBy: 'rules' } }],
  ] as const)(
    "reaches the operators once if it asked nobody, %s, and its requester can't be told",
    async (_case, status, more) => {
      expect(await endRun(status, { ...BY_KEY, ...more })).toEqual(['mail gus', 'ops ']);
    },
  );

  it('reaches the operators if a key has started it by name and it has a warning, although people were asked', async () => {
    const told = await endRun('completed', { ...BY_KEY, isNamed: true, warns: true, request: {} });

    expect(told).toEqual(['mail gus', 'ops ']);
  });

  it("reaches the operators once if its warning has bounced at its requester's address", async () => {
    const told = await endRun('completed', { ...BY_KEY, requester: 'ada', bounces: 'ada', warns: true });

    expect(told).toEqual(['log ', 'mail gus', 'ops ']);
  });

  it('is logged if it has a warning, and no operator can be told either', async () => {
    expect(await endRun('completed', { requester: 'tickets', warns: true })).toEqual(['log ']);
  });

  it("doesn't bother operators with a warning if somebody else hears of it, or was asked", async () => {
    expect(await endRun('completed', { ...BY_KEY, requester: 'ada', warns: true })).toEqual(['phone ada']);
    expect(await endRun('completed', { ...BY_KEY, warns: true, route: ['ops'] })).toEqual(['ops ']);
    expect(await endRun('completed', { ...BY_KEY, warns: true, request: {} })).toEqual([]);
    expect(await endRun('completed', BY_KEY)).toEqual([]);
  });

  it('is sent only over the channels of its route, if it has one', async () => {
    expect(await endRun('completed', { route: ['ops'] })).toEqual(['ops ']);
  });
});
