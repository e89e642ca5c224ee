import type { ApplicationFailure } from '@temporalio/common';
import { expect, it } from 'vitest';
import { createNotificationActivities } from '../../../src/activities/notification/notification-activities.ts';
import { validatePossibleApprovals } from '../../../src/activities/approval/prepare-request.ts';
import type { LedgerFact } from '../../../src/contract/ledger.ts';
import { Pipeline } from '../../../src/contract/run/pipeline.ts';
import type { PipelineAudience } from '../../../src/notifications/audience.ts';
import { Undeliverable, type Channel } from '../../../src/notifications/channel.ts';
import type { Channels } from '../../../src/notifications/channels.ts';
import { listPossibleApprovals } from '../../../src/policy/run/approvals.ts';
import { createActivityEnvironment } from '../../support/activity-environment.ts';
import { describeOnSqlite } from '../../support/databases.ts';
import { aNotice, NO_FILES, note } from '../../support/notifications.ts';
import { RunOnStore } from '../../support/run-on-store.ts';

const APPROVAL = { title: 'Go?', approvers: [{ id: 'ben' }] };
const PIPELINE = { name: 'dunning', stages: [{ kind: 'gate' as const, name: 'accept', approval: APPROVAL }] };
const ENTRY = { name: 'dunning', notify: ['finance'], owners: [{ id: 'flo' }] };
const CHANGER = { by: 'root', time: '2026-01-01T00:00:00.000Z' };
const SECRET = 'Okafor';

interface Setup {
  alerts?: string[];
  outlinesTo?: string[];
  failure?: Error;
}

