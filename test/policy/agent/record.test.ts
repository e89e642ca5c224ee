import { describe, expect, it } from 'vitest';
import type { Plan } from '../../../src/contract/agent/plan.ts';
import { PHASES } from '../../../src/policy/agent/phase.ts';
import { processProposal } from '../../../src/policy/agent/proposal.ts';
import { nextAgentStep, toAgentOutcome } from '../../../src/policy/agent/next.ts';
import { AgentLifecycle } from '../../../src/policy/agent/agent-lifecycle.ts';
import type { AgentRecord } from '../../../src/policy/agent/record.ts';
import { startRound } from '../../../src/policy/agent/rounds.ts';
import { emptyAgent } from '../../../src/policy/erasure/agent.ts';
import { anAgentInput, closesItem, openedAgent } from '../../support/agent-record.ts';
import { anAgentStage } from '../../support/pipelines.ts';

const PACKED = { digest: 'sha256:00', artifacts: [], missing: [] };
const ASKS = { plan: { agent: true as const, approval: { approvers: [{ id: 'ana' }] } } };

function change(agent: AgentRecord, work: (changing: AgentLifecycle) => void): AgentLifecycle {
  const changing = new AgentLifecycle(agent);
  work(changing);
  return changing;
}

/** An agent that passed its checks. */
function ready(overrides: Parameters<typeof anAgentInput>[0] = {}): AgentRecord {
  return change(openedAgent(anAgentInput(overrides)).agent, (agent) => {
    agent.enterPhase('PREFLIGHT');
    agent.beginWork();
  }).agent;
}

const typesOf = ({ facts }: AgentLifecycle): string[] => facts.map(({ type }) => type);

describe('an agent', () => {
  it('goes through its phases, each with its next step', () => {
    const working = ready();
    const worked = change(working, (agent) => agent.endTurn('EXECUTE', undefined)).agent;
    const ended = change(worked, (agent) => {
      agent.enterPhase('VERIFY');
      agent.applyPackaging(PACKED);
      agent.completeAgent();
    });

    expect(nextAgentStep(working)).toMatchObject({ do: 'take a turn', turn: { phase: 'EXECUTE' } });
    expect(nextAgentStep(worked)).toEqual({ do: 'finish' });
    expect(toAgentOutcome(ended.agent, [], false)).toMatchObject({ status: 'COMPLETED', phase: 'EXIT' });
  });

  it('never asks or takes a turn to execute in a dry run', () => {
    const toDry = (agent: AgentRecord): AgentRecord => ({ ...agent, spec: { ...agent.spec, dryRun: true } });
    const asking = change(ready(ASKS), (agent) => agent.endTurn('PLAN', { steps: ['one'] })).agent;

    for (const agent of [ready(), asking]) expect(nextAgentStep(toDry(agent))).toEqual({ do: 'give up' });
  });

  it("needs people's approval for its plan if the stage requires it", () => {
    const planning = ready(ASKS);
    const planned = change(planning, (agent) => agent.endTurn('PLAN', { steps: ['one'] })).agent;
    const accepted = change(planned, (agent) => agent.applyApproval({}, ['ana'], 'request-2'));
    const refused = change(planned, (agent) => agent.failBecauseNotApproved('too bold'));

    expect(nextAgentStep(planning)).toMatchObject({ do: 'take a turn', turn: { phase: 'PLAN' } });
    expect(nextAgentStep(planned)).toMatchObject({
      do: 'ask',
      requestId: 'request-1',
      request: { action: { kind: 'plan', payload: { plan: { steps: ['one'] } } }, actingAgent: 'worker-1' },
    });
    expect(accepted.agent.phase).toBe('EXECUTE');
    expect(typesOf(refused)).toEqual(['plan.refused']);
    expect(nextAgentStep(refused.agent)).toEqual({ do: 'give up' });
  });

  it('fails if its plan is too large for a request', () => {
    const planned = change(ready(ASKS), (agent) => agent.endTurn('PLAN', { text: 'x'.repeat(300_000) })).agent;

    expect(planned.error).toMatch(/^The request has 300\d+ bytes/);
  });

  it('ends as REVOKED from any phase, with the first reason', () => {
    const { agent } = change(ready(), (changing) => {
      changing.recordFirstRevocation({ by: 'gus', reason: 'it went astray' });
      changing.recordFirstRevocation({ by: 'ana', reason: 'me too' });
      changing.endUnsuccessfully('The run was cancelled.');
    });

    expect(toAgentOutcome(agent, [], false)).toMatchObject({
      status: 'REVOKED',
      phase: 'REVOKED',
      error: 'it went astray',
    });
  });

  it('keeps its violations and revocation in the next stage of the run', () => {
    const warned = change(ready(), (agent) => agent.applyViolation('FORBIDDEN_ACTION', 'no', {})).agent;
    const second = openedAgent(anAgentInput({ name: 'second' }), [warned]);
    const response = second.applyViolation('SCOPE_VIOLATION', 'no', {}).response;
    const third = openedAgent(anAgentInput({ name: 'third' }), [warned, second.agent]);

    expect(response).toBe('revoke');
    expect(nextAgentStep(third.agent)).toEqual({ do: 'give up' });
  });
});

