import { describe, expect, it } from 'vitest';
import { endAgent } from '../../../src/activities/agent/end-agent.ts';
import { admitProposal } from '../../../src/activities/agent/turn/proposals.ts';
import { keepRead, toReadingTurn } from '../../../src/activities/plan/plan-reads.ts';
import type { IdentifiedSender } from '../../../src/activities/agent/workflow/sender.ts';
import type { CalledRead } from '../../../src/contract/agent/reads.ts';
import type { CallsTarget } from '../../../src/policy/pause.ts';
import { toKeptRead } from '../../../src/policy/plan/kept-reads.ts';
import { auditDatabase } from '../../../src/server/record/audit.ts';
import { withClockAhead } from '../../support/clock-ahead.ts';
import { describeOnEachDatabase } from '../../support/databases.ts';
import { findColumnsAt } from '../../support/erasure.ts';
import { PAYABLES_RULES } from '../../support/payables.ts';
import { approveRechecked, KEEP, openRechecks, QUESTION, reachRecheckTurn, SEND_BACK, WAITS } from './recheck-run.ts';

type Run = Awaited<ReturnType<typeof approveRechecked>>;

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const MISSING = { outcome: 'failed', reason: 'The page was not found', isToolError: true } as const;
const DOWN = { cause: 'down', reason: "The server books doesn't start." } as const;
const order = () => ({ by: 'olga', reason: 'a drill', time: new Date().toISOString() });

async function keep(run: Pick<Run, 'send' | 'endTurn'>): Promise<void> {
  await run.send(KEEP);
  await run.endTurn();
}

