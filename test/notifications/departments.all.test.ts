import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { RunRequest } from '../../src/client.ts';
import { runWorkflowId, TASK_QUEUES } from '../../src/contract/ids.ts';
import type { NotificationClass } from '../../src/contract/notification.ts';
import type { PipelineEntry } from '../../src/contract/run/named-pipeline.ts';
import { warnOfPause, WARNINGS_RUN } from '../../src/policy/warnings.ts';
import { ask } from '../support/ask.ts';
import { castVote } from '../support/cast-vote.ts';
import { until } from '../support/until.ts';
import { tool } from '../workflows/workflow-agent/model.ts';
import { Run } from '../workflows/workflow-agent/world.ts';
import { DEPARTMENTS, startDepartments, type Departments } from './departments.ts';

let office: Departments;
beforeAll(async () => {
  office = await startDepartments();
});
afterAll(() => office.close());

const READERS = ['team', 'ops', 'finance', 'hr', 'gus', 'fay', 'ana', 'flo', 'hal', 'ben', 'hana'];

const createMark = (): string => `Mark${randomUUID().slice(0, 8)}`;

async function start(pipeline: string, requester: string, customer: string): Promise<Run> {
  const runId = `${pipeline}-${randomUUID()}`;
  await office.world.client.start({ pipeline, requester, inputs: { customer } }, { runId });
  return new Run(office.world, runId);
}

/** Waits until the ledger says that a notification has arrived over a channel. */
function delivery(run: string, its: NotificationClass, channel: string, to?: string): Promise<unknown> {
  return until(`${its} over ${channel}`, async () => {
    const entries = await office.world.mandate.store.ledger.listEntries({ run, type: 'notification.sent' });
    return entries.some(({ body }) => body['class'] === its && body['channel'] === channel && body['to'] === to);
  });
}

/** Returns who has received a text, once every notification that's due has been sent. */
async function listReaders(text: string): Promise<string[]> {
  const { notifications } = office.world.mandate.store;
  await until('the notifications', async () => {
    const before = new Date(Date.now() + 1_000).toISOString();
    return (await notifications.listDueIds({ before, limit: 1 })).length === 0;
  });
  return READERS.filter((reader) => office.read(reader).includes(text));
}

async function changeEntries(change: (entries: PipelineEntry[]) => PipelineEntry[]): Promise<void> {
  const { mandate } = office.world;
  const restart = async (pipelines: PipelineEntry[]): Promise<void> => {
    await mandate.rest(['worker']);
    Object.assign(mandate.config, { pipelines });
    await mandate.work(['worker']);
  };
  const before = [...mandate.config.pipelines];
  onTestFinished(() => restart(before));
  await restart(change(before));
}

describe.each(DEPARTMENTS)('the pipeline $name', ({ name, place, starter, approver, owner }) => {
  async function plan(mark: string, service: string, add = 1): Promise<Run> {
    const run = await start(name, starter, mark);
    (await (await run.next()).step(tool('scale', { target: { service }, payload: { add, why: mark } }))).finish();
    await delivery(run.id, 'approval_required', place);
    return run;
  }

  it('keeps a plan, its reminder and its result within its department', async () => {
    const mark = createMark();
    const run = await plan(mark, mark);
    await delivery(run.id, 'approval_reminder', place);
    await run.decide('approve', { by: approver });
    (await run.next()).finish();
    await delivery(run.id, 'run_ended', place);

    expect(await listReaders(mark)).toEqual([place, starter, approver]);
    expect(await listReaders(run.id)).toEqual([place, starter, approver]);
    expect(office.readMail(approver).join()).toContain(mark);
    expect(office.readPhone(approver).join()).toContain(mark);
  });

  it('tells its channel and its owner of a stopped plan and a failure', async () => {
    const mark = createMark();
    const run = await plan(mark, mark, 101);
    await run.decide('approve', { by: approver });
    (await run.next()).finish();

    for (const its of ['plan_stopped', 'run_failed'] as const) {
      await delivery(run.id, its, place);
      await delivery(run.id, its, 'mail', owner);
      await delivery(run.id, its, 'ntfy', owner);
    }
    expect(await listReaders(mark)).toEqual([place, starter, approver, owner]);
    expect(office.read('ops')).not.toContain(run.id);
  });

  it('tells its channel and its owner of an unknown outcome', async () => {
    const mark = createMark();
    const run = await plan(mark, 'unreachable');
    await run.decide('approve', { by: approver });

    await delivery(run.id, 'effect_unknown', place);
    await delivery(run.id, 'effect_unknown', 'mail', owner);
    expect(await listReaders(mark)).toEqual([place, approver, owner]);
    expect(office.read('ops')).not.toContain(run.id);
  });

  it('tells operators of a refused decision at once, without any content', async () => {
    const mark = createMark();
    const run = await plan(mark, mark);
    await office.world.client.decide(await run.request(), { by: 'nomail', verdict: 'approve' });

    await delivery(run.id, 'decision_refused', 'ops');
    expect(await listReaders(mark)).toEqual([place, approver]);
  });
});

it("lets only an approver decide in a department's Slack channel, and tells anyone else nothing", async () => {
  const { slack } = office;
  const mark = createMark();
  const run = await start('hiring', 'hal', mark);
  (await (await run.next()).step(tool('scale', { target: { service: 'shop' }, payload: { why: mark } }))).finish();
  await delivery(run.id, 'approval_required', 'hr');
  const message = slack.messages.find((each) => JSON.stringify(each).includes(mark))!;
  await until('the connection', () => slack.connections > 0);

  await slack.press(message, 'Approve', 'UANA');
  const refusal = await until('the reply', () => slack.messages.find(({ onlyFor }) => onlyFor === 'UANA'));
  await slack.press(message, 'Approve', 'UBEN');
  (await run.next()).finish();

  expect(message.channel).toBe('C0HR');
  expect(JSON.stringify(refusal)).not.toContain(mark);
  expect(await run.effects()).toEqual(['scale']);
});

