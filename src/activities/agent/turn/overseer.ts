import { Context } from '@temporalio/activity';
import type { Plan } from '../../../contract/agent/plan.ts';
import type { DecisionLine } from '../../../contract/agent/protocol.ts';
import { addMessage } from '../../../policy/agent/decision-message.ts';
import { createOverseerQuestion } from '../../../policy/agent/next.ts';
import { isAgentClosed } from '../../../policy/agent/record.ts';
import type { ViolationType } from '../../../policy/agent/violation.ts';
import { newId } from '../../../lib/new-id.ts';
import type { AgentDeps } from '../../../agent-runtime/agent-deps.ts';
import { ensureWorkspace } from '../../../agent-runtime/agent-user.ts';
import { describeTurnFailure } from '../../../agent-runtime/command/turn-outcome.ts';
import type { TurnEvent } from '../../../agent-runtime/command/turn-reader.ts';
import { applyPendingRevocation, toRevocation } from '../../../agent-runtime/agent-record.ts';
import type { AgentWork } from './agent-work.ts';
import { runAgentProgram } from '../../../agent-runtime/run-agent-program.ts';

/** Asks the stage's overseer agent for new instructions if the agent repeated an error. */
export async function consultOverseer(id: string, deps: AgentDeps, { signal }: AgentWork): Promise<void> {
  const { store } = deps;
  const agent = await applyPendingRevocation(id, store);
  const { asking, spec } = agent;
  const { runId, stage, inputs, artifacts } = spec;
  const overseer = stage.agent.budget.overseerAgent;
  if (asking?.about !== 'clarified plan' || overseer === undefined || isAgentClosed(agent)) return;
  const question = createOverseerQuestion(agent, asking);
  const applyOverseerAnswer = async (planOrFailure: Plan | string): Promise<void> => {
    await store.agents.update(id, (changing) => {
      if (typeof planOrFailure === 'string')
        changing.failBecauseNotApproved(`Overseer ${overseer.id} gave no plan: ${planOrFailure}`);
      else changing.applyApproval({ ...question, ...planOrFailure }, [overseer.id], newId());
    });
  };
  const revocation = toRevocation(await store.trust.get(overseer.id));
  if (revocation !== undefined) return applyOverseerAnswer(revocation.reason);

  let plan: Plan | undefined;
  let violation: string | undefined;
  const violated = new AbortController();
  const program = {
    id,
    spec,
    agent: overseer,
    signal: AbortSignal.any([signal, violated.signal]),
    packet: {
      protocol: 1 as const,
      runId,
      stage: stage.name,
      agentId: overseer.id,
      phase: 'PLAN' as const,
      objective: `Agent ${stage.agent.id} repeated the same error (see "question"). Write a plan event whose objective and adjustments tell this agent how to continue.`,
      workspace: await ensureWorkspace({ runId, stage: { ...stage, name: `${stage.name}.overseer` } }, deps),
      actions: [],
      turn: { attempt: Context.current().info.attempt },
      inputs,
      artifacts,
      question: { agentId: stage.agent.id, ...question },
    },
    async onViolation(_type: ViolationType, message: string) {
      violation ??= message;
      violated.abort();
    },
    onRefusedLine: () => undefined,
    async onEvent(event: TurnEvent): Promise<DecisionLine | undefined> {
      if (event.type === 'plan') plan = event.plan;
      if (event.type !== 'proposal') return undefined;
      const reason =
        'This agent is the overseer of another agent, so it cannot propose actions. Write a plan event with instructions for the other agent.';
      return addMessage({ type: 'decision', proposal: event.id, outcome: 'refused', reason });
    },
  };
  const outcome = await runAgentProgram(program, deps);
  signal.throwIfAborted();
  if (violation !== undefined) return applyOverseerAnswer(violation);
  if (outcome.status === 'cancelled')
    return applyOverseerAnswer(`the overseer was revoked (show why with "mandate agents show ${overseer.id}")`);
  if (outcome.status === 'failed') return applyOverseerAnswer(describeTurnFailure(outcome));
  return applyOverseerAnswer(
    plan ??
      'the overseer ended its turn without a plan event. Its program must write a plan event before the done event.',
  );
}