describe('an approved plan', () => {
  it('runs without a turn if nothing has changed, and reads only before its first step', async () => {
    const run = await approveRechecked();

    expect(await run.nextTurn()).not.toHaveProperty('rechecksPlan');
    expect(run.bank.paid).toEqual([1, 2]);
    expect(run.books.calls).toEqual(['acme']);
    expect(await run.listEvents('plan_rechecked')).toMatchObject([{ outcome: 'same', reads: 1 }]);
    expect(await auditDatabase(run.store)).toMatchObject({ ok: true });
  });

  it("doesn't notice other data, or a change after its first step has run", async () => {
    const run = await approveRechecked();
    run.books.pages.set('unread', 'status: disputed');
    await run.proceed((await run.openStep())!);
    run.books.pages.set('acme', 'status: disputed');

    await withClockAhead(10 * MINUTE, run.nextTurn);

    expect(run.bank.paid).toEqual([1, 2]);
    expect(run.books.calls).toEqual(['acme']);
  });

  it('needs no executor if it rests on no reads', async () => {
    const { start, executor, bank } = await openRechecks();
    const run = await start();
    await run.list(1);
    await run.vote('lea');
    await run.nextTurn();

    expect(bank.paid).toEqual([1]);
    expect(executor.orders).toEqual([]);
  });

  it("can't propose its first step before its recheck has passed", async () => {
    const run = await approveRechecked();
    run.executor.isUp = false;
    await expect(run.nextTurn()).rejects.toThrow(WAITS);
    const { spec, stepList } = await run.readAgent();
    const { proposalName: id, actionId, step } = stepList!.steps[0]!;

    const proposal = { type: 'proposal', id, action: step.action } as const;
    const answer = await admitProposal(run.agentId, spec, proposal, actionId, run.deps, { isStep: true });

    expect(answer).toMatchObject({ outcome: 'refused' });
  });

  it('rests on the reads of the list that was sent back, and can then be kept', async () => {
    const { start, books, bank } = await openRechecks();
    const run = await start();
    await run.read('acme');
    await run.list(1);
    await run.vote('lea', SEND_BACK);
    await run.nextTurn();
    await run.list(2);
    await run.vote('lea');
    books.pages.set('acme', 'status: disputed');

    expect(await run.nextTurn()).toMatchObject({ rechecksPlan: true });
    await keep(run);
    await run.nextTurn();
    expect(bank.paid).toEqual([2]);
  });

  it('rests on the reads of a plan that has run, as well as on its own', async () => {
    const run = await approveRechecked();
    await run.nextTurn();
    await run.read('bolt');
    await run.list(3);
    await run.vote('lea');
    await run.nextTurn();

    expect(run.books.calls).toEqual(['acme', 'acme', 'bolt']);
  });

  it('is rechecked again if no executor took its first step for a while', async () => {
    const run = await approveRechecked();
    const step = (await run.openStep())!;
    run.books.pages.set('acme', 'status: disputed');

    await withClockAhead(MINUTE, () => run.proceed(step));

    expect(await run.nextTurn()).toMatchObject({ rechecksPlan: true });
    expect(run.bank.paid).toEqual([]);
  });

  it('is rechecked a third time if no executor took its first step after the second', async () => {
    const run = await approveRechecked();
    const step = (await run.openStep())!;
    await withClockAhead(MINUTE, () => run.proceed(step));
    // This repeats the reads, and then fails because the step is still open.
    await run.openTurn('EXECUTE').catch(() => undefined);
    expect(run.books.calls).toEqual(['acme', 'acme']);
    run.books.pages.set('acme', 'status: disputed');

    await withClockAhead(10 * MINUTE, () => run.proceed(step));

    expect(run.bank.paid).toEqual([]);
    expect(await run.nextTurn()).toMatchObject({ rechecksPlan: true });
  });

  it('is rechecked again if its first step has waited for the rules', async () => {
    const run = await approveRechecked();
    await run.openTurn('EXECUTE');
    run.writeRules('allow: 5');
    const step = (await run.openStep())!;
    run.writeRules(PAYABLES_RULES);
    run.books.pages.set('acme', 'status: disputed');

    await withClockAhead(5_000, () => run.proceed(step));

    expect(await run.nextTurn()).toMatchObject({ rechecksPlan: true });
    expect(run.bank.paid).toEqual([]);
  });

  it("keeps the agent's answer to a read whose difference didn't fit into the turn", async () => {
    const { start, books } = await openRechecks();
    const run = await start();
    const pages = Array.from({ length: 200 }, (_, index) => `${index} ${'page '.repeat(30)}`);
    for (const page of pages) await run.read(page);
    await run.list(1);
    await run.vote('lea');
    for (const page of pages) books.pages.set(page, `status: ${'disputed '.repeat(30)}`);
    await run.nextTurn();
    await run.list(2);

    const texts = (await run.readEvidence())?.reads.map(({ text }) => text);
    expect(texts).toContain('status: open');
    expect(texts).toContainEqual(expect.stringContaining('disputed'));
  });

  it("isn't approved for longer because of its recheck", async () => {
    const run = await approveRechecked();

    const waiting = await withClockAhead(25 * HOUR, run.apply);

    expect(await run.listEvents('plan_rechecked')).toMatchObject([{ outcome: 'same' }]);
    expect(waiting?.status).toBe('pending');
    expect(run.bank.paid).toEqual([]);
  });
});

it("a read that outlasts a turn with a question is dropped, but doesn't take its retry's answer along", async () => {
  const { start, store } = await openRechecks();
  const run = await start();
  const agent = await run.readAgent();
  const finishRead = (eventKey: string, timeMs: number, text: string) => {
    const sender = { id: run.agentId, turnNumber: agent.workflowTurn!.number, eventKey } as IdentifiedSender;
    const read = toKeptRead({ tool: 'books/show', input: {}, timeMs }, { outcome: 'read', text }, true);
    return keepRead(sender, agent, read, store);
  };
  await finishRead('retried', 2, 'seen');
  await run.send(QUESTION);
  await run.endTurn();

  await finishRead('retried', 1, 'timed out');
  await finishRead('abandoned', 3, 'too late');

  expect(await store.keptReads.listUpToTurn(toReadingTurn(run.agentId, agent))).toMatchObject([{ text: 'seen' }]);
});

