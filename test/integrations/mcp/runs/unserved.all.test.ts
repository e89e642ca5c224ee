import { rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createActionRules } from '../../../../src/rules/action-rules.ts';
import { tool } from '../../../workflows/workflow-agent/model.ts';
import { ANA, type Setup } from '../../../workflows/workflow-agent/world.ts';
import { read, ReadWorld, RULES } from './read-world.ts';

type Call = ReturnType<typeof tool>;

const EXACT = { plan: { agent: true, exact: true, approval: ANA } } as const;
const REPLAN = { plan: { ...EXACT.plan, replan: true } } as const;
const EXPIRED = read({ error: 'The token has expired' });
const PAY = tool('bank__pay', { amount: 1 });

const world = new ReadWorld();
beforeAll(() => world.openBank({ roles: ['worker', 'executor', 'agents'] }));
afterAll(() => world.close());

/** The agent makes these calls one by one, and ends its turn. */
async function startJob(calls: readonly Call[], stage: Setup['stage'] = REPLAN) {
  const run = await world.startReading({ stage: { reads: ['bank', 'shaky', 'gone'], ...stage } });
  let prompt = await run.next();
  for (const call of calls) prompt = await prompt.step(call);
  prompt.finish();
  return run;
}

function failedWith(cause: string) {
  return { status: 'failed', error: expect.stringContaining(cause) };
}

describe.concurrent('a stage that has done nothing', () => {
  it.each([
    ['would need no decision', REPLAN],
    ['would ask about an empty plan', EXACT],
    ['has no plan', {}],
  ])('fails after an expired token if it %s', async (_, stage) => {
    const run = await startJob([EXPIRED], stage);

    expect(await run.result()).toMatchObject(
      failedWith("couldn't read from bank: bank/balance reported a failed login"),
    );
    expect(await run.entries('approval.requested')).toEqual([]);
  });

  it.each([
    ["can't start", 'gone', read({}, 'gone/balance')],
    ['dies', 'shaky', read({ fault: 'die' }, 'shaky/balance')],
  ])('fails if a server %s, even if another one works', async (_, server, call) => {
    const run = await startJob([call, read({})]);

    expect(await run.result()).toMatchObject(failedWith(`read from ${server}:`));
  });

  it("names the cause that the model wasn't told, if the agent gives up", async () => {
    const run = await world.startReading({ stage: REPLAN });
    const told = await (await run.next()).step(read({}, 'bank/changed'));
    told.call(tool('finding', { title: 'The bank is out of order', category: 'unfinished' }));

    expect(JSON.stringify(told.results)).not.toContain('mandate mcp pin');
    expect(await run.result()).toMatchObject(failedWith('mandate mcp pin'));
  });

  it('fails if the server only worked before', async () => {
    const run = await startJob([read({}), EXPIRED]);

    expect(await run.result()).toMatchObject({ status: 'failed' });
  });

  it('completes with a warning if the server has worked since', async () => {
    const run = await startJob([EXPIRED, read({})]);

    expect(await run.result()).toMatchObject({ status: 'completed', warnings: [{ code: 'read_failed' }] });
  });

  it('completes without one after "not found", a denial and invalid arguments', async () => {
    const run = await startJob([read({ fault: 'not found' }), read({ to: 'ceo' }), read({ iban: 'x' })]);

    const { status, warnings = [] } = await run.result();
    expect(status).toBe('completed');
    expect(warnings).toEqual([]);
  });
});

describe.concurrent('a failed read is a warning', () => {
  const WARNED = { status: 'completed', warnings: [{ code: 'read_failed', text: expect.stringContaining('bank') }] };

  it('after an approved plan, even if its only step was unticked', async () => {
    const run = await startJob([EXPIRED, PAY]);
    await run.decide('approve', { edits: { skip: [1] } });
    (await run.nextInTurn(2)).finish();

    expect(await run.result()).toMatchObject(WARNED);
  });

  it('after an action has run', async () => {
    const run = await world.startReading({ stage: { actions: [{ kind: 'bank/pay', approval: ANA }] } });
    (await (await run.next()).step(EXPIRED)).call(PAY);
    await run.decide('approve');
    (await run.next()).finish();

    expect(await run.result()).toMatchObject(WARNED);
  });
});

describe('while the rules are unusable', () => {
  const INVALID = 'version: 2\ndeny: 7\n';

  async function setRules(text: string | undefined): Promise<void> {
    const file = path.join(world.folder, 'mandate.rules.yaml');
    await (text === undefined ? rm(file) : writeFile(file, text));
    // An executor without the file uses its stored version, until a worker has noticed.
    await createActionRules(world.mandate.store, { kinds: ['bank/pay'], file }, undefined).announce();
  }

  async function startWithRules(text: string | undefined, stage: NonNullable<Setup['stage']>) {
    const run = await world.startReading({ stage });
    const prompt = await run.next();
    onTestFinished(() => setRules(RULES));
    await setRules(text);
    return { run, prompt };
  }

  it.each([
    ['a read', INVALID, REPLAN, read({})],
    ['a step', undefined, REPLAN, PAY],
    ['a single action', INVALID, {}, PAY],
  ])('a stage fails after %s', async (_, rules, stage, call) => {
    const { run, prompt } = await startWithRules(rules, stage);
    (await prompt.step(call)).finish();

    expect(await run.result()).toMatchObject(failedWith("The rules couldn't be applied: The rules file is"));
  });

  it('a stage completes with a warning if they are repaired in time', async () => {
    const { run, prompt } = await startWithRules(INVALID, REPLAN);
    const refused = await prompt.step(read({}));
    await setRules(RULES);
    (await refused.step(read({ to: 'ceo' }))).finish();

    expect(await run.result()).toMatchObject({ status: 'completed', warnings: [{ code: 'rules_unusable' }] });
  });

  it("a command agent's stage fails too", async () => {
    const proposal = { type: 'proposal', id: 'pay', action: { kind: 'bank/pay', target: {}, payload: {} } };
    const program = `
      const events = [${JSON.stringify(proposal)}, { type: 'done' }];
      require('node:readline').createInterface({ input: process.stdin }).on('line', () => {
        process.stdout.write(JSON.stringify(events.shift()) + '\\n', () => events.length || process.exit());
      });`;
    const agent = { id: 'script', objective: 'Pay.', command: [process.execPath, '-e', program] };
    onTestFinished(() => setRules(RULES));
    await setRules(INVALID);

    const run = await world.start({ stage: { agent, actions: [{ kind: 'bank/pay', approval: 'rules' }] } });

    expect(await run.result()).toMatchObject(failedWith('The rules file is invalid'));
  });
});