describeOnSqlite("a pipeline's own channels", (fresh) => {
  /** Sets up a server without any channel for requests, whose operator reads `ops`. */
  async function open({ alerts = ['ops'], outlinesTo, failure }: Setup = {}) {
    const store = await (await fresh()).open([]);
    await store.migrate();
    for (const id of ['gus', 'fay', 'flo'])
      await store.principals.add({ id, kind: 'person', groups: [], email: `${id}@example.org` }, CHANGER);
    const pipelines = [{ ...ENTRY, file: 'dunning.yaml', maxOpenRuns: 5 }];
    await store.accessSettings.save({ trustNamespace: true, operators: undefined, pipelines });

    const received: Record<string, string[]> = {};
    const createChannel = (name: string, more: Partial<Channel> = { shared: true }): [string, Channel] => [
      name,
      {
        name,
        ...more,
        async send(message) {
          if (name === 'finance' && failure !== undefined) throw failure;
          (received[message.to[0]?.person ?? name] ??= []).push(JSON.stringify(message));
          return undefined;
        },
      },
    ];
    const channels: Channels = {
      byName: new Map([
        ...['log', 'ops', 'finance', 'treasury'].map((name) => createChannel(name)),
        createChannel('mail', { findAddress: async (_person, email) => email }),
      ]),
      defaults: alerts,
      outlinesTo,
      approvals: { notify: [], requireChannels: { P0: 2 } },
      hostsByChannel: { ops: 'a.example', finance: 'b.example', treasury: 'c.example' },
    };
    return {
      store,
      channels,
      received,
      listReaders: () =>
        Object.keys(received)
          .filter((reader) => received[reader]?.join().includes(SECRET))
          .sort(),
      startRun: async (id: string, origin: object = { isNamed: true }): Promise<RunOnStore> => {
        const run = new RunOnStore(store, id);
        await run.open({ pipeline: PIPELINE, requester: 'fay' });
        await store.runs.upsert({ id, seen: Infinity, call: 'named', nowMs: Date.now() }, (known) => ({
          run: { ...known!, ...origin, label: { title: SECRET, searchText: '' } },
          facts: [],
          answer: null,
        }));
        return run;
      },
      /** Makes one attempt at every stored notification, including those that wait for their batch. */
      send: async (entry: PipelineAudience = ENTRY): Promise<void> => {
        const deps = { store, channels, artifacts: NO_FILES, operators: [{ id: 'gus' }], namedPipelines: [entry] };
        const activities = createNotificationActivities(deps);
        const before = new Date(Date.now() + 3_600_000).toISOString();
        for (const notice of await store.notifications.listDueIds({ before, limit: 10 })) {
          await createActivityEnvironment()
            .run(() => activities.tell({ notice }))
            .catch((error: ApplicationFailure) => {
              if (error.type !== 'NotDelivered') throw error;
            });
        }
      },
    };
  }

  const aFact = (run: string, type: LedgerFact['type'], body: LedgerFact['body']): LedgerFact => ({
    entryId: `${run}/${type}`,
    run,
    agent: null,
    type,
    time: new Date().toISOString(),
    body,
  });

  it.each([{ isNamed: true }, { continuesNamed: true }])('get a result that has no route, of %j', async (origin) => {
    const { startRun, send, listReaders } = await open();
    await (await startRun('r1', origin)).end({ 'stages[0]': { status: 'completed' } });

    await send();

    expect(listReaders()).toEqual(['finance']);
  });

  it('get a request although the server has no channel for requests', async () => {
    const { store, startRun } = await open();
    await startRun('named');
    await startRun('file', {});

    expect(await note(store, aNotice({ class: 'approval_required', run: 'named' }))).toHaveLength(1);
    expect(await note(store, aNotice({ class: 'approval_required', run: 'file' }))).toEqual([]);
  });

  it.each([
    ['a missing worker', { class: 'worker_missing' }, ['finance']],
    ['a hold after a restore', { details: { restoredFrom: CHANGER.time } }, ['finance']],
    ['a tripped breaker', { class: 'breaker_opened', message: 'The breaker is open.', details: {} }, ['log']],
  ] as const)('leave operators an outline of %s', async (_case, alert, readers) => {
    const { store, startRun, send, listReaders, received } = await open();
    await startRun('r1');
    await note(store, aNotice({ run: 'r1', message: SECRET, details: { error: SECRET }, ...alert }));

    await send();

    expect(received['ops']).toHaveLength(1);
    expect(listReaders()).toEqual(readers);
  });

  it.each([
    ['a file', {}, 'effect_unknown', ['log']],
    ['a pipeline with its own channel', { isNamed: true }, 'worker_missing', ['finance', 'log']],
  ] as const)(
    "leave the approvers' channel an outline for %s, without `alerts`",
    async (_case, origin, its, readers) => {
      const { store, startRun, send, listReaders, received } = await open({ alerts: ['log'], outlinesTo: ['ops'] });
      await startRun('r1', origin);
      await note(store, aNotice({ class: its, run: 'r1', message: SECRET, details: { error: SECRET } }));

      await send();

      expect(received['ops']).toEqual([expect.stringContaining('See the details with')]);
      expect(listReaders()).toEqual(readers);
    },
  );

  it.each([
    ['everything_stopped', 1],
    ['token_recovered', 0],
  ] as const)("keep the text of the server's alert %s from the approvers' channel", async (its, count) => {
    const { store, startRun, send, listReaders, received } = await open({ alerts: ['log'], outlinesTo: ['ops'] });
    await startRun('r1');
    await note(
      store,
      aNotice({ class: its, run: 'r1', subject: SECRET, message: SECRET, details: { reason: SECRET } }),
    );

    await send();

    expect(received['ops'] ?? []).toHaveLength(count);
    expect(listReaders()).toEqual(['log']);
  });

  it("don't tell the approvers' channel of a run that has simply completed", async () => {
    const { startRun, send, received } = await open({ alerts: ['log'], outlinesTo: ['ops'] });
    await (await startRun('r1')).end({ 'stages[0]': { status: 'completed' } });

    await send();

    expect(Object.keys(received)).toEqual(['finance']);
  });

  it("leave operators an outline of a schedule's refused start", async () => {
    const { store, send, listReaders, received } = await open();
    await store.ledger.append([aFact('nightly', 'run.refused', { reason: SECRET, refusedPipeline: 'dunning' })]);

    await send();

    expect(received['ops']).toHaveLength(1);
    expect(listReaders()).toEqual(['finance']);
  });

  it('fall back to an outline for operators if they are broken', async () => {
    const { startRun, send, listReaders, received } = await open({ failure: new Undeliverable('Gone') });
    await (await startRun('r1')).end({ 'stages[0]': { status: 'completed' } });

    await send();
    await send();

    expect(received['ops']).toEqual([expect.stringContaining("couldn't be delivered over finance")]);
    expect(listReaders()).toEqual(['log']);
  });

  it("aren't retried once the entry has another channel", async () => {
    const { store, startRun, send, listReaders } = await open({ failure: new Error('Down') });
    await startRun('r1');
    await note(store, aNotice({ run: 'r1' }));
    await send();
    expect(await store.notifications.listDeliveriesAwaitingRetry()).toMatchObject([{ channel: 'finance' }]);

    await send({ ...ENTRY, notify: ['treasury'] });

    expect(listReaders()).toEqual(['treasury']);
    expect(await store.notifications.listDeliveriesAwaitingRetry()).toEqual([]);
  });

  it("don't send a starter a batch that quotes other runs", async () => {
    const { store, startRun, send, received } = await open({ alerts: ['mail'] });
    for (const id of ['first', 'second', 'third']) {
      await startRun(id, {});
      await store.ledger.append([aFact(id, 'agent.event', { event: 'still_stalled', message: `Stalled ${id}` })]);
    }

    await send();

    expect(received['gus']?.join()).toContain('Stalled third');
    expect(received['fay']).toEqual([expect.stringContaining('Stalled first')]);
  });

  it('count towards the independent channels of a request, unlike the shared ones', async () => {
    const { store, channels } = await open();
    const approval = { ...APPROVAL, priority: 'P0', channels: ['ops', 'finance'] };
    const pipeline = Pipeline.parse({ ...PIPELINE, stages: [{ ...PIPELINE.stages[0], approval }] });
    const approvals = listPossibleApprovals(pipeline, { inputs: {}, variables: {} }, { id: 'r1', requester: 'fay' });
    const validate = (entry: PipelineAudience) =>
      validatePossibleApprovals(approvals, entry, { store, channels, trustNamespace: true, namedPipelines: [entry] });

    expect(await validate(ENTRY)).toMatchObject([{ message: expect.stringContaining('has 1 (finance)') }]);
    expect(await validate({ ...ENTRY, notify: ['finance', 'treasury'] })).toEqual([]);
  });
});
