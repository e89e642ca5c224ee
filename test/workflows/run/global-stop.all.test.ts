import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createMandate, type Mandate as Client } from '../../../src/client.ts';
import { runWorkflowId, TASK_QUEUES } from '../../../src/contract/ids.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { PageWorld } from '../../support/page-world.ts';
import { aGate, anAgentStage, aRunRequest, DONE } from '../../support/pipelines.ts';
import { stateOf } from '../../support/processes.ts';
import { until } from '../../support/until.ts';

let mandate: Mandate;
let client: Client;
beforeAll(async () => {
  mandate = await startMandate();
  client = createMandate(mandate.client);
});
afterAll(async () => mandate.stop());

it('stops everything at once, and resumes it step by step', async () => {
  const gated = await client.start(aRunRequest([aGate(), anAgentStage([DONE])]));
  const working = await client.start(aRunRequest([anAgentStage(['wait'])]));
  const file = path.join(mandate.folder, 'workspaces', working.runId, 'work', 'pids');
  const text = await until('its program', () => (existsSync(file) && readFileSync(file, 'utf8')) || undefined);
  const pids = text.split(' ').map(Number);
  const [request] = await until('a request', async () => {
    const found = await client.inbox({ run: gated.runId });
    return found.length > 0 && found;
  });
  const approve = { by: 'ana', verdict: 'approve' as const };
  const order = (its: 'stop' | 'start') => client.orderAll({ order: its, by: 'olga', reason: 'a drill' });

  const stopped = await order('stop');
  await until('all to be halted', async () => {
    const { runs } = await client.standstill();
    return runs.every(({ working: its, begun }) => its.length + begun.length === 0);
  });
  const halted = pids.map(stateOf);
  const frozen = await client.decide(request?.requestId ?? '', approve);
  await expect(client.start(aRunRequest([anAgentStage()]))).rejects.toMatchObject({
    type: 'Frozen',
    message: expect.stringMatching(/because olga stopped everything: a drill/),
  });
  const runs = await client.runs();
  // Like a schedule, which does not check first.
  const refused = { runId: 'nightly-2027-01-01T00:00:00Z' };
  await mandate.client.workflow.start('governedRun', {
    taskQueue: TASK_QUEUES.worker,
    workflowId: runWorkflowId(refused.runId),
    args: [aRunRequest([anAgentStage()])],
  });

  expect(stopped.outcome).toBe('accepted');
  expect(runs.map(({ runId }) => runId).sort()).toEqual([gated.runId, working.runId].sort());
  expect(halted).toEqual(['T', 'T']);
  expect(frozen).toMatchObject({ outcome: 'Frozen', status: 'pending' });
  const why =
    /was refused at .* because olga stopped everything: a drill\. Start the run under a new id after an operator has run: mandate start-again$/;
  await expect(client.result(refused.runId)).rejects.toThrow(why);
  expect(await mandate.recorded(refused.runId)).toContain('run.refused');
  expect(await mandate.store.notifications.listAbout(refused.runId)).toMatchObject([
    { class: 'run_failed', message: expect.stringMatching(why) },
  ]);

  await order('start');
  const decided = await client.decide(request?.requestId ?? '', approve);
  await order('start');
  const before = await until('the gate to end', async () => {
    const { stages } = await client.show(gated.runId);
    return stages[0]?.status === 'completed' && stages;
  });
  await order('start');

  expect(decided.outcome).toBe('accepted');
  // Its agent does not start while runs are stopped.
  expect(before[1]?.status).toBe('pending');
  expect((await client.result(gated.runId)).status).toBe('completed');
  await until('its program to continue', () => !pids.map(stateOf).includes('T'));
  await client.operate(working.runId, { order: 'revoke', by: 'olga' });
  expect((await client.result(working.runId)).status).toBe('revoked');
  expect((await order('start')).outcome).toBe('unchanged');
});

it.each(['run', 'agent'] as const)('halts the programs of a paused %s until it is resumed', async (scope) => {
  const { runId } = await client.start(aRunRequest([anAgentStage(['wait'])]));
  const file = path.join(mandate.folder, 'workspaces', runId, 'work', 'pids');
  const text = await until('its program', () => (existsSync(file) && readFileSync(file, 'utf8')) || undefined);
  const pids = text.split(' ').map(Number);
  const { pauses } = mandate.store;
  const target = { scope: 'agent', agent: 'worker-1' } as const;
  const order = { by: 'olga', reason: 'a drill', time: new Date().toISOString() };

  if (scope === 'run') await client.operate(runId, { order: 'pause', by: 'olga' });
  else await pauses.pause(target, order);
  await until('it to be halted', () => pids.every((pid) => stateOf(pid) === 'T'));
  const listed = await until('the list to say so', async () => {
    const [pause] = await pauses.list();
    return pause?.goesOn.length === 0 && pause;
  });
  if (scope === 'run') await client.operate(runId, { order: 'resume', by: 'olga' });
  else await pauses.resume(target, order);
  await until('it to continue', () => !pids.map(stateOf).includes('T'));
  const revoked = await client.operate(runId, { order: 'revoke', by: 'olga' });

  expect(listed).toMatchObject({ scope, by: 'olga' });
  // It is not a pause that an operator could resume.
  expect(revoked).toMatchObject({ outcome: 'accepted', status: 'revoked' });
  expect((await client.result(runId)).status).toBe('revoked');
});

it('takes one step when the button to start again is pressed twice', async () => {
  const { globalStops } = mandate.store;
  const world = new PageWorld(mandate.store, { mandate: client });
  await world.people('olga');
  const cookie = await world.signIn('olga');
  const order = { by: 'olga', reason: 'a drill' };
  await client.orderAll({ ...order, order: 'stop' });
  const [, form = ''] = /name="form" value="([^"]*)"/.exec(await (await world.get('/stop', cookie)).text()) ?? [];
  const press = () => world.send('/stop', { form, order: 'start', step: 'decisions' }, cookie);

  const answers = await Promise.all([press(), press()]);

  expect(answers.map(({ status }) => status).sort((one, other) => one - other)).toEqual([303, 409]);
  expect((await globalStops.getGlobalStop())?.still).toEqual(['effects', 'runs']);
});