describe('an agent that repeats one error', () => {
  const overseer = { approvers: [{ id: 'ana' }] };
  const { agent } = anAgentStage();
  const watched = { agent: { ...agent, budget: { overseer } } };
  const errs = (changing: AgentLifecycle): void =>
    changing.applyReportedError('ToolError', 'no answer after 3 s', ['draft']);

  function paused(): AgentRecord {
    return change(ready(watched), (changing) => [1, 2, 3].forEach(() => errs(changing))).agent;
  }

  it('is paused, and its overseer is asked for instructions', () => {
    expect(paused().status).toBe('PAUSED');
    expect(nextAgentStep(paused())).toMatchObject({
      do: 'ask',
      requestId: 'request-1',
      request: {
        approvers: [{ id: 'ana' }],
        action: {
          kind: 'clarified_plan',
          payload: { errors: Array(3).fill('ToolError: no answer after 3 s'), outputs: ['draft'], adjustments: '' },
        },
        editable: ['objective', 'adjustments'],
      },
      turn: { phase: 'EXECUTE', asked: 'request-1' },
    });
    expect(processProposal(new AgentLifecycle(paused()), closesItem(), 'draft-1').answer.outcome).toBe('refused');
  });

  it('continues with new instructions, after which the count for this error restarts', () => {
    const resumed = change(paused(), (changing) =>
      changing.applyApproval({ objective: 'Ask another one.' }, ['ana'], 'request-2'),
    );
    const again = change(resumed.agent, (changing) => [1, 2, 3].forEach(() => errs(changing)));

    expect(typesOf(resumed)).toEqual(['plan.clarified', 'plan.acknowledged']);
    expect(nextAgentStep(resumed.agent)).toMatchObject({ do: 'take a turn', turn: { phase: 'EXECUTE' } });
    expect(nextAgentStep(again.agent)).toMatchObject({ do: 'ask', requestId: 'request-2' });
  });

  it("does not use up the budget of the run's other agents", () => {
    const spec = anAgentInput({ ...watched, name: 'beside' });
    const beside = change(openedAgent(spec, [paused()]).agent, (changing) => {
      changing.enterPhase('PREFLIGHT');
      changing.beginWork();
      [1, 2, 3].forEach(() => errs(changing));
    });

    expect(nextAgentStep(beside.agent)).toMatchObject({ do: 'ask' });
  });

  it('is revoked without an overseer, or after too many errors in spite of instructions', () => {
    const alone = change(ready(), (changing) => [1, 2, 3, 4].forEach(() => errs(changing)));

    expect(alone.facts.find(({ type }) => type === 'violation')?.body).toMatchObject({
      type: 'ERROR_BUDGET_EXCEEDED',
      response: 'revoke',
      evidence: { errors: 4 },
    });
    expect(nextAgentStep(alone.agent)).toEqual({ do: 'give up' });
  });

  it('fails if its overseer gives no instructions', () => {
    const refused = change(paused(), (changing) =>
      changing.failBecauseNotApproved('No decision before the deadline.'),
    ).agent;

    expect(refused.error).toMatch(
      /^Agent worker-1 repeated the same error: .* The agent received no new instructions\. No decision before the deadline\.$/,
    );
  });
});

