// What people read about the unknown outcome of an action that Mandate executes. Pages, terminals and alerts only lay it out.
import type { ActionErrorCode, StoredError } from '../../contract/dispatch/error-cause.ts';
import type { DraftState } from './draft-state.ts';

export interface UnknownExplanation {
  /** One sentence. */
  readonly why: string;
  /** Missing if the time isn't known, as after a restore. */
  readonly sent: { readonly label: string; readonly at: string } | undefined;
  /** Other people's words, and the answer of the kind's lookup. */
  readonly quotes: readonly { readonly label: string; readonly text: string }[];
  readonly check: string;
}

export interface StoredUnknown extends StoredError, Partial<Pick<DraftState, 'begunAtMs' | 'restoredFrom'>> {
  /** The time of the claim, for readers without the stored action. */
  readonly startedAt?: string | undefined;
}

interface Wording {
  readonly why: string;
  /** Introduces the quote. Missing if nobody has said anything. */
  readonly label?: string;
  readonly check?: string;
  readonly advice?: string;
  /** Set if the call has certainly left Mandate. */
  readonly isSent?: true;
}

const CHECK = 'Check in the system it was sent to whether it took effect, fully or in part.';
const CHECK_LATER =
  'It may still be running. Once it has ended, check in the system it was sent to whether it took effect.';

/** Comes once before the steps whose items were set aside. */
export const ABOUT_SET_ASIDE =
  "Whatever the answer, the plan won't run the later steps of these items. Its agent continues once each has an answer.";

const ATTEMPTS: Readonly<Partial<Record<ActionErrorCode, Wording>>> = {
  returned_error: {
    why: "The tool returned an error that doesn't say whether anything changed.",
    label: 'Its answer',
    advice: 'If the errors of this tool never change anything, set "returnedError: failed" for it.',
    isSent: true,
  },
  guessed_error: {
    why: 'The result looks like an error, but may be a success.',
    label: 'Its answer',
    isSent: true,
  },
  reported_loss: {
    why: "The tool answered, but couldn't confirm its own result.",
    label: 'Its answer',
    check: CHECK_LATER,
    isSent: true,
  },
  timed_out: {
    why: 'No answer came in time.',
    check: CHECK_LATER,
    advice: 'If this action needs longer, raise its "timeoutSeconds".',
  },
  unanswered: { why: 'The call ended without a result.', label: 'Error', check: CHECK_LATER, isSent: true },
  worker_lost: { why: "Mandate's executor stopped responding during the action.", check: CHECK_LATER },
};

const OTHERS: Readonly<Partial<Record<ActionErrorCode, Wording>>> = {
  activity_open: { why: "It hasn't finished yet.", label: 'Status', check: CHECK_LATER },
  restored: { why: 'Mandate was restored from a backup, and this may already have happened.', label: 'Details' },
};

const UNCODED: Wording = { why: 'Mandate got no result that says whether it worked.', label: 'Error' };

// Only MCP servers have these settings.
const MCP_ADVICE: Readonly<Partial<Record<ActionErrorCode, string>>> = {
  returned_error: 'If only some are harmless, add a pattern for those to the server\'s "nothingHappened".',
  guessed_error:
    'If this answer means that nothing changed, add a pattern for it to the server\'s "nothingHappened". If it\'s a success, set "errors: []".',
};

/** Returns whether a code says how an attempt ended, which no later lookup changes. */
export function isAttemptCode(code: ActionErrorCode): boolean {
  return code in ATTEMPTS;
}

export function describeUnknownOutcome(stored: StoredUnknown): UnknownExplanation {
  // The ledger has no quote, and neither has every cause. The stored sentence then stands in for it.
  const { code = 'other', quote = stored.error, lookUp } = stored.errorCause ?? {};
  const { why, label, check = CHECK, isSent } = ATTEMPTS[code] ?? OTHERS[code] ?? UNCODED;
  const at = findSentAt(stored);
  return {
    why,
    sent: at === undefined ? undefined : { label: isSent ? 'Sent' : 'Started', at },
    quotes: [
      ...(label && quote ? [{ label, text: quote }] : []),
      ...(lookUp ? [{ label: 'Lookup', text: lookUp }] : []),
    ],
    check,
  };
}

/** Names the settings that would avoid this next time. It comes last, and only operators read it. */
export function adviseOnSettings(draft: DraftState): string | undefined {
  const code = draft.errorCause?.code ?? 'other';
  const isMcp = draft.adjustments?.pinDigest !== undefined;
  return [ATTEMPTS[code]?.advice, isMcp && MCP_ADVICE[code]].filter(Boolean).join(' ') || undefined;
}

export function findSentAt({ errorCause, begunAtMs, startedAt, restoredFrom }: StoredUnknown): string | undefined {
  if (errorCause?.sentAt !== undefined) return errorCause.sentAt;
  // A claim that a restore has lost gets the time of its recovery.
  if (errorCause?.code === 'restored' || restoredFrom !== undefined) return undefined;
  return begunAtMs === undefined ? startedAt : new Date(begunAtMs).toISOString();
}

/** Returns the cause and the other side's words, for a line in a list. */
export function summarizeUnknown(stored: StoredUnknown): string {
  const { why, quotes } = describeUnknownOutcome(stored);
  return [why, ...quotes.map(({ label, text }) => `${label}: ${text}`)].join(' ');
}
