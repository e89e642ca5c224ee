import { randomUUID } from 'node:crypto';
import { rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { digestOf } from '../../../../src/contract/canonical.ts';
import { MAX_READS } from '../../../../src/policy/agent/reads.ts';
import { changeTurn } from '../../../../src/policy/agent/workflow-turn.ts';
import { createActionRules } from '../../../../src/rules/action-rules.ts';
import { describeEntry } from '../../../../src/server/record/entry-sentence.tsx';
import { until } from '../../../support/until.ts';
import { tool } from '../../../workflows/workflow-agent/model.ts';
import { ANA } from '../../../workflows/workflow-agent/world.ts';
import { ARGUMENTS, BANK_TOKEN, read, ReadWorld, RULES } from './read-world.ts';

const REPLAN = { plan: { agent: true, exact: true, replan: true, approval: ANA } } as const;
const containing = (text: string) => expect.stringContaining(text);

const world = new ReadWorld();
beforeAll(() => world.openBank());
afterAll(() => world.close());

async function readOnce(input: object, name?: string, reads = ['bank']) {
  const run = await world.startReading({ stage: { reads } });
  const { results } = await (await run.next()).step(read(input, name));
  return { run, result: results[0] as { text: string }, entries: await world.listReads(run) };
}

async function listSentences(run: string): Promise<string[]> {
  const entries = await world.mandate.store.ledger.listEntries({ run, type: 'agent.event' });
  return entries.map((entry) => describeEntry(entry, { runs: new Map(), titles: new Map() }).text);
}

describe.concurrent('a read', () => {
  it('runs if no rule matches, and the ledger records its tool and a digest of its arguments', async () => {
    const { run, result, entries } = await readOnce({ to: 'acme' });

    expect(result).toEqual({ outcome: 'read', text: 'balance acme 0 done' });
    expect(entries).toEqual([
      { stage: 'work', phase: 'EXECUTE', event: 'read', tool: 'bank/balance', digest: digestOf({ to: 'acme' }) },
    ]);
    expect(await listSentences(run.id)).toEqual(['oncall was allowed to read with bank/balance']);
  });

  it.each([
    ['an unlisted tool that says it only reads', 'bank/delete_account', {}, 'unlisted', "can't read with"],
    ["an action's tool", 'bank/pay', {}, 'unlisted', 'bank__pay is an action'],
    ["a server that the stage doesn't list", 'shaky/balance', {}, 'unlisted', "can't read with"],
    ['an undeclared argument', 'bank/balance', { iban: 'x' }, 'invalid', 'iban: unknown field'],
    ['a large integer', 'bank/balance', { amount: 2 ** 53 + 2 }, 'invalid', 'as a string'],
    ['a deny rule', 'bank/balance', { to: 'ceo' }, 'denied', 'that account is private'],
    [
      'a built-in rule',
      'bank/balance',
      { sql: 'DROP TABLE users' },
      expect.stringMatching(/denied|needs/),
      'drop-data',
    ],
    ["a path to Mandate's rules", 'bank/balance', { path: 'mandate.rules.yaml' }, 'denied', "Mandate's settings"],
    ['an ask rule', 'bank/balance', { to: 'cfo' }, 'needs_approval', 'that account is sensitive'],
    ['a rule with a budget', 'bank/metered', { amount: 1 }, 'has_budget', 'has a budget'],
  ])('is refused for %s, without a call', async (_, name, fields, refusal, reason) => {
    const input = { to: randomUUID(), ...fields };

    const { run, result, entries } = await readOnce(input, name);

    expect(result).toEqual({ outcome: 'refused', reason: containing(reason) });
    expect(entries).toMatchObject([{ tool: name, refusal }]);
    expect(await listSentences(run.id)).toEqual([
      expect.stringMatching(new RegExp(`(?:refused|denied).*${name}|${name}.*refused`)),
    ]);
    expect(world.listCalls(input.to)).toEqual([]);
  });

  it('is refused if it is malformed', async () => {
    const run = await world.startReading();

    const { results } = await (await run.next()).step(tool('send', { type: 'read', tool: 7, input: [] }));

    expect(results).toEqual([{ outcome: 'refused', reason: containing('The read is invalid') }]);
  });

  it.each([
    ['a changed pin', 'bank/changed', 'server bank is out of order'],
    ["a server that can't start", 'gone/balance', 'server gone is out of order'],
  ])('fails for %s, without a call', async (_, name, reason) => {
    const to = randomUUID();

    const { result, entries } = await readOnce({ to }, name, ['bank', 'gone']);

    expect(result).toEqual({ outcome: 'failed', reason: containing(reason) });
    expect([entries, world.listCalls(to)]).toMatchObject([[{ refusal: 'unavailable' }], []]);
  });

  it.each([
    ['a marked error', { error: 'No such account' }, 'No such account'],
    ['an error of the protocol', { fault: 'not found' }, 'Account not found'],
    ['a result that `errors` matches', { to: 'unmarked' }, 'balance unmarked 0 done'],
  ])('fails with %s', async (_, input, reason) => {
    expect((await readOnce(input)).result).toEqual({ outcome: 'failed', reason });
  });

  it('fails if its server dies or is too slow, and the next one works', async () => {
    const run = await world.startReading({ stage: { reads: ['shaky'] } });
    const died = await (await run.next()).step(read({ to: 'dies', fault: 'die' }, 'shaky/balance'));
    const slow = await died.step(read({ to: 'slow', fault: 'silence' }, 'shaky/balance'));
    const next = await slow.step(read({ to: 'next' }, 'shaky/balance'));

    expect([...died.results, ...slow.results, ...next.results]).toMatchObject([
      { outcome: 'failed', reason: containing('shaky') },
      { outcome: 'failed', reason: containing('within 2 s') },
      { outcome: 'read' },
    ]);
    expect(world.listCalls('dies').length).toBe(1);
    expect(world.listCalls('slow').length).toBe(1);
  });

  it("has none of the server's credentials", async () => {
    const { result } = await readOnce({ fault: 'leak' });

    expect(result.text).toContain('BANK_TOKEN');
    expect(result.text).not.toContain(BANK_TOKEN);
  });

  it('is cut off after 50,000 characters', async () => {
    const [whole, cut] = await Promise.all([readOnce({ bytes: 50_000 }), readOnce({ bytes: 3_000_000 })]);

    expect(whole.result.text).toHaveLength(50_000);
    expect(cut.result.text).toMatch(/^x{50000}\n\[Cut off after 50000 of 3000000 characters.*\]$/);
  });

  it('is refused without an entry once the turn has made too many', async () => {
    const run = await world.startReading();
    const prompt = await run.next();
    const reads = Array.from({ length: MAX_READS - 1 }, (_, index) => String(index));
    await world.mandate.store.agents.update(run.agentId, (changing) => {
      changing.agent = changeTurn(changing.agent, { reads });
    });

    const last = await prompt.step(read({ to: 'last' }));
    const { results } = await last.step(read({ to: 'surplus' }), read({ to: 'ceo' }));

    const refused = { outcome: 'refused', reason: containing('the limit') };
    expect([...last.results, ...results]).toMatchObject([{ outcome: 'read' }, refused, refused]);
    expect([await world.listReads(run), world.listCalls('surplus')]).toMatchObject([[{}], []]);
  });

  it("is judged and recorded if a sub-agent starts the executor's activity by itself", async () => {
    const run = await world.startReading();
    const direct = (to: string) => tool('readDirectly', { type: 'read', tool: 'bank/balance', input: { to } });
    const first = await (await run.next()).step(direct('turn'));
    first.call(tool('delegate', {}));

    const { results } = await (await run.next()).step(direct('one'), direct('two'), direct('ceo'));

    expect(first.results).toEqual([containing('Only a workflow that Mandate started')]);
    expect(results).toMatchObject([{ outcome: 'read' }, { outcome: 'read' }, { outcome: 'refused' }]);
    expect(await world.listReads(run)).toHaveLength(3);
  });

  it("is refused for a workflow that isn't an agent", async () => {
    const args = [{ type: 'read', tool: 'bank/balance', input: { to: 'stranger' } }];
    const options = { taskQueue: 'mandate', workflowId: randomUUID(), args };

    const sent = world.mandate.client.workflow.execute('mandateEvent', options);

    await expect(sent).rejects.toMatchObject({ cause: { type: 'InvalidInput' } });
    expect(world.listCalls('stranger')).toEqual([]);
  });

  it("that nobody awaits doesn't disturb the end of the turn", async () => {
    const run = await world.startReading({ stage: REPLAN });

    (await run.next()).reply({ unawaited: [read({ to: 'unawaited' })], end: 'return', result: 'Nothing to do.' });

    expect(await run.result()).toMatchObject({ status: 'completed' });
    expect(await run.entries('message.refused')).toEqual([]);
  });
});

describe.concurrent('a held read', () => {
  it("waits for a paused run without using up the turn's time", async () => {
    const run = await world.startReading({ agent: { timeoutSeconds: 10 } });
    const prompt = await run.next();
    await world.client.operate(run.id, { order: 'pause', by: 'olga' });
    prompt.call(read({ to: 'paused' }));
    await world.waitForHold(run);
    await until('the deadline', async () => (await world.readTurn(run))?.isParked);
    await sleep(1_000);
    expect(world.listCalls('paused')).toEqual([]);
    expect(await world.listReads(run)).toEqual([]);

    await world.client.operate(run.id, { order: 'resume', by: 'olga' });

    const next = await run.next();
    expect(next.results).toMatchObject([{ outcome: 'read' }]);
    expect((await world.readTurn(run))?.clock).toHaveProperty('deadlineMs');
    next.finish();
    expect(await run.result()).toMatchObject({ status: 'completed' });
  });

  it('never runs if the agent is revoked', async () => {
    const run = await world.startReading({ agent: { id: 'revoked', workflow: 'stubborn' } });
    (await run.next()).call(tool('spawn'));
    await run.nextInTurn(1);
    const child = await run.next();
    await world.client.operate(run.id, { order: 'pause', by: 'olga' });
    child.call(read({ to: 'revoked' }));
    await world.waitForHold(run);

    await world.client.operate(run.id, { order: 'revoke', by: 'olga' });

    expect((await run.next()).results).toEqual([{ outcome: 'refused', reason: containing('turn has ended') }]);
    expect(world.listCalls('revoked')).toEqual([]);
  });

  it('starts the clock again if it is cancelled, and the turn can end', async () => {
    const run = await world.startReading({ stage: REPLAN });
    const prompt = await run.next();
    await world.client.operate(run.id, { order: 'pause', by: 'olga' });
    prompt.reply({ unawaited: [read({ to: 'cancelled' })] });
    await world.waitForHold(run);

    const next = await (await run.next()).step(tool('cancel'));

    await until('the entry', async () => (await world.listReads(run))[0]?.['refusal'] === 'cancelled');
    expect((await world.readTurn(run))?.clock).toHaveProperty('deadlineMs');
    await world.client.operate(run.id, { order: 'resume', by: 'olga' });
    next.finish();
    expect(await run.result()).toMatchObject({ status: 'completed' });
    expect(world.listCalls('cancelled')).toEqual([]);
  });
});

describe.concurrent('a model', () => {
  it("gets only the reads while it writes a plan that isn't exact", async () => {
    const run = await world.startReading({ stage: { plan: { agent: true } } });

    const { tools, turn } = await run.next();

    expect(tools).toEqual(['bank__balance', 'bank__metered', 'bank__changed', 'give_up']);
    const schema = { ...ARGUMENTS, additionalProperties: false };
    expect(turn.reads?.[0]).toEqual({
      tool: 'bank/balance',
      name: tools[0],
      description: 'The pinned balance.',
      schema,
    });
    expect(turn.actions).toMatchObject([{ kind: 'bank/pay', name: 'bank__pay', payloadSchema: schema }]);
    expect(turn.prompt).toContain('- bank__pay: The pinned pay.');
  });

  it("only meets an MCP tool under one name, and with the tool's own arguments", async () => {
    const run = await world.startReading({ stage: REPLAN });
    const first = await run.next();
    const refused = await first.step(tool('bank__pay', { iban: 'x' }));
    const failing = await refused.step(tool('bank__pay', { error: 'No funds' }));
    (await failing.step(tool('bank__pay', { to: 'later' }))).finish();
    await run.decide('approve');

    const { prompt } = (await run.nextInTurn(2)).turn;

    expect(first.turn.prompt).toContain('calling its tool (bank__pay)');
    expect(refused.results).toMatchObject([{ outcome: 'refused', message: containing('bank__pay') }]);
    expect(prompt).toContain('Not started: {"tool":"bank__pay","arguments":{"to":"later"}}');
    expect(JSON.stringify([first.turn.prompt, refused.results, prompt])).not.toMatch(/bank\/pay|"target"/);
  });

  it("has seen the IDs in a read's result, but not those in an error", async () => {
    const run = await world.startReading({ stage: REPLAN });
    const reads = [read({ to: 'acct-48213' }), tool('bank__balance', { error: 'acct-99871 is unknown' })];
    const asked = await (await run.next()).step(...reads);

    const seen = await asked.step(
      tool('propose', { action: { kind: 'bank/pay', target: {}, payload: { to: 'acct-48213' } } }),
    );
    const invented = await seen.step(tool('bank__pay', { to: 'acct-99871' }));

    expect(seen.results).toMatchObject([{ outcome: 'planned', message: expect.not.stringContaining('made up') }]);
    expect(invented.results).toMatchObject([{ outcome: 'planned', message: containing('made up acct-99871') }]);
  });
});

it('refuses to start a run that reads with an unknown server', async () => {
  const result = world.startReading({ stage: { reads: ['bnak'] } }).then((run) => run.result());

  await expect(result).rejects.toThrow('did you mean bank?');
});

it.each([
  ['missing', 'cannot be read', (file: string) => rm(file)],
  ['invalid', 'The rules file is invalid', (file: string) => writeFile(file, 'version: 2\ndeny: 7\n')],
])('refuses a read while the rules are %s', async (problem, reason, breakRules) => {
  const run = await world.startReading();
  const prompt = await run.next();
  const file = path.join(world.folder, 'mandate.rules.yaml');
  onTestFinished(() => writeFile(file, RULES));
  await breakRules(file);
  // An executor without the file uses its stored version, until a worker has noticed.
  await createActionRules(world.mandate.store, { kinds: ['bank/balance'], file }, undefined).announce();

  const { results } = await prompt.step(read({ to: problem }));

  expect(results).toEqual([{ outcome: 'refused', reason: containing(reason) }]);
  expect(world.listCalls(problem)).toEqual([]);
});

it('records a read once if the executor fails after it has stored the entry', async () => {
  const run = await world.startReading();
  const prompt = await run.next();
  const { agents } = world.mandate.store;
  const update = agents.update.bind(agents);
  let hasCrashed = false;
  const spy = vi.spyOn(agents, 'update').mockImplementation(async (id, change) => {
    const agent = await update(id, change);
    if (id !== run.agentId) return agent;
    spy.mockRestore();
    hasCrashed = true;
    throw new Error('The executor has crashed.');
  });

  const { results } = await prompt.step(read({ to: 'retried' }));

  expect(hasCrashed).toBe(true);
  expect([results, await world.listReads(run)]).toMatchObject([[{ outcome: 'read' }], [{}]]);
});

it('holds a read while everything is stopped', async () => {
  const run = await world.startReading();
  const prompt = await run.next();
  await world.client.orderAll({ by: 'olga', order: 'stop', reason: 'a drill' });

  prompt.call(read({ to: 'stopped' }));

  await world.waitForHold(run);
  expect(world.listCalls('stopped')).toEqual([]);
});
