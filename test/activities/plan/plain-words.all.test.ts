import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { describeStop } from '../../../src/policy/plan/progress.ts';
import { invoice } from './payment-run.ts';
import { startReplanning } from './replan-run.ts';

async function openFirstStep() {
  const run = await startReplanning();
  await run.list([invoice(1)]);
  await run.vote('lea');
  return { run, step: (await run.openStep())! };
}

describe('the prompt after a plan', () => {
  it('says in words that an operator has confirmed a step', async () => {
    const { run, step } = await openFirstStep();
    run.bank.results.push(() => {
      throw new Error('The connection was lost');
    });
    await run.proceed(step);
    await run.desk.reconcile(step.draftId, { by: 'olga', outcome: 'happened', reason: 'It is on the statement' });
    const { prompt } = await run.nextTurn();

    expect(prompt).toContain('a person (olga) has confirmed that it took effect. They wrote: "It is on the statement"');
    expect(prompt).not.toContain('settledBy');
  });

  it('leaves out the command that people get when a step has expired', async () => {
    const { run, step } = await openFirstStep();
    onTestFinished(() => void vi.useRealTimers());
    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 60 * 86_400_000 });
    await run.desk.pass(step.draftId);
    const { prompt } = await run.nextTurn();

    expect(describeStop(await run.readAgent())).toContain('mandate worker');
    expect(prompt).toContain('It expired before Mandate could start it.');
    expect(prompt).not.toContain('mandate worker');
  });
});

describe('a restricted step without an attestation', () => {
  it('stops the plan with a command that only people read', async () => {
    const run = await startReplanning();
    await run.add(invoice(1), { declared: ['venture_kill'] });
    await run.submit();
    await run.vote('lea');
    await run.approve((await run.apply())!, 'lea');
    const turn = await run.nextTurn();

    expect(describeStop(await run.readAgent())).toContain('mandate attest');
    expect(turn.prompt).toContain('It is restricted, and has no valid attestation from a founder.');
    expect(JSON.stringify(turn)).not.toContain('mandate attest');
  });
});

describe('the prompt about an action outside a plan', () => {
  it('leaves out the command that people get when it has expired', async () => {
    const run = await startReplanning({ replan: false });
    await run.carryOut([invoice(1)]);
    const action = await run.propose(invoice(900));
    await run.desk.tell(action.draftId, 'approve', { by: 'lea', digest: (await run.readRequest(action))?.digest });
    onTestFinished(() => void vi.useRealTimers());
    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 60 * 86_400_000 });
    await run.desk.pass(action.draftId);
    const turn = await run.nextTurn();

    expect((await run.desk.outcome(action.draftId)).error).toContain('mandate worker');
    expect(turn.prompt).toContain('ended without running: "It expired');
    expect(JSON.stringify(turn)).not.toContain('mandate worker');
  });
});
