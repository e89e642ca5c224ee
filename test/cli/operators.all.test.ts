import { afterAll, beforeAll, expect, it } from 'vitest';
import { createMandate } from '../../src/client.ts';
import { castVote } from '../support/cast-vote.ts';
import { aDispatch } from '../support/dispatches.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { aGate, anAgentStage, aProposal, aRunRequest, DONE } from '../support/pipelines.ts';
import { startReceiver, type Receiver } from '../support/receiver.ts';
import { until } from '../support/until.ts';
import { openCli, type Cli } from './support/mandate-cli.ts';

let receiver: Receiver;
let mandate: Mandate;
let cli: Cli;
beforeAll(async () => {
  receiver = await startReceiver();
  mandate = await startMandate({ env: receiver.env });
  cli = await openCli({
    MANDATE_DATA: mandate.folder,
    TEMPORAL_ADDRESS: mandate.address,
    TEMPORAL_NAMESPACE: mandate.namespace,
  });
});
afterAll(async () => {
  await cli.remove();
  await mandate.stop();
  await receiver.close();
});

const executor = <T>(...args: string[]): Promise<T> => cli.json<T>(['executor', ...args]);
const STOPPED = { by: 'ada', reason: 'the receiver is on fire', since: expect.any(String) };

it('pauses all executors after their running actions, and resumes them', async () => {
  const client = createMandate(mandate.client);
  const begun = aDispatch(`${receiver.url}/hold`, { approval: 'none', timeoutSeconds: 100 });
  const first = await client.dispatch(begun);
  await until('the delivery', () => receiver.count(begun.draftId) === 1);

  const impatient = await cli.run([
    'executor',
    'stop',
    '--as',
    'ada',
    '--reason',
    STOPPED.reason,
    '--wait',
    '0',
    '--json',
  ]);
  const later = aDispatch(`${receiver.url}/ok`, { approval: 'none' });
  const second = await client.dispatch(later);
  await until('it to wait', async () => (await client.draft(later.draftId)).deferred?.result === 'frozen');
  receiver.release();
  const again = await executor('stop', '--as', 'ben');
  const status = await cli.run(['executor', 'status', '--json']);
  const text = await cli.run(['executor', 'status']);
  const started = await executor('start', '--as', 'ben');
  const twice = await executor('start', '--as', 'ben');

  expect(impatient.exitCode).toBe(3);
  expect(JSON.parse(impatient.stdout)).toEqual({
    outcome: 'stopped',
    ...STOPPED,
    begun: [{ draftId: begun.draftId, kind: 'webhook', run: begun.run, since: expect.any(String) }],
  });
  expect(again).toEqual({ outcome: 'unchanged', ...STOPPED, begun: [] });
  expect(status.exitCode).toBe(3);
  expect(JSON.parse(status.stdout)).toMatchObject({ alive: [{}], pause: STOPPED });
  expect(text.stdout).toMatch(
    /Paused by ada since .*: the receiver is on fire; resume with: mandate resume --executors/,
  );
  expect(started).toEqual({ outcome: 'started', ...STOPPED });
  expect(twice).toEqual({ outcome: 'unchanged' });
  expect(await first.result()).toMatchObject({ status: 'completed' });
  expect(await second.result()).toMatchObject({ status: 'completed' });
  const entries = await mandate.store.ledger.listEntries({ run: 'executor' });
  expect(entries.map(({ type, body }) => [type, body['by']])).toEqual([
    ['executor.stopped', 'ada'],
    ['executor.started', 'ben'],
  ]);
});

