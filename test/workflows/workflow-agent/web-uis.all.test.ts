import { defaultPayloadConverter } from '@temporalio/common';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { summarizeProposal } from '../../../packages/tools/turn/summary.ts';
import { actionWorkflowId } from '../../../src/contract/ids.ts';
import { countJsonBytes } from '../../../src/values/json-bytes.ts';
import { PageWorld } from '../../support/page-world.ts';
import { postStatus, scale } from './model.ts';
import { ANA, World, type Run } from './world.ts';

const world = new World();
let run: Run;
let planId: string;
let scaleId: string;
let beforeApproval: string;
let readPage: (path: string) => Promise<string>;

beforeAll(async () => {
  await world.open();
  await world.startWorker();
  const web = new PageWorld(world.mandate.store, { mandate: world.client });
  await web.people('ana');
  const cookie = await web.signIn('ana');
  readPage = async (path) => (await web.get(path, cookie)).text();

  const actions = [
    { kind: 'scale', approval: ANA },
    { kind: 'post_status', approval: 'none' as const },
  ];
  run = await world.start({ stage: { actions, plan: { agent: true, approval: ANA } } });
  (await run.next()).finish('**First** grow <the cluster>.');
  planId = await run.request();
  beforeApproval = await readPage(`/runs/${run.id}`);
  await run.decide('approve');
  (await run.next()).call(scale('[checkout](elsewhere)'));
  scaleId = await run.request();
  await run.decide('approve');
  const last = await (await run.next()).step(postStatus());
  last.finish('All <b>good</b> now.');
  await run.result();
});
afterAll(() => world.close());

async function listSummaries(workflowId: string): Promise<unknown[]> {
  const { events } = await world.mandate.client.workflow.getHandle(workflowId).fetchHistory();
  const payloads = (events ?? []).flatMap((event) =>
    event.timerStartedEventAttributes || event.timerCanceledEventAttributes ? [] : (event.userMetadata?.summary ?? []),
  );
  return payloads.map((payload) => defaultPayloadConverter.fromPayload(payload));
}

it("shows the final answer, the approved plan and the actions in order on the run's page", async () => {
  const page = await readPage(`/runs/${run.id}`);

  expect(page).toMatch(
    /Final answer.*All &lt;b&gt;good.*approved by ana.*grow &lt;the cluster.*Actions.*scale for.*post_status for/s,
  );
  expect(beforeApproval).not.toContain('the cluster');
});

it('shows a plan to its approver as text', async () => {
  expect(await readPage(`/requests/${planId}`)).toContain('<strong>First</strong> grow &lt;the cluster&gt;.');
});

it('names no approver for a plan that its timeout approved', async () => {
  const approval = { ...ANA, timeoutSeconds: 1, onTimeout: 'approve' as const };
  const unattended = await world.start({ stage: { plan: { agent: true, approval } } });
  (await unattended.next()).finish({ text: 'Wait and see', actions: ['post_status'] });
  await unattended.next();

  const page = await readPage(`/runs/${unattended.id}`);

  expect(page).toMatch(/post_status.*Wait and see/s);
  expect(page).not.toContain('approved by');
});

it('labels the phases in Temporal', async () => {
  expect((await listSummaries(run.agentId)).slice(1)).toEqual([
    'BOOTSTRAP, PREFLIGHT',
    'oncall: PLAN of work',
    'Plan: test',
    'oncall: EXECUTE of work',
    'VERIFY, PACKAGE, REPORT',
  ]);
});

it("labels proposals and actions in Temporal, without turning the model's text into a link", async () => {
  expect((await listSummaries(run.turn(2).workflowId)).slice(1)).toEqual([
    expect.stringContaining('scale (service: [checkout\\](elsewhere), add: 2'),
    expect.stringContaining('post_status (service: checkout, text: We are on it'),
  ]);
  expect((await listSummaries(actionWorkflowId(scaleId)))[0]).toContain('\\[checkout](elsewhere)');
});

it.each(['🎉', '\ud800', '\u0001', '"'])("keeps a title full of %j within Temporal's limit", (character) => {
  expect(countJsonBytes(summarizeProposal({ title: character.repeat(999), action: null }))).toBeLessThan(340);
});
