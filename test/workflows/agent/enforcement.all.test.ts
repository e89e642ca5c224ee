import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createMandate, type Mandate as Client, type RunReport, type RunRequest } from '../../../src/client.ts';
import { reportMarkdown, reportText, resultText, summaryText } from '../../../src/cli/run/report-text.ts';
import { runText } from '../../../src/cli/run/run-text.ts';
import { createNotificationForFact } from '../../../src/policy/notification/fact-notification.ts';
import { castVote } from '../../support/cast-vote.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { PageWorld } from '../../support/page-world.ts';
import { anAgentStage, aRunRequest, DONE, type Script } from '../../support/pipelines.ts';
import { until } from '../../support/until.ts';

// Here, unknown identifiers cost the agent its turn, but the plug-in allows it to keep it.
const CONFIG = `
enforcement:
  policy: { high: DEFER, ceiling: DEFER }
  handlers: [{ name: keep-turn, module: ./keep-turn.mjs }]
`;
const KEEP_TURN = `export const handle = ({ reason }) => ({ intervention: 'BLOCK', reason: 'Not so: ' + reason });`;

const cloud = createServer((_request, response) => response.end('{"id":"i-0a1b2c3d4"}'));
let cloudUrl: string;
let mandate: Mandate;
let client: Client;
let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'mandate-enforcement-'));
  const file = path.join(folder, 'mandate.yaml');
  await writeFile(file, CONFIG);
  await writeFile(path.join(folder, 'keep-turn.mjs'), KEEP_TURN);
  await once(cloud.listen(0, '127.0.0.1'), 'listening');
  cloudUrl = `http://127.0.0.1:${(cloud.address() as AddressInfo).port}`;
  const secret = `whsec_${randomBytes(32).toString('base64')}`;
  mandate = await startMandate({
    env: { MANDATE_CONFIG: file, MANDATE_WEBHOOK_URLS: cloudUrl, MANDATE_WEBHOOK_SECRET: secret },
  });
  client = createMandate(mandate.client);
});
afterAll(async () => {
  await mandate.stop();
  cloud.close();
  await rm(folder, { recursive: true });
});

function inventing(script: Script, enforcement: RunRequest['pipeline']['enforcement']): RunRequest {
  const stage = anAgentStage(script, { actions: [{ kind: 'ledger_done', approval: 'none' }] });
  return aRunRequest([stage], { ...(enforcement && { enforcement }) });
}

async function finish(request: RunRequest): Promise<RunReport> {
  const { runId } = await client.start(request);
  return client.result(runId);
}

async function outputsOf({ runId }: RunReport, name: string): Promise<unknown[]> {
  const outputs = await mandate.store.outputs.list({ run: runId });
  return outputs.filter((each) => each.name === name).map(({ content }) => (content as { content: unknown }).content);
}

it('refuses identifiers that an agent was never given, until it has looked them up', async () => {
  const script = ['invent:1', 'answer', 'invent:1', 'answer', 'found:1', 'invent:1', 'answer', DONE];
  const report = await finish(inventing(script, { handler: 'keep-turn' }));

  const reason = expect.stringMatching(/^Not so: .* do not contain target.item \(item-7001\)/) as string;
  const correction = expect.objectContaining({ mandateBlocked: true, tool: 'ledger_done' }) as object;
  expect(await outputsOf(report, 'answer')).toEqual([
    { type: 'decision', proposal: 'p1', outcome: 'refused', reason, correction, message: expect.any(String) },
    { type: 'decision', proposal: 'p2', outcome: 'refused', reason, correction, message: expect.any(String) },
    // The item does not exist, but the agent has looked.
    expect.objectContaining({ proposal: 'p3', outcome: 'verify_failed' }),
  ]);
  expect(report).toMatchObject({
    status: 'completed',
    warnings: [{ code: 'action_not_run' }],
    interventions: [
      { kind: 'ledger_done', intervention: 'BLOCK', outcome: 'withheld', handler: 'keep-turn' },
      { outcome: 'withheld' },
    ],
  });
});

it('a proposal that is deferred ends the turn, which is taken anew with the reason', async () => {
  const report = await finish(inventing(['turn', 'invent:2', 'answer', DONE], {}));

  const deferred = expect.stringContaining('item-7002') as string;
  expect(await outputsOf(report, 'turn')).toEqual([{ attempt: 1 }, { attempt: 1, deferred }]);
  // In the end the action is refused, and the agent continues.
  expect(await outputsOf(report, 'answer')).toMatchObject([{ proposal: 'p1', outcome: 'refused' }]);
  expect(report).toMatchObject({ status: 'completed', warnings: [{ code: 'action_withheld' }] });
});

