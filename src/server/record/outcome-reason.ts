import type { Deferral } from '../../contract/dispatch/dispatch.ts';
import { rewordReason } from '../../judge/display/reword.ts';
import type { DraftState } from '../../policy/dispatch/draft-state.ts';

/** Why an action ended or waits. */
export interface OutcomeReason {
  /** In plain words. */
  readonly reason?: string;
  /** The stored text, if it has more for an operator or a developer. It belongs in a fold. */
  readonly detail?: string;
}

/** Stored texts that these phrases replace completely. */
const REPLACED: readonly (readonly [RegExp, string])[] = [
  [/^The approval expired before the agent/, "it was approved, but the agent didn't carry it out in time"],
  [/^Another request replaced request /, 'a newer request replaces it'],
  [/^Request .* was cancelled before a decision/, 'it was cancelled before anyone decided'],
  [/^The action was cancelled before an executor/, 'it was cancelled before it started'],
  [/^The action was not executed, because run /, 'its run ended first'],
  [/^The facts of this call have changed/, 'the facts changed, so a new request replaces it'],
  [/^A reworded call has started/, 'a possible duplicate started after the approval, so a new request replaces it'],
  [/^The rules now have other terms/, 'the rules changed, so a new request replaces it'],
  [/^Action \S+ has executed the same arguments/, 'the same thing was already done in another request'],
];

/** Stored texts that these phrases only summarize. */
const SUMMARIZED: readonly (readonly [RegExp, string])[] = [
  [/^No approver decided/, 'no decision before the deadline'],
  [/^The action expired/, "it didn't start in time"],
  [/^The workflow of request /, 'it was stopped before it started'],
  [/^Mandate could not reach its Temporal|^The tool was not started/, 'Mandate was unavailable'],
  [/^The agent did not report the outcome/, "the agent didn't report back in time"],
  [
    /^The (?:backup of|database was restored)/,
    'Mandate was restored from a backup, and this may already have happened',
  ],
  [/\bE(?:SOCKET)?TIMEDOUT\b/, "the other service didn't answer in time"],
  [/\bE(?:CONN[A-Z]+|NOTFOUND|AI_AGAIN|PIPE|HOSTUNREACH)\b/, 'the connection to the other service failed'],
];

const WAITS: Readonly<Record<Deferral['result'], string>> = {
  debounced: "it's waiting for a rate limit",
  deferred_thermal: "it's waiting because too many actions ran in a short time",
  circuit_open: "it's waiting because earlier actions of this kind failed",
  frozen: "it's on hold until an operator lets it continue",
  nothing_started: "Mandate hasn't been able to start it yet",
};

// Error codes, code, addresses, IDs, and the parts and commands of Mandate.
const TECHNICAL =
  /(?:^|HTTP |status |code )[45]\d\d\b|\b[A-Z]{5,}\b|\w(?:Error|Exception)\b|[{}\n=_]|\w\(|:\/\/|[\w-]{20,}|Temporal|\b(?:worker|workflow|executor|schema)|\bmandate [a-z]|\bline \d/;

/** Rewords an action's stored error. A tool's own error stays in sight if it reads like "the card was declined". */
export function explainStoredError(stored: string): OutcomeReason {
  if (/^(?:Rejected|Changes requested|Withdrawn) by /.test(stored)) return { reason: removeRequestIds(stored) };
  const [, because] = /^Rule .*? now denies this call: (.*)$/s.exec(stored) ?? [];
  if (because !== undefined) return { reason: `it's no longer allowed (${rewordReason(because)})`, detail: stored };

  const replacement = REPLACED.find(([pattern]) => pattern.test(stored));
  if (replacement !== undefined) return { reason: replacement[1] };
  const summary = SUMMARIZED.find(([pattern]) => pattern.test(stored));
  if (summary !== undefined) return { reason: summary[1], detail: stored };
  return TECHNICAL.test(stored) || mayQuoteCents(stored) ? { detail: stored } : { reason: stored };
}

export function explainDeferral({ result, reason }: NonNullable<DraftState['deferred']>): OutcomeReason {
  return { reason: WAITS[result], detail: reason };
}

function mayQuoteCents(error: string): boolean {
  const isAboutMoney = /amount|balance|limit|total|exceed|refund|pay|charge|cents|max|funds/i.test(error);
  return isAboutMoney && /(?<![\w#-]|order |invoice )\d{3,}/i.test(error);
}

function removeRequestIds(rejection: string): string {
  return rejection
    .replaceAll(/\(in request [\w-]+\)/g, '(in an earlier request)')
    .replace(/, with: mandate ask-again \S+$/, '.');
}
