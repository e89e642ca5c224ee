import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { EventAnswer, TurnPacket } from '../../../src/contract/agent/workflow-protocol.ts';
import { castVote } from '../../support/cast-vote.ts';
import { aRunRequest } from '../../support/pipelines.ts';
import { postStatus, repeat, scale, tool, type Prompt } from './model.ts';
import { ANA, World, type Run } from './world.ts';

const world = new World();
beforeAll(async () => {
  await world.open();
  await world.startWorker();
});
afterAll(() => world.close());

const SECRET = `ghp_${'aB3dE6'.repeat(6)}`;
const PLANNED = { stage: { plan: { agent: true, approval: ANA } } } as const;

const readDecision = ({ results }: Prompt, index = 0) => EventAnswer.parse(results[index]);
const readRequest = async (run: Run, except?: string) => world.client.request(await run.request(except));
const sendBack = (run: Run, text: string) => run.decide('reject', { reason: `Request changes: ${text}` });
const addServers = (add: number) => tool('scale', { target: { service: 'checkout' }, payload: { add, why: 'slow' } });

describe.concurrent("an approver's comment", () => {
  it('on a plan reaches the agent without its secrets, and vouches for its IDs', async () => {
    const run = await world.start(PLANNED);
    (await run.next()).finish('Scale everything.');
    await run.decide('approve', { reason: `OK, but only web-417. Use ${SECRET}` });
    const working = await run.next();

    expect(TurnPacket.parse(working.turn).comments).toMatchObject([{ about: 'plan', by: 'ana', verdict: 'approve' }]);
    expect(working.turn.prompt).toContain('ana approved your plan, and wrote: "OK, but only web-417.');
    expect(JSON.stringify(working.turn)).not.toContain(SECRET);
    expect(readDecision(await working.step(scale('web-417'))).outcome).toBe('completed');
  });

  it('on an action is in its decision, and in the next turn together with the answer to a finding', async () => {
    const run = await world.start({ approval: ANA, agent: { budget: { overseer: ANA } } });
    (await run.next()).call(scale());
    await run.decide('approve', { reason: 'No more after this one.' });
    const told = await run.next();
    told.call(tool('finding', { title: 'Which region?' }));
    await run.decide('approve', { reason: 'Frankfurt' });
    const { turn } = await run.nextInTurn(2);

    expect(readDecision(told)).toMatchObject({
      comments: [{ by: 'ana', verdict: 'approve', text: 'No more after this one.' }],
      message: expect.stringContaining('No more after this one.'),
    });
    expect(turn.comments).toMatchObject([{ about: 'finding', title: 'Which region?', text: 'Frankfurt' }]);
    expect(turn.prompt).toMatch(/No more after this one.*Which region.*Frankfurt/s);
  });

  it('stays private if the request was opened before comments were shared', async () => {
    const run = await world.start({ approval: ANA });
    (await run.next()).call(scale());
    const id = await run.request();
    await world.mandate.store.requests.updateRequest({ id, call: 'downgrade', nowMs: Date.now() }, (current) => {
      const { sharesComments: _, ...question } = current!.state.question!;
      return { state: { ...current!.state, question }, createCallerAnswer: () => null };
    });
    await run.decide('approve', { reason: 'between us' });
    const decision = readDecision(await run.next());

    expect(decision.outcome).toBe('completed');
    expect(JSON.stringify(decision)).not.toContain('between us');
  });

  it("loses its secrets in a round's feedback, and in the list of earlier actions", async () => {
    const run = await world.start({ approval: ANA, agent: { budget: { maxRounds: 2 } } });
    (await run.next()).call(scale());
    await sendBack(run, `log in with ${SECRET}`);
    const { turn } = await run.nextInTurn(2);

    expect(turn).toMatchObject({ turn: { round: 2 }, feedback: { message: expect.stringContaining('log in with') } });
    expect(JSON.stringify(turn)).not.toContain(SECRET);
  });
});

