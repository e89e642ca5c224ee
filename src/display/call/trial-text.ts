import type { TrialAnswer, TrialOutcome, Unchecked } from '../../contract/call/trial.ts';
import type { Permission } from '../../judge/rules.ts';
import { rewordForAuthor } from './author-reason.ts';
import { rewordReason } from './reword.ts';

/** The verdict that comes closest to each outcome. Only `allow` lets a call run now. */
export const OUTCOME_VERDICTS = {
  runs: 'allow',
  asks: 'ask',
  waits: 'ask',
  refused: 'deny',
  duplicate: 'deny',
} as const satisfies Record<TrialOutcome['outcome'], Permission>;

const UNCHECKED: Readonly<Record<Unchecked, string>> = {
  server: 'pauses, budgets, limits, approvers and earlier decisions, because no running Mandate could try the call',
  caller: 'pauses, budgets, limits, approvers and earlier decisions, which take an agent with a key',
  agent: 'what only applies to a particular agent, such as its pauses, limits and standing approvals',
  conversation: 'earlier calls and decisions in the same conversation',
  facts: 'the facts that the rules read, because none were given',
  pipeline: "the approvals that a pipeline adds, its run's earlier actions, and the kind's own check",
  kind: "the kind's schemas and key, because this server hasn't loaded it. It's assumed to be irreversible",
  hidden: "budgets, earlier calls and standing approvals that you can't see",
};

/** Completes "Not checked: ". */
export function nameUnchecked(unchecked: Unchecked): string {
  return UNCHECKED[unchecked];
}

/** Returns whether a trial has only confirmed the rules' verdict, whose own explanation then says more. */
export function confirmsVerdict({ outcome, cause, grounds }: TrialOutcome, verdict: Permission): boolean {
  const isOverruled = ['approval_rule', 'over_budget', 'possible_duplicate'].includes(grounds?.code ?? '');
  if (cause === 'shadow') return verdict === 'allow';
  return cause === 'rules' && !isOverruled && OUTCOME_VERDICTS[outcome] === verdict;
}

/** Says why a call would have its outcome, without a capital or a full stop. */
export function explainTrial(answer: TrialAnswer, formatTime: (iso: string) => string): string {
  const { cause, because, grounds, until } = answer;
  switch (cause) {
    case 'rules':
      // Whoever tests a rule needs its exact reason, such as which budget is spent.
      return grounds?.code === 'possible_duplicate' ? rewordReason(answer) : rewordForAuthor(answer);
    case 'shadow':
      return "the rules are in shadow mode, so they don't stop coding agents";
    case 'standing_approval':
      return 'a standing approval covers this call';
    case 'approved':
      return 'the same call has already been approved';
    case 'open_request':
      return 'the same call is already waiting for a decision';
    case 'gap':
      return "part of Mandate's record was lost, so every call needs approval until an operator closes the gap";
    case 'limit':
      return `a rate limit or a circuit breaker holds this call${until === undefined ? '' : ` until ${formatTime(until)}`}`;
    case 'restored':
      return 'Mandate was restored from a backup, so an operator has to confirm that this call has not run';
    case 'busy':
      return 'the same call is still running';
    case 'no_key':
      return 'the agent is disabled, or its keys have expired';
    case 'rejected':
      return 'an approver has rejected the same call';
    case 'key_taken':
      return 'another call with the same key has run or is still open';
    case 'done':
      return 'the same call has already run, so this one would get its result, unless the tool is repeatable';
    case 'outcome_unknown':
      return 'the same call was started earlier, and its outcome is unknown';
    case 'out_of_scope':
      return "the agent's trust tier doesn't permit this call";
    case 'cannot_ask':
      return "this call needs approval, but its approvers can't be asked";
    case 'revoked':
      return because || 'the agent is revoked';
    case 'paused':
    case 'stopped':
      return because || 'a pause holds this call';
    case 'warning':
    case 'other':
      return because || 'Mandate would not run this call';
  }
}
