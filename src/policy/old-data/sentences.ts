import type { Grounds, VerdictReason } from '../../contract/call/grounds.ts';
import type { ActionErrorCode, ErrorCause, StoredError } from '../../contract/dispatch/error-cause.ts';
import type { Warning } from '../../contract/warning.ts';

// Versions up to 0.5.0 stored and sent sentences without codes. This file recovers their meaning for the migration of
// rows, and where such data is read from the ledger or from Temporal, which can't be rewritten. Everything else reads
// the codes. Those sentences can no longer change, so don't add a pattern here or share one with a current message.

const TEMPORAL_AWAY = 'Mandate could not reach its Temporal server, so the tool was not started.';
const UNSTARTED = 'The tool was not started, because its caller did not get the permission in time.';
const LOST_CLAIM = 'The database was restored to a time before an earlier execution of this call.';

const ERRORS: readonly (readonly [RegExp, ActionErrorCode])[] = [
  [/^Withdrawn by /, 'withdrawn'],
  [/^The approval expired before the agent/, 'approval_unused'],
  [/^Another request replaced request /, 'superseded'],
  [/^Request .* was cancelled before a decision/, 'cancelled_undecided'],
  [/^The action was cancelled before an executor/, 'cancelled_unstarted'],
  [/^The action was not executed, because run /, 'run_ended'],
  [/^The facts of this call have changed/, 'facts_changed'],
  [/^A reworded call has started/, 'overtaken'],
  [/^The rules now have other terms/, 'rules_changed'],
  [/^Action \S+ has executed the same arguments/, 'already_done'],
  [/^No approver decided/, 'undecided'],
  [/^The action expired/, 'start_overdue'],
  [/^The workflow of request /, 'workflow_terminated'],
  [/^Mandate could not reach its Temporal|^The tool was not started/, 'unstarted'],
  [/^The agent did not report the outcome/, 'report_overdue'],
  [/^The (?:backup of|database was restored)/, 'restored'],
];

export function readErrorCause({ error = '', errorCause }: StoredError): ErrorCause {
  if (errorCause !== undefined) return errorCause;
  if (error.startsWith('Rejected by ')) return parseRejection(error);
  const [, because] = /^Rule .*? now denies this call: (.*)$/s.exec(error) ?? [];
  if (because !== undefined) return { code: 'now_denied', denial: { because, grounds: readGrounds({ because }) } };
  const [, code = 'other'] = ERRORS.find(([pattern]) => pattern.test(error)) ?? [];
  return { code };
}

function parseRejection(error: string): ErrorCause {
  const found = [...error.matchAll(/(?:^|; )Rejected by (.+?): (.*?)(?=; Rejected by |$)/gs)];
  const rejections = found.map(([, by = '', reason = '']) => ({ by, reason }));
  const [, rejectedIn] = /^.*\(in request ([\w-]+)\)/s.exec(error) ?? [];
  if (rejectedIn !== undefined) return { code: 'rejected_earlier', rejections, rejectedIn };
  const takeBack = rejections.find(({ reason }) => isLegacyTakeBack(reason));
  return { code: 'rejected', rejections, ...(takeBack && { takenBackBy: takeBack.by }) };
}

/** Only this error marks some claims that were given back. */
export function isLegacyGiveBack({ error, errorCause }: StoredError): boolean {
  return errorCause === undefined && error === TEMPORAL_AWAY;
}

/** Up to 0.4.0, only the error told a tool that was never started from one that failed. */
export function isLegacyUnstarted({ error, errorCause }: StoredError): boolean {
  return errorCause === undefined && error === UNSTARTED;
}

/** Format 4 stores a lost claim only as this error. */
export function isLegacyLostClaim({ error, errorCause }: StoredError): boolean {
  return errorCause === undefined && error === LOST_CLAIM;
}

/** For a rejection in a request without `takenBackBy`. */
export function isLegacyTakeBack(reason = ''): boolean {
  return reason.startsWith('the approval was taken back');
}

/** The named groups are the values. */
const REASONS: readonly (readonly [RegExp, Grounds['code']])[] = [
  [/^no line of the rules file matches this call$|^no rule names this call$/, 'no_rule'],
  [/^this agent has no rules file;/, 'no_rules_file'],
  [/^the rules file has mistakes, /, 'invalid_rules'],
  [/^the rules allow this call, but it may be a repeat$/, 'possible_duplicate'],
  [/^the rules allow this call, but its facts have changed$/, 'facts_changed'],
  [/^the condition cannot be evaluated \(.*?\), so it counts as met: (?<assumed>.*)/s, 'condition_failed'],
  [/^the condition cannot be evaluated /, 'condition_failed'],
  [/^the budget cannot count this call, /, 'budget_failed'],
  [/^the call exceeds the budget of (?<budget>.*)/s, 'over_budget'],
  [/^an approval is required by /, 'approval_rule'],
  [/^(?<approvedBy>.*) allowed this tool for the session in request \S+$/s, 'session_approval'],
  [/^(?<prefix>.*)the rules file allows this call$/s, 'rule_allows'],
  [/^(?<prefix>.*)the rules file requires an approval for this call$/s, 'rule_asks'],
  [
    /^(?<prefix>.*)the rules file denies this call; if you need the call, ask a person to change the rule$/s,
    'rule_denies',
  ],
];

export function readGrounds({ because, grounds }: VerdictReason): Grounds {
  if (grounds !== undefined) return grounds;
  for (const [pattern, code] of REASONS) {
    const match = pattern.exec(because);
    if (match !== null) return { code, ...match.groups };
  }
  return { code: 'other' };
}

/** Splits a call's stored concern into its possible duplicates and the rest, without the advice for the developer. */
export function readLegacyWarnings(
  stored: string | undefined,
  { repeatConcern = '', warning: advice = '' }: Partial<Record<'repeatConcern' | 'warning', string | undefined>> = {},
): Warning[] {
  const warnings: Warning[] = [];
  if (repeatConcern !== '') {
    const ids = [...repeatConcern.matchAll(/\(action ([\w-]+)\)/g)].map(([, id = '']) => id);
    const approved = /(?<!waits for approval|was rejected) \(action ([\w-]+)\)/g;
    const approvedIds = [...repeatConcern.matchAll(approved)].map(([, id = '']) => id);
    warnings.push({ code: 'possible_duplicate', text: repeatConcern, ids, approvedIds });
  }
  const text = stored?.replace(repeatConcern, '').replace(advice, '').trim();
  if (text) warnings.push({ code: 'legacy', text });
  return warnings;
}

export function readGateCode(error = ''): 'expired' | 'rejected' | undefined {
  if (error.startsWith('No approver decided before the deadline.')) return 'expired';
  return error.startsWith('Rejected by ') ? 'rejected' : undefined;
}