describe('an agent whose outputs were changed afterwards', () => {
  const { agent } = anAgentStage();
  const worked = (repeatable: boolean): AgentRecord =>
    change(ready({ agent: { ...agent, repeatable } }), (changing) => changing.endTurn('EXECUTE', undefined)).agent;
  const corrupted = (from: AgentRecord): AgentRecord =>
    change(from, (changing) => changing.handleCorruption(['notes'])).agent;

  it('repeats its work once', () => {
    const recovering = corrupted(worked(true));
    const again = change(recovering, (changing) => {
      changing.finishRecovery();
      changing.endTurn('EXECUTE', undefined);
    }).agent;

    expect(recovering.status).toBe('RECOVERING');
    expect(again.status).toBe('RUNNING');
    expect(nextAgentStep(recovering)).toMatchObject({ do: 'take a turn', turn: { phase: 'EXECUTE' } });
    expect(nextAgentStep(again)).toEqual({ do: 'finish' });
    expect(corrupted(again).error).toMatch(/changed after agent worker-1 had reported them: notes/);
  });

  it('fails if its turn cannot be repeated', () => {
    expect(corrupted(worked(false)).error).toMatch(/changed after agent worker-1 had reported them: notes/);
  });
});

describe('a plan', () => {
  const plans = (plan: Plan, from = ready(ASKS)): AgentRecord =>
    change(from, (changing) => changing.endTurn(from.phase as 'PLAN', plan)).agent;
  const approved = (agent: AgentRecord): AgentRecord =>
    change(agent, (changing) => changing.applyApproval({}, ['ana'], 'request-2')).agent;
  const one = { actions: [{ kind: 'ledger_done', target: { item: 'o*' } }] };

  it('is binding: other actions end the agent', () => {
    const bound = approved(plans(one));
    const answer = (item: string): unknown => {
      const action = { kind: 'ledger_done', target: { item }, payload: {} };
      const changing = new AgentLifecycle(bound);
      const { outcome } = processProposal(changing, closesItem({ action }), 'draft-1').answer;
      return [outcome, changing.facts.find(({ type }) => type === 'violation')?.body['type']];
    };

    expect(answer('one')).toEqual(['accepted', undefined]);
    expect(answer('two')).toEqual(['refused', 'APPLY_WITHOUT_PLAN']);
  });

  it('can be replaced in EXECUTE, and approvers see the changes', () => {
    const bound = approved(plans({ ...one, goal: 'close one' }));
    const anew = plans({ actions: [...one.actions, 'ledger_done'], goal: 'close all' }, bound);

    expect(nextAgentStep(plans({ ...one, goal: 'close one' }, bound))).toEqual({ do: 'finish' });
    expect(nextAgentStep(anew)).toMatchObject({
      do: 'ask',
      requestId: 'request-2',
      request: {
        context: {
          changedSinceApproved: {
            actions: { added: ['ledger_done'], removed: [] },
            goal: { before: 'close one', now: 'close all' },
          },
        },
      },
    });
    expect(nextAgentStep(approved(anew))).toMatchObject({ do: 'take a turn', turn: { phase: 'EXECUTE' } });
  });

  it('is refused if it contains a kind that the stage does not allow, or after too many plans', () => {
    const restless = Array.from({ length: 11 }, (_, step) => ({ step })).reduce<AgentRecord>(
      (agent, plan) => plans(plan, agent),
      ready({ plan: { agent: true } }),
    );

    expect(plans({ actions: ['webhook'] }).error).toMatch(
      /contains actions of the kind "webhook", which stage "work" does not allow/,
    );
    expect(restless.error).toMatch(/more than 10 plans/);
  });
});