describe('a run that started on 0.9.0', () => {
  async function approveOld(plan: object) {
    const { start, ...runs } = await openRechecks();
    const run = await start(plan, { isOldRun: true });
    await run.read('acme');
    await run.list(1);
    await run.vote('lea');
    return { ...runs, ...run };
  }

  it("isn't rechecked unless its pipeline says so", async () => {
    const run = await approveOld({});
    run.books.pages.set('acme', 'status: disputed');
    await run.nextTurn();

    expect(run.bank.paid).toEqual([1]);
    expect(run.books.calls).toEqual([]);
  });

  it('is only rechecked before its first step is proposed, and for its own reads', async () => {
    const run = await approveOld({ recheck: true });
    expect(await run.openTurn('EXECUTE')).not.toHaveProperty('mayRecheck');
    run.books.pages.set('acme', 'status: disputed');
    await withClockAhead(10 * MINUTE, run.nextTurn);
    await run.list(2);
    await run.vote('lea');
    await run.nextTurn();

    expect(run.bank.paid).toEqual([1, 2]);
    expect(run.books.calls).toEqual(['acme']);
  });

  it.each([null, ' \n'])('fails if its agent returns %j about the differences', async (outcome) => {
    const run = await approveOld({ recheck: true });
    run.books.pages.set('acme', 'status: disputed');
    await run.nextTurn();

    expect((await run.endTurn({ outcome })).error).toMatch(/^Agent clerk /);
    expect(run.bank.paid).toEqual([]);
  });
});

describe('the agent is told of a read', () => {
  async function recheck(
    before: string | CalledRead,
    change: (runs: Pick<Run, 'books' | 'writeRules'>) => unknown,
    more = {},
  ) {
    const runs = await openRechecks();
    const run = await runs.start();
    runs.books.pages.set('acme', before);
    await run.read('acme', more);
    await run.list(1);
    await run.vote('lea');
    change(runs);
    const turn = await run.nextTurn();
    return { prompt: turn?.rechecksPlan ? turn.prompt : undefined, calls: runs.books.calls, paid: runs.bank.paid };
  }

  it("that was refused, and the next plan still has the agent's answer", async () => {
    const run = await approveRechecked();
    run.writeRules(PAYABLES_RULES.replace('deny:', 'deny:\n  - { tool: books/show, because: the books are closed }'));
    await run.nextTurn();
    await run.submit();

    expect((await run.readEvidence())?.reads).toMatchObject([{ outcome: 'read', text: 'status: open' }]);
  });

  it('whose server was out of order both times', async () => {
    const outage = { outcome: 'failed', reason: 'Too many requests', isToolError: true } as const;
    const { prompt, paid } = await recheck(outage, () => undefined);
    expect(prompt).toEqual(expect.stringContaining('NOT CHECKED'));
    expect(paid).toEqual([]);
  });

  it('that now fails', async () => {
    const { prompt } = await recheck('open', ({ books }) => books.pages.set('acme', MISSING));
    expect(prompt).toContain(MISSING.reason);
  });

  it('that now succeeds', async () => {
    const { prompt } = await recheck(MISSING, ({ books }) => books.pages.set('acme', 'a new vendor'));
    expect(prompt).toContain('a new vendor');
  });

  it("that the rules now deny, which isn't sent", async () => {
    const rules = PAYABLES_RULES.replace('deny:', 'deny:\n  - { tool: books/show, because: the books are closed }');
    const told = await recheck('open', ({ writeRules }) => writeRules(rules));
    expect(told).toEqual({ prompt: expect.stringContaining('the books are closed'), calls: [], paid: [] });
  });

  it("whose arguments didn't fit, which isn't sent", async () => {
    const told = await recheck('open', () => undefined, { filter: '語'.repeat(200_000) });
    expect(told).toEqual({ prompt: expect.stringContaining("can't be repeated"), calls: [], paid: [] });
  });

  it("whose result wasn't kept, but only if that has changed", async () => {
    const long = 'page '.repeat(450_000);
    expect(await recheck(long, () => undefined)).toMatchObject({ prompt: undefined, paid: [1] });
    const { prompt } = await recheck(long, ({ books }) => books.pages.set('acme', `${long}y`));
    expect(prompt).toMatch(/read.* again/i);
  });

  it('in which everything differs, without the whole result', async () => {
    const rows = (word: string) =>
      JSON.stringify(Array.from({ length: 3_000 }, (_, id) => ({ id, note: `${word} ${id}` })));
    const { prompt } = await recheck(rows('open'), ({ books }) => books.pages.set('acme', rows('closed')));
    expect(prompt).toContain('NOT SHOWN');
    expect(prompt?.length).toBeLessThan(40_000);
  });

  it('not at all if it fails as before', async () => {
    expect(await recheck(MISSING, () => undefined)).toMatchObject({ prompt: undefined, paid: [1] });
  });
});

