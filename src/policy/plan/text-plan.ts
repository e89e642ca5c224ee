import type { AgentRunInput } from '../../contract/agent/agent.ts';
import type { Plan } from '../../contract/agent/plan.ts';
import { isFullyReversible } from '../../contract/dispatch/kinds.ts';
import { readApproval, type ActionRule } from '../../contract/run/pipeline.ts';
import { ANY_REVERSIBLE_KIND, type StandingApproval } from '../../contract/standing-approval.ts';
import { nameToolInWords } from '../../values/label.ts';
import { doesPlanAllowKind } from '../agent/plan.ts';

type Stage = Pick<AgentRunInput, 'runId' | 'stage'>;
type Standing = Pick<StandingApproval, 'scope'>;

/** Says what approving a plan that isn't exact doesn't guarantee. `standing` has the standing approvals in force. */
export function explainTextPlan(plan: Plan, spec: Stage, standing: readonly Standing[]): string {
  const allowed = spec.stage.actions.filter(({ kind }) => doesPlanAllowKind(plan, kind));
  const list = (lead: string, matches: (rule: ActionRule) => boolean): string[] => {
    const names = allowed.filter(matches).map(({ kind }) => nameToolInWords(kind));
    return names.length === 0 ? [] : [`${lead}: ${names.join(', ')}.`];
  };
  return [
    plan.actions === undefined
      ? "This plan's text isn't enforced, so the agent can do more than it says."
      : "This plan's text isn't enforced. Its list of actions limits what the agent does, but not how often.",
    ...list('Can run without asking', (rule) => readApproval(rule) === 'none'),
    ...list('Can run without asking if the rules allow it', (rule) => readApproval(rule) === 'rules'),
    ...list(
      'Can run under a standing approval',
      (rule) => readApproval(rule) !== 'none' && standing.some((each) => mayCover(each, rule.kind, spec)),
    ),
    ...list(
      'Can run if nobody decides in time',
      ({ approval }) => approval !== 'none' && approval.onTimeout === 'approve',
    ),
  ].join(' ');
}

function mayCover({ scope: { kinds, agents, run } }: Standing, kind: string, { runId, stage }: Stage): boolean {
  const hasKind = kinds.some((each) => each === kind || (each === ANY_REVERSIBLE_KIND && isFullyReversible(kind)));
  return hasKind && agents.includes(stage.agent.id) && (run ?? runId) === runId;
}