it('names the command that resumes effects while everything is stopped', async () => {
  const client = createMandate(mandate.client);
  await cli.json(['executor', 'stop', '--as', 'ada']);
  await cli.json(['stop-all', '--as', 'olga', '--reason', 'a drill']);
  const request = aDispatch(`${receiver.url}/ok`, { approval: 'none' });
  await client.dispatch(request);
  const deferred = await until('it to wait', async () => (await client.draft(request.draftId)).deferred);
  const started = await cli.run(['executor', 'start']);
  const status = await cli.run(['executor', 'status']);
  const doctor = await cli.run(['doctor']);
  const lists = await Promise.all([['runs'], ['inbox', '--json']].map((args) => cli.run(args)));
  const left = await cli.run(['run', cli.file('gate.yaml'), '--detach', '--run-id', 'late']);
  await cli.json(['executor', 'stop', '--as', 'ada']);
  const steps = [];
  for (let step = 0; step < 3; step += 1) steps.push(await cli.run(['start-again', '--as', 'olga']));
  const last = await cli.run(['executor', 'start']);

  expect(deferred.reason).toMatch(/^olga stopped everything at .*: a drill\. .*mandate start-again$/);
  expect(status.exitCode).toBe(3);
  expect(started.stdout).toMatch(/^Resumed the executors; paused by ada/);
  for (const text of [status.stdout, doctor.stdout]) {
    expect(text).toMatch(/(stopped|paused).* by olga.*: a drill(;|\n +fix:) resume with: mandate start-again/i);
  }
  for (const { exitCode, stderr } of [started, ...lists]) {
    expect(exitCode).toBe(0);
    expect(stderr).toMatch(/^Everything is stopped, by olga since .*: a drill\. .*: mandate start-again$/);
  }
  expect((await cli.run(['runs'])).stderr).toBe('');
  expect(left).toMatchObject({
    exitCode: 1,
    stdout: '',
    stderr: expect.stringMatching(/Run late was refused at .* because olga stopped everything: a drill/),
  });
  expect(steps.map(({ exitCode }) => exitCode)).toEqual([0, 0, 0]);
  expect(steps[1]?.stdout).toMatch(
    /^Agents are stopped\. .*mandate stop-all.* ada stopped the executors\. .*: mandate resume --executors$/,
  );
  expect(last).toMatchObject({ stdout: expect.stringMatching(/^Resumed the executors/), stderr: '' });
});

it('says what a global stop still holds, and holds everything again before its last step', async () => {
  await cli.json(['stop-all', '--as', 'olga']);
  for (let step = 0; step < 2; step += 1) await cli.json(['start-again', '--as', 'olga']);
  const partly = await Promise.all([['status'], ['paused'], ['runs']].map((args) => cli.run(args)));
  const again = await cli.json(['stop-all', '--as', 'ada']);
  for (let step = 0; step < 3; step += 1) await cli.json(['start-again', '--as', 'olga']);

  for (const { stdout, stderr } of partly)
    expect(`${stdout}${stderr}`.replaceAll(/\s+/g, ' ')).toMatch(/Agents are stopped.* are executed.*mandate stop-all/);
  expect(again).toMatchObject({ standstill: { still: ['decisions', 'effects', 'runs'] } });
});

it('is unhealthy without an executor only while an action needs one', async () => {
  await until("earlier tests' actions", async () => !(await mandate.store.health.readFacts(Date.now())).needsExecutor);
  await mandate.rest(['executor']);
  const idle = await cli.run(['status', '--json']);
  const action = await createMandate(mandate.client).dispatch(aDispatch(`${receiver.url}/ok`, { approval: 'none' }));
  await until('its approval', async () => (await mandate.store.readStatus(Date.now())).waiting.executor.count);
  const needed = await cli.run(['status', '--json']);
  await mandate.work(['executor']);
  await action.result();

  expect([idle.exitCode, needed.exitCode]).toEqual([0, 1]);
  expect(JSON.parse(needed.stdout)).toMatchObject({ outages: [{ check: 'role executor' }] });
});

it('lists a running agent after a resume only in JSON', async () => {
  const client = createMandate(mandate.client);
  const stage = anAgentStage([aProposal(), 'answer', DONE], {
    actions: [{ kind: 'ledger_done', approval: { approvers: [{ id: 'ana' }] } }],
  });
  const { runId } = await client.start(aRunRequest([stage], { items: ['one'] }));
  await until('the request', async () => (await client.inbox({ run: runId }))[0]);

  await client.operate(runId, { order: 'pause', by: 'ada' });
  const text = await cli.run(['resume', runId, '--as', 'ada']);
  await client.operate(runId, { order: 'pause', by: 'ada' });
  const json = await cli.json(['resume', runId, '--as', 'ada']);
  await client.operate(runId, { order: 'revoke', by: 'ada' });
  await client.result(runId);

  expect(text).toMatchObject({ exitCode: 0, stdout: expect.not.stringContaining('worker-1') });
  expect(json).toMatchObject({ goesOn: [expect.stringContaining('worker-1')] });
});