describe('a proposal', () => {
  it('is accepted in EXECUTE if its kind has a rule', () => {
    const changing = new AgentLifecycle(ready());
    const { answer, request } = processProposal(changing, closesItem({ reason: 'it is done' }), 'draft-1');

    expect(answer).toEqual({ outcome: 'accepted', draftId: 'draft-1' });
    expect(request).toMatchObject({ draftId: 'draft-1', agent: 'worker-1', approval: 'none', reason: 'it is done' });
    expect(typesOf(changing)).toEqual(['proposal.accepted']);
  });

  it.each([
    ['BOOTSTRAP', 'RUN_WITHOUT_CHECK'],
    ['PREFLIGHT', 'RUN_WITHOUT_CHECK'],
    ['PLAN', 'APPLY_WITHOUT_PLAN'],
    ['VERIFY', 'PROCEDURE_VIOLATION'],
    ['PACKAGE', 'PROCEDURE_VIOLATION'],
    ['REPORT', 'PROCEDURE_VIOLATION'],
  ] as const)('in %s revokes the agent immediately: %s', (phase, type) => {
    expect(PHASES).toContain(phase);
    const changing = new AgentLifecycle({ ...ready(), phase });
    const { answer } = processProposal(changing, closesItem(), 'draft-1');

    expect(answer).toMatchObject({ outcome: 'refused', revoked: true });
    expect(changing.facts[1]?.body).toMatchObject({ type, evidence: { proposalId: closesItem().id, phase } });
    expect(typesOf(changing)).toEqual(['proposal.refused', 'violation', 'agent.revoked']);
  });

  it('of a kind without a rule causes a warning, then a revocation', () => {
    const changing = new AgentLifecycle(ready());
    const forbidden = closesItem({ action: { kind: 'webhook', target: {}, payload: {} } });
    const answers = [forbidden, forbidden, closesItem()].map(
      (each) => processProposal(changing, each, 'draft-1').answer,
    );

    expect(answers).toMatchObject([
      { outcome: 'refused', revoked: false, reason: expect.stringContaining('allowed: ledger_done') },
      { outcome: 'refused', revoked: true },
      {
        outcome: 'refused',
        reason: "Agent worker-1 was stopped, and further proposals are refused. End the agent's program.",
      },
    ]);
  });
});

describe("an agent's final answer", () => {
  const answered = change(ready(), (agent) => agent.endTurn('EXECUTE', undefined, 'Done. '.repeat(2_000))).agent;

  it('is truncated', () => {
    expect(answered.summary).toHaveLength(10_000);
  });

  it('is removed from its record by retention', () => {
    expect(emptyAgent(answered)).not.toHaveProperty('summary');
  });

  it.each<[string, (agent: AgentLifecycle) => void]>([
    ['gives none', (agent) => agent.endTurn('EXECUTE', undefined)],
    ['is interrupted', (agent) => agent.endTurnAfterProgramDeath(['draft'], 'Killed.')],
    ['fails', (agent) => agent.markAsFailing('Crashed.')],
  ])("isn't reported if a later round %s", (_name, endRound) => {
    const { facts } = change(answered, (agent) => {
      startRound(agent, { cause: 'review', message: 'Try again.' });
      endRound(agent);
      agent.endUnsuccessfully('Failed.');
    });

    expect(facts.find(({ type }) => type === 'agent.ended')?.body).not.toHaveProperty('message');
  });
});