describe('a slow turn', () => {
  it('is followed by new reads, and the plan runs if they equal those that it kept', async () => {
    const run = await reachRecheckTurn();
    await withClockAhead(6 * MINUTE, () => keep(run).then(run.nextTurn));

    expect(run.bank.paid).toEqual([1, 2]);
    expect(run.books.calls).toEqual(['acme', 'acme']);
  });

  it('gets the differences from the answers that it kept, and has to keep the plan again', async () => {
    const run = await reachRecheckTurn();
    run.books.pages.set('acme', 'status: cancelled');

    await withClockAhead(6 * MINUTE, async () => {
      const turn = await keep(run).then(run.nextTurn);
      expect(turn?.prompt).toMatch(/disputed[^]*cancelled/);
      expect(turn?.prompt).not.toContain('status: open');
      expect(await run.submit()).toMatchObject({ isReturned: true });
    });
    expect(run.bank.paid).toEqual([]);
  });

  it('fails the stage the third time that the reads change during it', async () => {
    const run = await reachRecheckTurn();
    const turns = [];
    for (const number of [1, 2, 3]) {
      run.books.pages.set('acme', `views: ${number}`);
      turns.push(await withClockAhead(number * 6 * MINUTE, () => keep(run).then(run.nextTurn)));
    }

    expect(turns.map((turn) => turn?.rechecksPlan)).toEqual([true, true, undefined]);
    expect((await run.readAgent()).error).toEqual(expect.stringContaining('kept it 3 times'));
    expect(run.bank.paid).toEqual([]);
    expect(await auditDatabase(run.store)).toMatchObject({ ok: true });
  });
});

describe.each<CallsTarget>([
  { scope: 'executors' },
  { scope: 'agent', agent: 'clerk' },
  { scope: 'tool' },
  { scope: 'tool', tool: 'pay_invoice' },
  { scope: 'tool', tool: 'pay_invoice', agent: 'clerk' },
  { scope: 'tool', tool: 'pay_*' },
])('a pause of %j', (target) => {
  it('that begins and ends during the turn has the reads repeated', async () => {
    const run = await reachRecheckTurn();
    await run.store.pauses.pause(target, order());
    run.books.pages.set('acme', 'status: cancelled');
    await run.store.pauses.resume(target, order());
    await keep(run);

    expect((await run.nextTurn())?.prompt).toContain('cancelled');
    expect(run.bank.paid).toEqual([]);
  });
});

