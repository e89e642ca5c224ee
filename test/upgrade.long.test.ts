import { readdirSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, expect, inject, it, onTestFinished } from 'vitest';
import { createMandate } from '../src/client.ts';
import { compareVersions } from '../src/integrations/hook/launcher/record.ts';
import { replaceConfiguredKinds } from '../src/kinds/table.ts';
import { castVote } from './support/cast-vote.ts';
import { requestOf, startDispatch } from './support/dispatches.ts';
import { startMandate, type Mandate } from './support/mandate.ts';
import { configurePayables } from './support/payables-workers.ts';
import { anInvoice, createPayablesBank } from './support/payables.ts';
import { aGate, aRunRequest } from './support/pipelines.ts';
import { PlainRun } from './support/plain-run.ts';
import { startReceiver, type Receiver } from './support/receiver.ts';
import { startScriptedTask } from './support/scripted-task.ts';
import { startTemplate, TEMPLATES, type TemplateRun } from './support/templates.ts';
import { selectRepetitions } from './support/repetitions.ts';
import { Offboarding, payExpenses, REPLAN, revoke } from './workflows/plan/offboarding.ts';

const RELEASES = new URL('releases/', import.meta.url);
const VERSIONS = readdirSync(RELEASES).flatMap((file) => /^workflows-(.+)\.js\.gz$/.exec(file)?.[1] ?? []);
// The latest release comes first, and the workflows from before 0.1.0 last.
VERSIONS.sort((a, b) => Number(a === 'early') - Number(b === 'early') || compareVersions(b, a));

let receiver: Receiver;
let mandate: Mandate;
beforeAll(async () => {
  receiver = await startReceiver();
  mandate = await startMandate({ env: receiver.env, roles: [] });
});
afterAll(async () => {
  await mandate.stop();
  await receiver.close();
});

async function unpackBundle(release: string): Promise<string> {
  const file = path.join(mandate.folder, `workflows-${release}.js`);
  const code = gunzipSync(await readFile(new URL(`workflows-${release}.js.gz`, RELEASES))).toString();
  // A worker refuses a bundle unless its first line names the worker's SDK. The old bundle keeps its own SDK's code.
  const [version] = (await readFile(inject('workflowBundle'), 'utf8')).split('\n', 1);
  await writeFile(file, `${version}\n${code}`);
  return file;
}

// If this fails, open runs would stop after an upgrade: see "Compatibility" in CONTRIBUTING.md.
it.each(selectRepetitions(VERSIONS))(
  'runs that wait under workflows-%s.js.gz complete under the current ones',
  async (release) => {
    await mandate.rest();
    await mandate.work(undefined, await unpackBundle(release));
    const runs: TemplateRun[] = [];
    for (const name of TEMPLATES) runs.push(await startTemplate(name, { mandate, receiver }));
    // This one has reached its gate.
    const further = await startTemplate('repository-change', { mandate, receiver });
    await further.approveNext();
    await Promise.all([...runs, further].map((run) => run.waitsForPeople()));

    await mandate.rest();
    await mandate.work(undefined, inject('workflowBundle'));
    const reports = await Promise.all([...runs, further].map((run) => run.finish()));

    expect(reports).toHaveLength(TEMPLATES.length + 1);
    expect(await mandate.verifyLedger()).toMatchObject({ ok: true });
  },
);

it('a signal that a run of 0.3.0 has ignored stays without effect, and the next one counts', async () => {
  await mandate.rest();
  await mandate.work(undefined, await unpackBundle('0.3.0'));
  const runs = await Promise.all([1, 2].map(() => PlainRun.start(mandate.client, aRunRequest([aGate()]))));
  for (const run of runs) {
    await run.waitForDetails('needs 1 more');
    const [request] = await mandate.store.requests.listStates({ run: run.id, limit: 1 });
    const ownWorkflow = new PlainRun(mandate.client.workflow.getHandle(request?.workflowId ?? ''));
    await run.signal('approve', { by: 'ana' });
    await ownWorkflow.signal('APPROVE', { by: 'ana' });
    // A query is answered after the signals before it.
    await Promise.all([run, ownWorkflow].map((each) => each.waitForDetails('needs 1 more')));
  }

  await mandate.rest();
  await mandate.work(undefined, inject('workflowBundle'));
  const [rejected, approved] = runs;
  expect(await rejected?.listOpen()).toHaveLength(1);
  await rejected?.signal('reject', { by: 'ana' });
  await approved?.signal('approve', { by: 'ana', reason: 'now' });

  const decisions = await Promise.all(runs.map(async (run) => (await run.result()).approvals[0]?.decisions));
  expect(decisions).toMatchObject([[{ verdict: 'reject' }], [{ verdict: 'approve', reason: 'now' }]]);
  // The query of an ended run replays its history, which has an ignored and a counted signal.
  expect(await Promise.all(runs.map((run) => run.listOpen()))).toEqual([[], []]);
});