it('warns of an uncorrected action wherever the status of its run is shown', async () => {
  const script = ['invent:1', 'answer', 'invent:2', 'answer', 'found:1', 'invent:1', 'answer', DONE];
  const report = await finish(inventing(script, { handler: 'keep-turn' }));
  const { runId, stages, warnings } = report;
  expect(warnings).toMatchObject([{ code: 'action_withheld', stage: stages[0]?.name }, { code: 'action_not_run' }]);

  const world = new PageWorld(mandate.store);
  await world.people('lea');
  const lea = await world.signIn('lea');
  const pages = [`/runs/${runId}`, `/runs/${runId}/report`];
  const ends = await mandate.store.ledger.listEntries({ run: runId, type: 'run.ended' });
  const views = [
    ...[reportText, summaryText, resultText, reportMarkdown].map((format) => format(report)),
    runText(await client.show(runId)),
    ...ends.map((end) => createNotificationForFact(end)?.message),
    ...(await Promise.all(pages.map(async (page) => (await world.get(page, lea)).text()))),
  ];
  for (const view of views) expect(view?.replaceAll('&#39;', "'")).toContain(warnings?.[0]?.text);
  expect(await (await world.get('/runs', lea)).text()).toContain('Withheld: Ledger done');
});

it("accepts an identifier that the example's read tool has reported", async () => {
  const program = fileURLToPath(new URL('../../../examples/agents/read-tool.mjs', import.meta.url));
  const stage = anAgentStage([], {
    agent: { id: 'on-call', objective: 'Restart the shop.', command: [process.execPath, program] },
    actions: [{ kind: 'webhook', approval: { approvers: [{ id: 'ana' }] } }],
  });
  const { runId } = await client.start({
    ...aRunRequest([stage], { inputs: { cloud: { type: 'string' }, service: { type: 'string' } } }),
    inputs: { cloud: cloudUrl, service: 'shop' },
  });
  const requestId = await until('a request', async () => (await client.inbox({ run: runId }))[0]?.requestId);
  await castVote(client, requestId, { by: 'ana', verdict: 'approve' });

  expect(await client.result(runId)).toMatchObject({
    stages: [{ summary: 'Restarted i-0a1b2c3d4.' }],
    interventions: [],
  });
});

it('executes actions in shadow mode, and reports what would have been withheld', async () => {
  const report = await finish(inventing(['invent:3', 'answer', DONE], { mode: 'shadow' }));

  expect(report).toMatchObject({
    status: 'completed',
    effects: [{ kind: 'ledger_done' }],
    interventions: [{ intervention: 'OBSERVE', outcome: 'spared', reason: expect.stringContaining('item-7003') }],
  });
});

it('executes actions in advisory mode, and adds a note for the agent', async () => {
  const report = await finish(inventing(['invent:5', 'answer', DONE], { mode: 'advisory' }));

  const note = expect.stringContaining('item-7005') as string;
  expect(await outputsOf(report, 'answer')).toMatchObject([{ proposal: 'p1', outcome: 'verify_failed', note }]);
  expect(report.interventions).toMatchObject([{ intervention: 'WARN', outcome: 'spared' }]);
});

it('asks people with the handler `ask`, even if the stage asks no one, and shows them why', async () => {
  // The item exists, but the agent was never told about it.
  const runId = 'asked-by-handler';
  await mandate.store.items.addItem({
    run: runId,
    item: 'item-7004',
    title: 'x',
    time: new Date().toISOString(),
  });
  await client.start(inventing(['invent:4', 'answer', DONE], { handler: 'ask' }), { runId });
  const requestId = await until('a request', async () => (await client.inbox({ run: runId }))[0]?.requestId);

  expect(await client.request(requestId)).toMatchObject({
    approvers: ['gus'],
    context: { concern: expect.stringContaining('item-7004') },
  });
  await castVote(client, requestId, { by: 'gus', verdict: 'reject', reason: 'no such item' });

  const report = await client.result(runId);
  expect(report.interventions).toMatchObject([{ outcome: 'asked', handler: 'ask' }]);
  expect(await outputsOf(report, 'answer')).toMatchObject([{ outcome: 'rejected' }]);
});

it('refuses a run with an unknown handler before it starts', async () => {
  await expect(finish(inventing([DONE], { handler: 'keep-turns' }))).rejects.toThrow(
    'pipeline.enforcement.handler: Unknown handler "keep-turns"; known: observe, enforce, ask, keep-turn',
  );
});
