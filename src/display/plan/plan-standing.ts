import type { InboxItem } from '../../contract/approval/request.ts';
import type { AppliedPlan, PlanHold, PlanPosition } from '../../contract/run/applied-plan.ts';
import { missingVotesText } from '../../policy/approval/sentences.ts';
import { describeVote, hasRequestedChanges } from '../../policy/review/requested-changes.ts';
import { ensureEndPunctuation } from '../../values/plain-text.ts';

/** How a plan stands now. Every page, command and message that says so renders this. */
export interface PlanStanding {
  readonly state: PlanState;
  readonly kind: 'running' | 'open' | 'unknown' | 'done' | 'failed' | 'rejected' | 'expired' | 'idle';
  /** At most three words. */
  readonly label: string;
  /** Starts with the label: `Stopped at step 3`, or `Rejected by ana: too much`. */
  readonly text: string;
  /** Whole sentences. */
  readonly reason?: string;
  /** Set if the reason is an error, which may be a service's own text. */
  readonly isError?: true;
  /** The step that the reason is about. Its own standing has that reason too. */
  readonly step?: number;
  /** What holds its steps, or would once it's approved. */
  readonly hold?: PlanHold;
  /** The request of the stage's next plan. */
  readonly successorId?: string;
  readonly next: readonly PlanMove[];
}

/** What a person can do about a plan. */
export type PlanMove =
  | { readonly do: 'decide_step' | 'reconcile'; readonly step: number; readonly actionId: string }
  | { readonly do: 'resume'; readonly scope: PlanHold['scope'] }
  | { readonly do: 'open_successor'; readonly requestId: string };

export interface PlanFacts extends Pick<AppliedPlan, 'stop' | 'position'> {
  /** Missing for a plan from a run's view, which only has the approved ones. */
  readonly request?: PlanDecision;
  /** Set while its agent hasn't begun to apply it. Retention erases the progress too. */
  readonly lacksProgress?: boolean;
  /** Set until its agent has taken note of the decision. */
  readonly isAwaited?: boolean;
  /** Undefined if the agent is unknown. */
  readonly hasAgentEnded?: boolean | undefined;
  readonly successorId?: string | undefined;
}

type PlanDecision = Pick<InboxItem, 'status' | 'default' | 'allowedBy' | 'votes' | 'needs' | 'withdrawal'>;

const LOOKS = {
  waiting: ['open', 'Needs a decision'],
  sent_back: ['rejected', 'Changes requested'],
  rejected: ['rejected', 'Rejected'],
  expired: ['expired', 'Expired'],
  replaced: ['idle', 'Replaced'],
  withdrawn: ['idle', 'Withdrawn'],
  /** Also a plan in words, which has no steps to follow. */
  approved: ['done', 'Approved'],
  rechecking: ['running', 'Rechecking'],
  held: ['open', 'On hold'],
  running: ['running', 'Running'],
  step_waiting: ['open', 'Waiting'],
  unknown: ['unknown', 'Needs an operator'],
  stopped: ['idle', 'Stopped'],
  partly_done: ['unknown', 'Partly done'],
  done: ['done', 'Done'],
} as const satisfies Record<string, readonly [PlanStanding['kind'], string]>;

export type PlanState = keyof typeof LOOKS;

type Judged = Pick<PlanStanding, 'state'> &
  Partial<Pick<PlanStanding, 'label' | 'reason' | 'isError' | 'step'>> & { readonly suffix?: string };
type OpenStep = NonNullable<PlanPosition['open']>[number];

const RECHECKS = {
  reading: "Mandate is repeating the agent's reads before the first step.",
  changed: 'What the agent read has changed. The plan only runs if the agent keeps it.',
};

export function getPlanStanding(facts: PlanFacts): PlanStanding {
  const { request, position = {}, successorId } = facts;
  const { suffix = '', ...judged } = (request && judgeUnapproved(request, facts)) ?? judgeApproved(facts);
  const [kind, usualLabel] = LOOKS[judged.state];
  const { label = usualLabel } = judged;
  const hold = ['waiting', 'held', 'running', 'step_waiting', 'unknown'].includes(judged.state) && position.hold;
  const next: PlanMove[] = [
    ...(position.open ?? []).flatMap(toMove),
    ...(hold ? [{ do: 'resume', scope: hold.scope } as const] : []),
    ...(successorId === undefined ? [] : [{ do: 'open_successor', requestId: successorId } as const]),
  ];
  const successor = successorId !== undefined && { successorId };
  return { ...judged, kind, label, text: label + suffix, ...(hold && { hold }), ...successor, next };
}