it('a run completes although 0.4.0 has dropped parts of its signals', async () => {
  await mandate.rest();
  const released = await unpackBundle('0.4.0');
  // These share one activity call only without their payloads and second arguments.
  const notes = 'x'.repeat(100_000);
  const run = await PlainRun.start(mandate.client, aRunRequest([aGate()]));
  for (let sent = 0; sent < 3; sent++) await run.signal('deny', { notes });
  for (let sent = 0; sent < 3; sent++) await run.signal('approve', 'mal', notes);
  await mandate.work(undefined, released);
  await run.waitForRequest();
  await run.waitForDetails('approve from mal');

  await mandate.rest();
  await mandate.work(undefined, inject('workflowBundle'));
  await run.signal('approve', 'ana', 'now');

  expect(await run.result()).toMatchObject({ approvals: [{ decisions: [{ by: 'ana', reason: 'now' }] }] });
  expect(await run.listOpen()).toEqual([]);
});

it('a task that waits for its review under 0.3.0 gets another round, and is pushed', async () => {
  await mandate.rest();
  await mandate.work(undefined, await unpackBundle('0.3.0'));
  const task = await startScriptedTask(mandate, ['echo 2 > cart.js; say Round', 'echo 3 > cart.js; say Round']);
  const { requestId } = await task.nextRequest();

  await mandate.rest();
  await mandate.work(undefined, inject('workflowBundle'));
  await castVote(createMandate(mandate.client), requestId, {
    by: 'ana',
    verdict: 'reject',
    reason: 'Request changes: 3',
  });
  await task.decideNext();

  expect((await task.result()).status).toBe('completed');
  expect(task.pushed('cart.js')).toBe('3');
});

it('actions that wait under 0.6.0 follow the rules and the key that their kind gets after the upgrade', async () => {
  const { kind, paid } = createPayablesBank();
  onTestFinished(() => replaceConfiguredKinds([]));
  await mandate.rest();
  configurePayables(mandate, { ...kind, key: undefined, context: undefined }, { isListed: false });
  await mandate.work(undefined, await unpackBundle('0.6.0'));
  const invoices = [
    { invoice: 'R-1', vendor: 'acme', amount: 900 },
    { invoice: 'R-1', vendor: 'acme', amount: 901 },
    { invoice: 'R-2', vendor: 'shady', amount: 90 },
    { invoice: 'R-3', vendor: 'acme', amount: 20_000 },
  ];
  const approval = { approvers: [{ id: 'lea' }] };
  const handles = await Promise.all(
    invoices.map((each) => startDispatch(mandate.client, anInvoice(each, { approval }))),
  );
  await Promise.all(handles.map(requestOf));

  await mandate.rest();
  configurePayables(mandate, kind);
  await mandate.work(undefined, inject('workflowBundle'));
  const ends: string[] = [];
  for (const handle of handles) {
    await handle.signal('approve', 'lea');
    const { errorCause, status } = await handle.result();
    ends.push(errorCause?.code ?? status);
  }

  expect(ends).toEqual(['completed', 'key_used', 'denied', 'approval_missing']);
  expect(paid).toEqual([900]);
});

it('an exact plan that waits under 0.7.0 runs its ticked steps once', async () => {
  await mandate.rest();
  const world = new Offboarding();
  await world.open({ roles: [] });
  onTestFinished(() => world.close());
  await world.startWorker();
  await world.mandate.work(undefined, await unpackBundle('0.7.0'));
  const { run } = await world.plan([revoke('Slack'), revoke('Payroll'), payExpenses('E-1', 40)]);

  await world.mandate.rest();
  await world.mandate.work(undefined, inject('workflowBundle'));
  await run.decide('approve', { edits: { skip: [2] } });
  (await run.next()).finish();

  expect(await run.result()).toMatchObject({ status: 'completed' });
  expect(await run.effects()).toEqual(["Revoke Jonas's access to Slack", 'Pay expense claim E-1']);
  expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
});

it('a second plan that waits under 0.8.0 runs its ticked steps once, and the report keeps the first', async () => {
  await mandate.rest();
  const world = new Offboarding();
  await world.open({ roles: [] });
  onTestFinished(() => world.close());
  await world.startWorker();
  await world.mandate.work(undefined, await unpackBundle('0.8.0'));
  const { run, planId } = await world.plan([revoke('Slack'), revoke('Broken'), revoke('Jira')], REPLAN);
  await run.decide('approve');
  (await (await run.next()).step(revoke('Jira'), revoke('Payroll'), payExpenses('E-1', 40))).finish();
  await run.request(planId);

  await world.mandate.rest();
  await world.mandate.work(undefined, inject('workflowBundle'));
  await run.decide('approve', { edits: { skip: [2] } });
  (await run.next()).finish();

  expect(await run.result()).toMatchObject({ status: 'failed', warnings: [{ code: 'action_failed' }] });
  expect(await run.effects()).toEqual([
    "Revoke Jonas's access to Slack",
    "Revoke Jonas's access to Jira",
    'Pay expense claim E-1',
  ]);
  expect((await world.client.result(run.id)).plans).toMatchObject([{ number: 1, stop: { step: 2 } }, { number: 2 }]);
  expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
});
