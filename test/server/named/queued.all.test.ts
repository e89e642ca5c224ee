import { randomUUID } from 'node:crypto';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { createReadActivities } from '../../../src/activities/read-activities.ts';
import { createMandate } from '../../../src/client.ts';
import { registerDirectReads } from '../../../src/client/read-from-worker.ts';
import { OPERATIONS } from '../../../src/contract/api.ts';
import { runWorkflowId } from '../../../src/contract/ids.ts';
import { openCli } from '../../cli/support/mandate-cli.ts';
import { PageWorld } from '../../support/page-world.ts';
import { until } from '../../support/until.ts';
import { ERASURE_INPUTS as inputs, FrontDesk } from './front-desk.ts';

let desk: FrontDesk;
beforeEach(async () => {
  desk = new FrontDesk();
  await desk.open();
  // As in `mandate serve`.
  registerDirectReads(desk.mandate.client, createReadActivities({ store: desk.mandate.store }));
});
afterEach(() => desk.close());

const RUNS = '/pipelines/erasure/runs';
const newId = (name = 'erasure') => `${name}-${randomUUID()}`;
const post = (body: object, path = RUNS) => desk.send(desk.keys.helpdesk, path, body);
const get = (runId: string, key = desk.keys.helpdesk) => desk.send(key, `${RUNS}/${runId}`);
const untilOpened = (runId: string) => until('the run', () => desk.mandate.store.runs.get(runId));

async function isRefusedByWorker(runId: string): Promise<boolean> {
  return (await desk.mandate.client.workflow.getHandle(runWorkflowId(runId)).describe()).status.name === 'FAILED';
}

it('queues 60 starts at the same time while no worker is free, and then runs as many as the pipeline allows', async () => {
  await desk.mandate.rest(['worker']);
  const ids = Array.from({ length: 60 }, () => newId());

  const answers = await Promise.all(ids.map((runId) => post({ runId, inputs })));

  expect(answers).toMatchObject(ids.map((runId) => ({ status: 202, body: { runId, status: 'queued' } })));
  expect(OPERATIONS.startNamed.answer.parse(answers[0]!.body)).toEqual(answers[0]!.body);

  await desk.mandate.work(['worker']);
  for (const id of ids)
    await until('a worker', async () => (await desk.mandate.store.runs.has(id)) || isRefusedByWorker(id));
  const statuses = (await Promise.all(ids.map((id) => get(id)))).map(({ status }) => status);
  expect(statuses.toSorted((a, b) => a - b)).toEqual([...Array(50).fill(200), ...Array(10).fill(404)]);
});

it('tells only its starter that a run is queued, and keeps its ID from other inputs', async () => {
  await desk.mandate.rest(['worker']);
  const runId = newId();
  const queued = await post({ runId, inputs });

  const [own, other, changed] = await Promise.all([
    get(runId),
    get(runId, desk.keys.portal),
    post({ runId, inputs: { ...inputs, customer: 7 } }),
  ]);

  expect(own).toEqual(queued);
  expect(own.status).toBe(202);
  expect(other.status).toBe(404);
  expect(changed.status).toBe(409);
});

it("doesn't refuse the repetition of a queued start while the pipeline is full", async () => {
  const path = '/pipelines/single/runs';
  const first = await desk.startByName(desk.keys.helpdesk, 'single', {});
  const request = { pipeline: 'single', inputs: {}, requester: 'sam' };
  const runId = newId('single');
  const workflowId = runWorkflowId(runId);
  // Workers check starts, but none takes this one, as if it were at the end of their queue.
  await desk.mandate.store.requesters.saveRequester({ workflowId, request, person: 'sam' });
  await desk.mandate.client.workflow.start('governedRun', { workflowId, taskQueue: 'backlog', args: [request] });
  const library = createMandate(desk.mandate.client, { token: desk.tokens.sam });

  expect((await desk.send(desk.proof('sam'), path, { runId })).status).toBe(202);
  expect(await library.start(request, { runId })).toEqual({ runId, workflowId });
  await expect(library.start(request)).rejects.toMatchObject({ type: 'Unavailable' });
  expect((await post({ runId: newId('single') }, path)).status).toBe(503);
  expect(await desk.mandate.store.runs.has(first.id)).toBe(true);
});

it('accepts a queued start in the library and on the command line', async () => {
  const cli = await openCli({ MANDATE_URL: desk.url, MANDATE_TOKEN: desk.tokens.sam });
  onTestFinished(() => cli.remove());
  await desk.mandate.rest(['worker']);

  const [started, command] = await Promise.all([
    desk.as('sam').start({ pipeline: 'erasure', inputs, requester: 'sam' }),
    cli.run(['run', 'single', '--detach', '--json']),
  ]);

  expect(command).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('is queued') });
  await desk.mandate.work(['worker']);
  await untilOpened(started.runId);
  await untilOpened((JSON.parse(command.stdout) as { runId: string }).runId);
});

it('leads from the forms that start and repeat a run to its page, which says that it is queued', async () => {
  const earlier = await desk.startByName(desk.proof('sam'), 'erasure', inputs);
  await desk.as('gus').operate(earlier.id, { order: 'cancel' });
  await earlier.result();
  const pages = new PageWorld(desk.mandate.store, desk.options);
  await desk.mandate.rest(['worker']);

  async function submit(person: string, path: string, fields: { run: string; from?: string }) {
    const cookie = await pages.signIn(person);
    const html = await (await pages.get(path.replace('/again', ''), cookie)).text();
    const form = /name="form" value="([^"]+)"/.exec(html)![1]!;
    const sent = await pages.send(path, { form, ...fields }, cookie);
    expect(sent.status).toBe(303);
    expect(sent.headers.get('location')).toEqual(`/runs/${fields.run}`);
    const queued = await pages.get(`/runs/${fields.run}`, cookie);
    expect(queued.status).toBe(202);
    expect(queued.headers.has('refresh')).toBe(true);
    return { runId: fields.run, cookie };
  }
  const started = await Promise.all([
    submit('sam', '/pipelines/single', { run: newId('single') }),
    submit('gus', `/runs/${earlier.id}/again`, { run: newId(), from: 'ask' }),
  ]);

  await desk.mandate.work(['worker']);
  for (const { runId, cookie } of started) {
    await untilOpened(runId);
    expect((await pages.get(`/runs/${runId}`, cookie)).status).toBe(200);
  }
});
