import type { CallRequest } from '../../policy/call/call-request.ts';
import type { OutdatedRun } from '../../policy/call/call-state.ts';
import type { LaterCall } from '../../policy/call/later-call.ts';
import type { ClaimFacts, RestoreObstacle } from '../../policy/dispatch/obstacle.ts';
import type { SessionStatus } from '../../store/agent/agent-sessions.ts';
import type { StoredCall } from '../../store/call/tool-calls.ts';
import type { WatchedRun } from '../../store/call/watched-calls.ts';
import type { Progress } from './progress.ts';
import type { Ruling } from './ruling.ts';

// A call is what an agent sends, perhaps many times. Duplicate calls share one stored action. The code also calls its
// row a request: `draft` says what is done and how far that has come, and `question` has the votes if people were
// asked.

/** Everything that the next step of a call depends on. */
export type Situation =
  /** A poller's call has ended without its action, or its outcome is delivered. */
  | { readonly is: 'gone' }
  /** The action belongs to another session, and the rules deny this one access to it. */
  | (Known & { readonly is: 'barred'; readonly action: StoredCall; readonly denial: Ruling })
  /** The action has been claimed or has ended, so the rules no longer matter. */
  | (Known & { readonly is: 'claimed'; readonly action: StoredCall })
  /** The caller's look-up of its `context` has failed. */
  | (Known & { readonly is: 'without facts' })
  /**
   * The facts in `context` are out of date: they were looked up before the call waited for its approval, or for order
   * 7, which an approver has since changed to order 8.
   */
  | (Known & { readonly is: 'stale' })
  | NewSituation
  | PendingSituation
  | ApprovedSituation;

export interface NewSituation extends Judged {
  readonly is: 'new';
  readonly action?: undefined;
}

export interface PendingSituation extends Judged {
  readonly is: 'pending';
  readonly action: StoredCall;
}

export interface ApprovedSituation extends Judged {
  readonly is: 'approved';
  readonly action: StoredCall;
  readonly approval: ApprovalFacts;
}

/** The stored actions that concern a call. */
export interface Found {
  readonly stop?: SessionStatus['stop'] | undefined;
  /** The action that answers the call. */
  readonly action?: StoredCall | undefined;
  /** The latest action of a duplicate call. */
  readonly latest?: StoredCall | undefined;
  /** Set if the call's key belongs to other arguments that await their retry. */
  readonly retrying?: StoredCall | undefined;
  /** The request in which people have approved a duplicate call for the whole session. A new action inherits that. */
  readonly sessionApproval?: CallRequest | undefined;
  /** The latest action that has executed the same arguments. */
  readonly sameArguments?: StoredCall | undefined;
  /** Set if the same arguments have run, and neither their result nor a request about that run answers the call. */
  readonly outdated?: OutdatedRun | undefined;
  /** Set if a call of the same tool was sent back in the session. */
  readonly followsDraft?: boolean | undefined;
  /** Set for the call of a poller. */
  readonly due?: LaterCall | undefined;
  /** The action of `due`, or the call's own last attempt, if a new action must replace it. */
  readonly replaced?: StoredCall | undefined;
}

/** What is known about a call before the rules judge it. */
export interface Known extends Found {
  readonly progress: Progress;
  /** Set if the action belongs to another session, and the rules don't deny this one its own call. */
  readonly isGuest?: true | undefined;
}

export interface Judged extends Known {
  /** What the rules say now. */
  readonly ruling: Ruling;
  /** Set if a call with the same key ran while its agent was only watched, and asked for no permission. */
  readonly watched?: WatchedRun | undefined;
}

/** What may still keep an approved action from its claim. */
export interface ApprovalFacts {
  readonly claim: ClaimFacts;
  /** Why people's approval no longer counts. */
  readonly lapse?: string | undefined;
  /** False if the caller has gone, or only asks how its action stands. */
  readonly mayClaim: boolean;
  /** Set if the model repeats a call with `later` while an earlier one of its session has yet to finish. */
  readonly awaitsTurn?: boolean | undefined;
  /** Set for a call that neither claims nor waits, while a pause holds its action. */
  readonly isPaused?: boolean;
  /** The budget that has no room for the call. */
  readonly exceeded?: string | undefined;
  readonly restore?: RestoreObstacle | undefined;
}
