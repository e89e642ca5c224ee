import { z } from 'zod';
import type { Confidence, HandlerResult, Recommendation } from '../../contract/enforcement.ts';
import { summarizeIssues } from '../../contract/issues.ts';
import { JsonObject } from '../../contract/json.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { toSafeText } from '../../values/plain-text.ts';
import { createCorrectiveResult, markAsBlocked } from './corrective-result.ts';
import { findIntervention, OBSERVE, requireIntervention, type Ladder } from './ladder.ts';
import type { Recommended } from './recommendation.ts';

/** The return value of a handler, or a description of its failure. */
export type HandlerAnswer = { readonly given: unknown } | { readonly fault: string };

/** The treatment of an action. */
export interface Enforced {
  /** The name of the handler that chose the treatment. */
  readonly handler: string;
  readonly intervention: string;
  readonly dispatches: boolean;
  /** People have to approve the action first. */
  readonly approval: boolean;
  readonly reason: string;
  readonly note?: string;
  readonly substitute?: JsonObject;
}

/** The treatment of an action and its differences from the policy. */
export interface JudgedAction extends Enforced {
  readonly confidence: Confidence;
  /** Whether the action is executed only because of the run's mode or the handler. */
  readonly spared: boolean;
}

/**
 * Returns the record of a treatment. If the action is executed with an intervention other than OBSERVE, the record
 * contains a note for the agent.
 */
export function toJudgedAction(treated: Enforced, { confidence, decided }: Recommended, ladder: Ladder): JudgedAction {
  const { note, ...others } = treated;
  const { dispatches, intervention, reason } = treated;
  const isTold = dispatches && intervention !== OBSERVE;
  const spared = dispatches && findIntervention(ladder, decided)?.dispatches === false;
  return { ...others, confidence, spared, ...(isTold && { note: note ?? reason }) };
}

const Answered = z.object({
  intervention: z.string(),
  note: z.string().optional(),
  reason: z.string().optional(),
  substitute: JsonObject.optional(),
  approval: z.boolean().optional(),
});

const MAX_REASON = 1_000;

/** Applies the answer of a handler. Without a valid answer the recommendation applies, and its reason names the fault. */
export function applyHandlerAnswer(
  handler: string,
  answer: HandlerAnswer,
  recommendation: Recommendation,
  ladder: Ladder,
): Enforced {
  const ignoreHandler = (why: string): Enforced => {
    const reason = `${recommendation.reason} (the policy applies: ${why})`;
    return treatAction(handler, { intervention: recommendation.intervention, reason }, recommendation, ladder);
  };
  if ('fault' in answer) return ignoreHandler(`handler ${handler} failed: ${answer.fault}`);
  const read = Answered.safeParse(answer.given);
  if (!read.success) {
    const known = ladder.rungs.map(({ name }) => name).join(', ');
    const fault = summarizeIssues(read.error, answer.given);
    return ignoreHandler(`handler ${handler} returned an invalid answer: ${fault}; allowed interventions: ${known}`);
  }
  const { intervention, substitute, approval = false } = read.data;
  const rung = findIntervention(ladder, intervention);
  if (rung === undefined || rung.rank > (findIntervention(ladder, recommendation.intervention)?.rank ?? 0)) {
    return ignoreHandler(
      `handler ${handler} returned the intervention ${intervention}; allowed: ${recommendation.intervention} or a milder one`,
    );
  }
  const { name, dispatches } = rung;
  if (dispatches && (approval || substitute !== undefined)) {
    return ignoreHandler(
      `handler ${handler} returned ${approval ? 'an approval' : 'a substitute'} with the intervention ${name}, which executes the action; leave out the ${approval ? 'approval' : 'substitute'}`,
    );
  }
  return treatAction(handler, read.data, recommendation, ladder);
}

function treatAction(
  handler: string,
  chosen: z.infer<typeof Answered>,
  recommendation: Recommendation,
  ladder: Ladder,
): Enforced {
  const { intervention, note, reason = recommendation.reason, substitute, approval = false } = chosen;
  const { name, dispatches, substitutes } = requireIntervention(ladder, intervention);
  return deepFreeze({
    handler,
    intervention: name,
    dispatches,
    approval,
    reason: toSafeText(reason, MAX_REASON),
    ...omitUndefined({ note }),
    ...(substitutes && { substitute: markAsBlocked(substitute ?? createCorrectiveResult(recommendation)) }),
  });
}

/** The built-in handlers, which cannot fail. */
export const BUILT_IN = {
  /** Records the recommendation without applying it. */
  observe: () => ({ intervention: OBSERVE }),
  /** Applies the recommendation. */
  enforce: ({ intervention }) => ({ intervention }),
  /** Asks people instead of withholding an action. */
  ask: ({ intervention }, ladder) => ({
    intervention,
    approval: findIntervention(ladder, intervention)?.dispatches !== true,
  }),
} as const satisfies Record<string, (asked: Recommendation, ladder: Ladder) => HandlerResult>;

function deepFreeze<T>(value: T): T {
  if (typeof value !== 'object' || value === null) return value;
  Object.values(value).forEach(deepFreeze);
  return Object.freeze(value);
}
