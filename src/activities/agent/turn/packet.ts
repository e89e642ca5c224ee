import { Context } from '@temporalio/activity';
import type { ClarifiedPlan } from '../../../contract/agent/plan.ts';
import type { AgentPacket } from '../../../contract/agent/protocol.ts';
import { readApproval, type Tier } from '../../../contract/run/pipeline.ts';
import type { AgentRecord } from '../../../policy/agent/record.ts';
import { pickLowerTier } from '../../../policy/agent/tier.ts';
import { omitUndefined } from '../../../values/omit-undefined.ts';
import { redactSecretsIn } from '../../../values/secrets.ts';

/** Creates the packet for a turn. New instructions replace the stage's objective. */
export function createAgentPacket(
  { spec, phase, deferred, kills = 0, round, plan, feedback, planFeedback, comments }: AgentRecord,
  clarified: readonly ClarifiedPlan[],
  own: ClarifiedPlan | undefined,
  workspace: string,
  trusted: Tier,
): AgentPacket {
  const { runId, inputs, artifacts } = spec;
  const { name: stage, agent, actions } = spec.stage;
  const isExact = spec.stage.plan?.exact === true;
  const scope = own?.scope?.trim();
  const objective = [own?.objective.trim() || agent.objective, own?.adjustments.trim(), scope && `Scope: ${scope}`];
  const isComment = feedback?.cause === 'review' && agent.adapter === 'command';
  const sentBack = planFeedback ?? (isComment ? redactSecretsIn(feedback) : feedback);
  return {
    protocol: 1,
    runId,
    stage,
    agentId: agent.id,
    phase: phase === 'PLAN' ? 'PLAN' : 'EXECUTE',
    objective: objective.filter(Boolean).join('\n\n'),
    workspace,
    tier: pickLowerTier(trusted, agent.tier),
    actions: actions.map((rule) => ({ kind: rule.kind, needsApproval: isExact || readApproval(rule) !== 'none' })),
    turn: {
      attempt: Context.current().info.attempt + kills,
      ...omitUndefined({ deferred: deferred?.at(-1)?.reason, round }),
    },
    inputs,
    artifacts,
    ...omitUndefined({ plan, feedback: sentBack, comments: comments && [...comments] }),
    ...(clarified.length > 0 && { clarifiedPlans: [...clarified] }),
  };
}