/** Returns undefined if the plan was approved. */
function judgeUnapproved(request: PlanDecision, facts: PlanFacts): Judged | undefined {
  const { status, votes, withdrawal } = request;
  switch (status) {
    case 'approved':
      return undefined;
    case 'pending':
    case 'suspended':
      return { state: 'waiting', reason: `It needs ${missingVotesText(request)}.` };
    case 'expired':
      return request.default === 'approve'
        ? undefined
        : { state: 'expired', suffix: ': no decision before the deadline' };
    case 'superseded':
      return { state: 'replaced', suffix: ': a newer request takes its place' };
    case 'cancelled':
      return {
        state: 'withdrawn',
        reason: ensureEndPunctuation(withdrawal ?? 'It was cancelled before anyone decided'),
      };
    case 'rejected': {
      const objections = votes.filter(({ verdict }) => verdict === 'reject');
      const suffix = objections
        .map((vote) => ` by ${vote.by}: ${describeVote(vote).reason ?? 'no reason given'}`)
        .join(';');
      return hasRequestedChanges(votes)
        ? { state: 'sent_back', suffix, ...explainRevision(facts) }
        : { state: 'rejected', suffix };
    }
  }
}

function explainRevision({ successorId, hasAgentEnded }: PlanFacts): Pick<Judged, 'reason'> {
  if (successorId !== undefined) return { reason: 'The agent has revised the plan.' };
  if (hasAgentEnded === undefined) return {};
  return { reason: hasAgentEnded ? 'The work ended without a revised plan.' : 'The agent is revising the plan.' };
}

function judgeApproved(facts: PlanFacts): Judged {
  const { stop, position = {} } = facts;
  if (facts.lacksProgress) return judgeUnstarted(facts);
  if (stop?.cause === 'withdrawn') return { state: 'withdrawn', suffix: ' before it started', reason: stop.reason };
  if (stop !== undefined) {
    const { step, cause, reason } = stop;
    const stopped = { state: 'stopped', suffix: ` at step ${step}`, step, reason } as const;
    return cause === 'rejected' ? stopped : { ...stopped, isError: true };
  }
  const { due, open = [], hold, recheck } = position;
  if (position.isAbandoned) return { state: 'stopped', suffix: ` at step ${due}`, reason: 'Its agent has ended.' };

  // A step that was set aside only holds up the plan at its end.
  const current = open.find(({ step }) => step === due) ?? (due === undefined ? open.find(isUnknown) : undefined);
  if (current !== undefined && isUnknown(current)) return { state: 'unknown', ...explainWait(current) };
  if (due === undefined) return { state: position.hasMissedSteps ? 'partly_done' : 'done' };
  if (current?.isExecuting) return { state: 'running', step: due, reason: `Step ${due} is running.` };
  if (current?.cause === 'decision')
    return { state: 'step_waiting', label: 'Needs a decision', ...explainWait(current) };
  if (hold !== undefined) return { state: 'held' };
  if (recheck !== undefined) return { state: 'rechecking', reason: RECHECKS[recheck] };
  if (current?.cause === undefined) return { state: 'running', step: due, reason: `Step ${due} is next.` };
  return { state: current.cause === 'frozen' ? 'held' : 'step_waiting', ...explainWait(current) };
}

function judgeUnstarted({ request, isAwaited, hasAgentEnded, position }: PlanFacts): Judged {
  if (isAwaited && hasAgentEnded)
    return { state: 'stopped', suffix: ' before it started', reason: 'Its agent has ended.' };
  if (isAwaited && position?.hold !== undefined) return { state: 'held' };
  if (request?.allowedBy !== undefined) return { state: 'approved', label: 'Allowed', suffix: ' by the rules' };
  return { state: 'approved', suffix: request?.status === 'expired' ? ': no decision before the deadline' : '' };
}

function explainWait({ step, waitsFor }: OpenStep): Pick<Judged, 'step' | 'reason'> {
  return { step, reason: `Step ${step} is waiting for ${waitsFor}.` };
}

function isUnknown({ cause }: OpenStep): boolean {
  return cause === 'unknown_outcome' || cause === 'restored';
}

function toMove(open: OpenStep): PlanMove[] {
  const { step, actionId, cause } = open;
  if (isUnknown(open)) return [{ do: 'reconcile', step, actionId }];
  return cause === 'decision' ? [{ do: 'decide_step', step, actionId }] : [];
}