it('pauses, resumes and cancels a run, and records the operator', async () => {
  const { runId } = await createMandate(mandate.client).start(aRunRequest([aGate()]));

  const paused = await cli.json(['pause', runId, '--as', 'ada', '--reason', 'lunch']);
  const runs = await cli.json(['runs', '--limit', '1']);
  const shown = await cli.run(['show', runId]);
  const resumed = await cli.run(['resume', runId, '--as', 'ben']);
  const cancelled = await cli.json(['cancel', runId, '--as', 'ben']);
  await createMandate(mandate.client).result(runId);
  const late = await cli.run(['revoke', runId]);
  const unknown = await cli.run(['pause', 'nope']);

  expect(paused).toEqual({
    runId,
    outcome: 'accepted',
    status: 'paused',
    message: `The run won't start any stages or actions until you resume it with: mandate resume ${runId}`,
    goesOn: [],
  });
  expect(runs).toMatchObject([{ runId, status: 'paused', pause: { by: 'ada', reason: 'lunch' } }]);
  expect(shown.stdout).toMatch(/^paused +by ada since .*: lunch$/m);
  expect(resumed).toMatchObject({
    exitCode: 0,
    stdout: expect.stringMatching(/^Run .* has resumed\. It was paused by ada at .*\.$/),
  });
  expect(cancelled).toMatchObject({ outcome: 'accepted' });
  expect(late).toMatchObject({
    exitCode: 3,
    stdout: expect.stringMatching(
      new RegExp(`^Run ${runId} ended at .* with status cancelled\\. .*: mandate show ${runId}$`),
    ),
  });
  expect(unknown).toMatchObject({ exitCode: 1, stderr: expect.stringMatching(/Run "nope" not found/) });
  const entries = await mandate.store.ledger.listEntries({ run: runId });
  expect(entries.flatMap(({ type, body }) => (body['by'] === undefined ? [] : [[type, body['by']]]))).toEqual([
    ['run.paused', 'ada'],
    ['run.resumed', 'ben'],
    ['run.cancelled', 'ben'],
  ]);
});

it('lists a run that an overdue request pauses, with the command to show the request', async () => {
  const client = createMandate(mandate.client);
  const { runId } = await client.start(aRunRequest([aGate({ timeoutSeconds: 1, onTimeout: 'suspend' })]));
  const requestId = await until('a request', async () => (await client.show(runId)).waitingForRequests[0]);
  await until('the pause', async () => (await client.show(runId)).status === 'paused');

  const listed = await cli.run(['paused']);
  await castVote(client, requestId, { by: 'ana', verdict: 'approve' });
  await client.result(runId);

  expect(listed.stdout).toMatch(
    new RegExp(`^run ${runId} +mandate .* request ${requestId} is overdue.* +mandate inbox ${requestId}$`, 'm'),
  );
  expect(await cli.run(['paused'])).toMatchObject({ stdout: 'Nothing is paused.' });
});

it('promotes, revokes and reinstates an agent', async () => {
  const asked = await cli.json(
    ['agents', 'promote', 'packer', 'T4', '--until', '7d', '--reason', 'the release'].concat(['--approver', 'ana']),
  );
  const request = await cli.run(['inbox', String(asked['requestId'])]);
  await cli.run(['approve', String(asked['requestId']), '--as', 'ana']);
  const promoted = await cli.run(['agents']);
  const revoked = await cli.run(['agents', 'revoke', 'packer', '--as', 'ada', '--reason', 'it went astray']);
  const shown = await cli.run(['agents', 'show', 'packer']);
  const reinstated = await cli.json(['agents', 'reinstate', 'packer', '--as', 'ada', '--reason', 'mended']);
  const wrong = await cli.run(['agents', 'promote', 'packer', 'T5', '--reason', 'more']);

  expect(asked).toMatchObject({ agent: 'packer', tier: 'T4', status: 'pending' });
  expect(request.stdout).toMatch(/Give agent packer the tier T4, until/);
  expect(promoted.stdout).toMatch(/^packer .* idle +T4 .* ana +trusted$/m);
  expect(revoked).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('mandate agents reinstate packer') });
  expect(shown.stdout).toMatch(/revoked by ada at .*: it went astray/);
  expect(reinstated).toMatchObject({ outcome: 'accepted', message: 'Agent packer can work at trust tier T1.' });
  expect(wrong).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('T0, T1, T2, T3, T4') });
});
