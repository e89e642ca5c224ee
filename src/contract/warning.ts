/**
 * Something that approvers should know before they decide. Programs read `text` in a request's `context.concern` or
 * `context.found`, while screens and logic use the code and its values. Those are stored in `question.warnings`, because
 * the context belongs to the requester, and goes into the ledger.
 */
export type Warning = { readonly text: string } & (
  | PossibleDuplicates
  | { readonly code: 'already_ran' | 'may_have_run'; readonly at: string; readonly cause?: OutdatedCause }
  /** An identical MCP call has run and its answer was lost, or it had no answer yet. */
  | { readonly code: 'answer_lost' | 'unanswered' }
  /** An identical MCP call has ended with an error. `erred` leaves its outcome open. */
  | { readonly code: 'erred' | 'failed'; readonly error: string }
  | { readonly code: 'facts_changed'; readonly paths: readonly string[]; readonly more: number }
  | { readonly code: 'tool_new' | 'tool_changed'; readonly diff: string }
  | { readonly code: 'gap'; readonly from: string; readonly until: string }
  | { readonly code: 'restored'; readonly backupAt: string }
  /** Meant for the developer, so approvers don't see it. */
  | { readonly code: 'advice' }
  /** Shown as it's written. */
  | { readonly code: 'other' }
  /** The same. It says why the approval of an exact plan doesn't cover an action, which may be no cause for concern. */
  | { readonly code: 'outside_plan'; readonly isRoutine?: true }
  /** The same, but labelled as a possible duplicate of the actions in `ids`. */
  | {
      readonly code: 'similar_action';
      readonly ids?: readonly string[];
      /** Identical actions that are about to run. An approval accepts them too, but they're no reason to ask. */
      readonly dueIds?: readonly string[];
      /** The actions that a plan's later steps repeat. */
      readonly laterIds?: readonly string[];
    }
  /** Stored without a code, by 0.5.0 or earlier. */
  | { readonly code: 'legacy' }
);

/** Why the stored result of an identical call may no longer apply. */
export type OutdatedCause = 'age' | 'other_arguments' | 'other_facts';

export interface PossibleDuplicates {
  readonly code: 'possible_duplicate';
  /** The actions that the call may duplicate. */
  readonly ids: readonly string[];
  /** Those that were approved already, each by the ID of the action that received the approval. */
  readonly approvedIds: readonly string[];
}