describe('the reads wait', () => {
  it('for each pause, and are repeated after it', async () => {
    const run = await approveRechecked();
    const target = { scope: 'executors' } as const;
    for (const status of ['disputed', 'cancelled']) {
      await run.store.pauses.pause(target, order());
      await expect(run.nextTurn()).rejects.toThrow('pause');
      expect((await run.readAgent()).workflowTurn?.stall).toBe('recheck_paused');
      run.books.pages.set('acme', `status: ${status}`);
      await run.store.pauses.resume(target, order());
      expect((await run.nextTurn())?.prompt).toContain(status);
      await keep(run);
    }
    await run.nextTurn();

    expect(run.bank.paid).toEqual([1, 2]);
    expect(run.books.calls).toEqual(['acme', 'acme']);
  });

  it('while their tool is paused', async () => {
    const run = await approveRechecked();
    const target = { scope: 'tool', tool: 'books/show' } as const;
    await run.store.pauses.pause(target, order());
    await expect(run.nextTurn()).rejects.toThrow('pause');
    expect(run.books.calls).toEqual([]);

    await run.store.pauses.resume(target, order());
    await run.nextTurn();
    expect(run.bank.paid).toEqual([1, 2]);
  });

  it('and stop blaming a pause that no executor has seen for minutes', async () => {
    const run = await approveRechecked();
    await run.store.pauses.pause({ scope: 'tool', tool: 'books/show' }, order());
    await expect(run.nextTurn()).rejects.toThrow('pause');
    run.executor.isUp = false;
    for (const minutes of [0, 4]) await expect(withClockAhead(minutes * MINUTE, run.nextTurn)).rejects.toThrow(WAITS);

    expect(await run.listEvents('stalled')).toMatchObject([{ code: 'recheck_paused' }, { code: 'recheck_waiting' }]);
  });

  it('while the rules are invalid', async () => {
    const run = await approveRechecked();
    run.writeRules('version: 2\ndeny: nonsense');

    await expect(run.nextTurn()).rejects.toThrow(/rules/);
    expect(run.books.calls).toEqual([]);
  });

  it('for an unreachable server, and operators are alerted once after 3 minutes', async () => {
    const run = await approveRechecked();
    run.books.pages.set('acme', DOWN);
    const alerts = [];
    for (const minutes of [0, 0, 2, 4, 8]) {
      await expect(withClockAhead(minutes * MINUTE, run.nextTurn)).rejects.toThrow(DOWN.reason);
      alerts.push((await run.listEvents('still_stalled')).length);
    }
    expect(alerts).toEqual([0, 0, 0, 1, 1]);

    run.books.pages.delete('acme');
    await withClockAhead(9 * MINUTE, run.nextTurn);
    expect(run.bank.paid).toEqual([1, 2]);
    expect((await run.readAgent()).workflowTurn?.stall).toBeUndefined();
  });

  it("and name the server's fault, although a slow executor was suspected first", async () => {
    const run = await approveRechecked();
    run.executor.isUp = false;
    for (const minutes of [0, 1]) await expect(withClockAhead(minutes * MINUTE, run.nextTurn)).rejects.toThrow(WAITS);
    run.executor.isUp = true;
    run.books.pages.set('acme', DOWN);
    for (const minutes of [1, 2])
      await expect(withClockAhead(minutes * MINUTE, run.nextTurn)).rejects.toThrow(DOWN.reason);

    expect((await run.listEvents('stalled')).map(({ message }) => message)).toEqual([
      expect.stringContaining('--roles executor'),
      expect.stringContaining(DOWN.reason),
    ]);
  });

  it('for 24 hours at most, and a late answer starts nothing', async () => {
    const run = await approveRechecked();
    run.executor.isUp = false;
    for (const hours of [0, 23]) await expect(withClockAhead(hours * HOUR, run.nextTurn)).rejects.toThrow(WAITS);

    expect(await withClockAhead(24 * HOUR, run.nextTurn)).not.toHaveProperty('rechecksPlan');
    await run.executor.repeat(run.executor.orders[0]!);

    const { error, workflowTurn } = await run.endTurn();
    expect(error).toEqual(expect.stringContaining('within 24 hours'));
    expect(workflowTurn?.stall).toBeUndefined();
    expect(run.bank.paid).toEqual([]);
    expect(run.books.calls).toEqual([]);
    expect(await auditDatabase(run.store)).toMatchObject({ ok: true });
  });
});

describeOnEachDatabase("a turn's reads", (fresh) => {
  it.each(['its end', 'a cancellation'])('are deleted at %s', async (end) => {
    const { location } = await fresh();
    const run = await reachRecheckTurn({}, location);
    run.books.pages.set('bolt', 'MARKER');
    await run.read('bolt');
    expect(await findColumnsAt(location, 'MARKER')).toEqual(['turn_reads.content']);

    if (end === 'its end') await keep(run);
    else await run.asActivity(() => endAgent(run.agentId, { error: 'Cancelled.' }, run.store, 1_000));

    expect(await findColumnsAt(location, 'MARKER')).toEqual([]);
  });
});
