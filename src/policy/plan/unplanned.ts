import type { Action } from '../../contract/action.ts';
import { canonicalize } from '../../contract/canonical.ts';
import { redactSecrets } from '../../values/secrets.ts';
import type { AgentRecord, PlannedAgent } from '../agent/record.ts';
import { describeStop, listRemainingSteps } from './progress.ts';
import type { ListedStep } from './state.ts';

const MAX_NAMED = 3;

/**
 * Says why an action outside the plan needs approval. That's routine, unless it may be an unticked step in other words,
 * or a restore has left it open whether a step ran.
 */
export function explainUnplanned(agent: PlannedAgent, action: Action): { text: string; isRoutine: boolean } {
  const unticked = listSimilarUnticked(agent, action).map(({ step }) => `“${redactSecrets(step.title)}”`);
  const more = unticked.length > MAX_NAMED ? ` and ${unticked.length - MAX_NAMED} more` : '';
  const sentences = [
    `The ${agent.planProgress?.allowedBy ? 'plan' : "plan's approval"} doesn't cover this action.`,
    mentionStop(agent),
    unticked.length > 0 && `The plan was approved without ${unticked.slice(0, MAX_NAMED).join(', ')}${more}.`,
  ];
  const isRoutine = unticked.length === 0 && agent.planProgress?.stop?.cause !== 'lost';
  return { text: sentences.filter(Boolean).join(' '), isRoutine };
}

/** A step's own error is among the run's earlier actions, for as long as it matters. */
function mentionStop(agent: AgentRecord): string | undefined {
  const stop = agent.planProgress?.stop;
  if (stop === undefined) return agent.planProgress?.missed && 'The plan left some of its items unfinished.';
  return stop.cause === 'lost' || stop.cause === 'redirected' || stop.cause === 'withdrawn'
    ? describeStop(agent)
    : `The plan stopped at step ${stop.step}.`;
}

/** An action that takes up an approved step is no attempt at an unticked one. */
function listSimilarUnticked(agent: PlannedAgent, action: Action): ListedStep[] {
  const { stepList, planProgress } = agent;
  const unticked = (stepList?.steps ?? []).filter(
    ({ step }, index) => planProgress?.skip.includes(index + 1) && step.action.kind === action.kind,
  );
  const remaining = listRemainingSteps(agent).filter(({ step }) => step.action.kind === action.kind);
  const hasSame = (part: 'target' | 'payload', { step }: ListedStep): boolean =>
    canonicalize(step.action[part]) === canonicalize(action[part]);
  if (remaining.some((each) => hasSame('target', each) && hasSame('payload', each))) return [];
  const isCorrection = remaining.some((each) => hasSame('target', each));
  return isCorrection ? unticked.filter((each) => hasSame('target', each)) : unticked;
}