describe.concurrent('a plan that is sent back', () => {
  it('returns to the agent with all guidance so far, until a version is approved', async () => {
    const run = await world.start(PLANNED);
    (await run.next()).finish('Restart everything.');
    expect(await readRequest(run)).toMatchObject({ mayRequestChanges: true });
    await sendBack(run, 'No restarts.');
    (await run.next()).finish('Add ten servers.');
    await sendBack(run, 'Two are enough.');
    const third = await run.next();
    third.finish('Add two servers.');
    await run.decide('approve');
    const working = await run.next();
    working.finish();

    expect(third).toMatchObject({
      tools: ['give_up'],
      turn: { phase: 'PLAN', feedback: { message: 'Two are enough.', plan: { text: 'Add ten servers.' } } },
    });
    expect(third.turn.prompt).toMatch(/No restarts.*Add ten servers.*Two are enough/s);
    expect(working.turn).toMatchObject({ phase: 'EXECUTE', plan: { text: 'Add two servers.' } });
    expect(working.turn.feedback).toBeUndefined();
    expect(await run.result()).toMatchObject({ status: 'completed' });
  });

  it('returns again if it is unchanged, without asking anyone, and the tenth is the last', async () => {
    const run = await world.start(PLANNED);
    (await run.next()).finish('Restart everything.');
    await sendBack(run, 'No restarts.');
    for (let plan = 2; plan < 10; plan += 1) (await run.next()).finish('Restart everything.');
    const last = await run.next();
    last.finish('Reboot everything.');
    expect((await readRequest(run)).mayRequestChanges).toBeUndefined();
    await sendBack(run, 'No reboots either.');

    expect(last.turn.comments).toHaveLength(1);
    expect(await run.result()).toMatchObject({ status: 'failed', error: expect.stringContaining('may make 10 plans') });
  });

  it('is final if another approver rejects it outright', async () => {
    const approval = { approvers: [{ id: 'ana' }, { id: 'ben' }], rule: { veto: false } };
    const run = await world.start({ stage: { plan: { agent: true, approval } } });
    (await run.next()).finish('Restart everything.');
    await sendBack(run, 'No restarts.');
    await run.decide('reject', { by: 'ben', reason: 'Leave it alone.' });

    expect(await run.result()).toMatchObject({ status: 'failed' });
    expect(world.model.list(run.id)).toHaveLength(1);
  });
});

describe.concurrent('an action that is sent back', () => {
  it('is corrected in the same conversation, while its sibling keeps waiting', async () => {
    const run = await world.start({ approval: ANA });
    (await run.next()).reply({ unawaited: [postStatus()] });
    const sibling = await run.request();
    (await run.next()).call(addServers(9));
    const { requestId, mayRequestChanges } = await readRequest(run, sibling);
    await castVote(world.client, requestId, { by: 'ana', verdict: 'reject', reason: 'Request changes: Add two.' });
    const told = await run.next();
    const unchanged = await told.step(addServers(9));
    unchanged.call(addServers(2));
    await castVote(world.client, await run.request(sibling), { by: 'ana', verdict: 'approve' });
    const done = await run.nextInTurn(1);

    expect(mayRequestChanges).toBe(true);
    expect(readDecision(told)).toMatchObject({ outcome: 'rejected', requestedChanges: 'Add two.' });
    expect(readDecision(unchanged)).toMatchObject({ outcome: 'rejected', requestedChanges: 'Add two.' });
    expect(readDecision(done).outcome).toBe('completed');
    expect(await run.request()).toBe(sibling);
  });

  it('is rejected for good if a copy has run', async () => {
    const run = await world.start({ approval: ANA });
    (await run.next()).call(addServers(9));
    await run.decide('approve');
    (await run.next()).call(addServers(9));
    expect(await readRequest(run)).toMatchObject({ mayRequestChanges: false });
    await sendBack(run, 'Add two.');
    const { requestedChanges, message } = readDecision(await run.next());

    expect(requestedChanges).toBeUndefined();
    expect(message).toMatch(/do not try to do the same in another way.*already ran/);
  });
});

describe.concurrent('an identical action', () => {
  it('runs again without approval, and the model is told', async () => {
    const run = await world.start();
    const call = scale();
    const first = await (await run.next()).step(call, scale());
    const second = await first.step(repeat(call));

    expect(readDecision(first).duplicateOf).toBeUndefined();
    expect(readDecision(second)).toMatchObject({
      outcome: 'completed',
      duplicateOf: [expect.any(String)],
      message: expect.stringContaining('has now run 2 times'),
    });
  });

  it('warns its approvers while the first one is open', async () => {
    const run = await world.start({ approval: ANA });
    (await run.next()).reply({ unawaited: [addServers(2)] });
    const first = await readRequest(run);
    (await run.next()).call(addServers(2));

    expect(first.warningCode).toBeUndefined();
    expect(await readRequest(run, first.requestId)).toMatchObject({
      warningCode: 'similar_action',
      context: { concern: expect.stringContaining(`may still run (action ${first.requestId})`) },
    });
  });

  it('warns its approvers if an edited action of an earlier stage did the same', async () => {
    const agent = { id: 'oncall', workflow: 'oncall', objective: 'Checkout is slow.' };
    const actions = [{ kind: 'scale', approval: { ...ANA, editable: ['add'] } }];
    const stages = ['work', 'more'].map((name) => ({ kind: 'agent' as const, name, agent, actions }));
    const run = await world.start({ request: aRunRequest(stages) });
    (await run.next()).call(addServers(9));
    await run.decide('approve', { edits: { add: 2 } });
    const edited = await run.next();
    edited.finish();
    (await run.next()).call(addServers(2));

    expect(readDecision(edited).message).toContain('{"add":2}. The changed version is what ran.');
    expect((await readRequest(run)).context['concern']).toContain('already ran');
  });
});