describe('another job', () => {
  const gate = (mark: string, channels?: string[]): RunRequest => ({
    requester: 'gus',
    pipeline: {
      name: 'dunning',
      stages: [{ kind: 'gate', name: 'go', approval: { title: mark, approvers: [{ id: 'ben' }], channels } }],
    },
  });

  it("doesn't reach a department's channel or owner, even with its name and by a route", async () => {
    const mark = createMark();
    const run = new Run(office.world, `dunning-${randomUUID()}`);
    await office.world.client.start(gate(mark), { runId: run.id });
    await run.decide('reject', { by: 'ben' });
    await delivery(run.id, 'run_ended', 'team');

    expect(await listReaders(mark)).toEqual(['team', 'gus', 'ben']);
  });

  it("can't start if it names a department's channel", async () => {
    await expect(office.world.client.start(gate('Go', ['finance']))).rejects.toThrow(/finance is reserved/);
  });

  it("doesn't reach a department's channel with a request that names it", async () => {
    const title = createMark();
    const { workflowId } = await ask(office.world.mandate.client, { title, channels: ['finance', 'hr', 'team'] });
    await delivery(workflowId, 'approval_required', 'team');

    expect((await listReaders(title)).filter((reader) => ['finance', 'hr'].includes(reader))).toEqual([]);
  });
});

describe('a pipeline without owners', () => {
  it('tells operators that a pause lasts, without its reason', async () => {
    const reason = createMark();
    const run = await start('contract', 'gus', 'Acme');
    await run.request();
    await office.world.client.operate(run.id, { order: 'pause', by: 'gus', reason });
    const { ledger, pauses } = office.world.mandate.store;
    const warnings = (await pauses.list()).flatMap((pause) => warnOfPause(pause, Date.now() + 7_200_000));
    const time = new Date().toISOString();
    await ledger.append(
      warnings.map(({ type, ...body }) => ({ entryId: body.key, run: WARNINGS_RUN, agent: null, type, time, body })),
    );

    await delivery(run.id, 'pause_lasting', 'ops');
    await delivery(run.id, 'pause_lasting', 'finance');
    expect(await listReaders(reason)).toEqual(['finance']);
  });

  it("tells operators that its schedule couldn't start it, without the inputs", async () => {
    const mark = createMark();
    const runId = `contract-${randomUUID()}-2020-01-01T00:00:00Z`;
    const request = { pipeline: 'contract', requester: 'gus', inputs: { [mark]: 'Acme' } };
    const options = { taskQueue: TASK_QUEUES.worker, workflowId: runWorkflowId(runId), args: [request] };
    await office.world.mandate.client.workflow.start('governedRun', options);

    await delivery(runId, 'run_failed', 'ops');
    expect(await listReaders(mark)).toEqual(['finance']);
  });

  it('tells operators that its channel is broken, without any content', async () => {
    const mark = createMark();
    const run = await start('lease', 'gus', mark);

    await delivery(run.id, 'approval_undelivered', 'ops');
    await run.decide('approve', { by: 'nomail' });
    await run.result();
    expect(await listReaders(mark)).toEqual(['gus']);
  });
});

describe('a run that waits', () => {
  it('escalates in its own channel, and only tells and shows the levels that it has reached', async () => {
    const mark = createMark();
    const run = await start('renewal', 'gus', mark);
    const sees = (person: string) => office.world.mandate.store.visibleTo({ person, owned: [] }).runs.has(run.id);

    await delivery(run.id, 'approval_escalated', 'finance');
    expect(await listReaders(mark)).toEqual(['finance', 'ana', 'flo']);
    expect([await sees('flo'), await sees('ben')]).toEqual([true, false]);
  });

  async function decideAfter(change: Parameters<typeof changeEntries>[0]): Promise<string[]> {
    const run = await start('contract', 'gus', 'Acme');
    await delivery(run.id, 'approval_required', 'finance');
    await changeEntries(change);
    const reason = createMark();
    await castVote(office.world.client, await run.request(), { by: 'ana', verdict: 'reject', reason });
    await delivery(run.id, 'run_ended', 'mail', 'gus');
    return (await listReaders(reason)).filter((reader) => ['team', 'ops', 'finance', 'hr'].includes(reader));
  }

  it('follows its entry to another channel', async () => {
    const move = (entry: PipelineEntry): PipelineEntry =>
      entry.name === 'contract' ? { ...entry, notify: ['hr'] } : entry;

    expect(await decideAfter((entries) => entries.map(move))).toEqual(['hr']);
  });

  it('reaches no shared channel once its entry is gone', async () => {
    expect(await decideAfter((entries) => entries.filter(({ name }) => name !== 'contract'))).toEqual([]);
  });

  it('reaches no shared channel if its own is unknown, which disables its pipeline', async () => {
    const misspell = (entry: PipelineEntry): PipelineEntry =>
      entry.name === 'contract' ? { ...entry, notify: ['finanse'] } : entry;

    expect(await decideAfter((entries) => entries.map(misspell))).toEqual([]);
    await expect(start('contract', 'gus', 'Acme')).rejects.toThrow(/is disabled/);
  });
});
