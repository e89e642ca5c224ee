import type { DecisionAnswer } from '../contract/approval/request.ts';
import type { Release } from '../contract/call/due.ts';
import type { Grounds, VerdictReason, CodedReason } from '../contract/call/grounds.ts';
import type { ActionErrorCode, ErrorCause, StoredError } from '../contract/dispatch/error-cause.ts';
import type { AlertWording, Notification } from '../contract/notification.ts';
import type { Warning } from '../contract/warning.ts';
import { asText } from '../values/own-value.ts';

// Versions up to 0.5.0 stored and sent sentences without codes. This file recovers their meaning, and only for data that
// has no code. Those sentences can no longer change, so don't add a pattern here or share one with a current message.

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

/** Returns why a decision's edit was refused, or undefined if the answer is about something else. */
export function readRefusedEdit({
  refusedEdit,
  message = '',
}: Pick<DecisionAnswer, 'refusedEdit' | 'message'>): CodedReason | undefined {
  if (refusedEdit !== undefined) return refusedEdit;
  const [, reason] = /^edits: the edited action is not allowed: (.*)/s.exec(message) ?? [];
  if (reason === undefined) return undefined;
  if (reason.includes('edited arguments need other approvers'))
    return { because: reason, grounds: { code: 'other_approvers' } };
  if (reason.startsWith('Rejected ')) return { because: reason, grounds: { code: 'rejected_earlier' } };
  const [, because = reason] = /^Rule .*? denies the edited arguments: (.*)\.$/s.exec(reason) ?? [];
  return { because, grounds: readGrounds({ because }) };
}

export function reportsMissingTool({ isToolMissing, error = '' }: Omit<Release, 'poller'>): boolean {
  return isToolMissing ?? /has no (?:governed )?tool /.test(error);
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

/** Returns a code with the same label as the first sentence of a stored warning. */
export function classifyLegacyWarning(stored: string): Warning['code'] {
  if (/^(?:This may be a reworded repeat|An equal call|A watched call)/.test(stored)) return 'possible_duplicate';
  return stored.startsWith('These facts have changed') ? 'facts_changed' : 'other';
}

const WARNINGS: readonly (readonly [RegExp, string])[] = [
  [/An equal call was already executed at /, 'The same call already ran on '],
  [/A watched call with the same key was already executed at /, 'The same call already ran on '],
  [/A watched call with the same key may have taken effect at /, 'The same call may already have run on '],
  [
    /An equal call took effect as action \S+, and its client may not know that/,
    'The same call already ran, but the agent may not know that',
  ],
  [
    /An equal call had no answer yet, so this one may be its retry/,
    "The same call hadn't finished yet, so this may be a retry",
  ],
  [/An equal call/g, 'The same call'],
  [/An approval executes it again/g, 'If you approve, it runs again'],
  [/An approval can execute it twice/, 'If you approve, it may run twice'],
  [/An approval also accepts the definition/, 'If you approve, you also accept its definition'],
  [/Mandate was restored, and has no record/, 'Mandate was restored from a backup and has no record'],
];

const UTC_TIME = /\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z/g;
const CHANGED_FACTS = /These facts have changed since this call was first judged: (.+?)( and \d+ more)?\.(?= |$)/;

export function rewordLegacyWarning(
  stored: string,
  format: Record<'time' | 'fact', (value: string) => string>,
): string {
  return WARNINGS.reduce((text, [pattern, replacement]) => text.replace(pattern, replacement), stored)
    .replaceAll(UTC_TIME, (time) => format.time(time))
    .replace(CHANGED_FACTS, (_, paths: string, more: string | undefined) => {
      const labels = paths.split(', ').map((path) => format.fact(path));
      return `These facts have changed since the first request: ${labels.join(', ')}${more ?? ''}.`;
    });
}

const SUMMED_BUDGET = /its budget of (\S+ of .+)\. Beyond it, approvers are asked\.$/;
const EXPIRED_REQUEST = /nobody decided in time\. The request has ended as expired\((\w+)\)\./;
const OVERDUE_TITLE = /^.*(?=: (?:no decision yet|nobody decided in time)\. )/s;
const EXPIRED_CALL = /^A call of .+? has expired without running: .*\.(?= It was a)/s;

/** Returns the wording of an alert that was queued before the upgrade. */
export function inferAlertWording(
  { class: type, subject, message, details }: Notification,
  describeExpiry: (applied: string) => string,
): AlertWording {
  const action = `${asText(details['kind'])} ${subject}`;
  switch (type) {
    case 'effect_unknown': {
      const short = message.replace(` is unknown: ${asText(details['error'])} Check`, ' is unknown. Check');
      return { named: splitAround(short, action), omitsError: message.startsWith('The outcome of ') };
    }
    case 'effect_refused': {
      const plain = message
        .replace(EXPIRED_CALL, () => `${action} has expired without running.`)
        .replace(/ was approved but not executed \(\w+\):/, " was approved but didn't run:");
      return { named: splitAround(plain, action) };
    }
    case 'request_overdue': {
      const reword = (text: string): string =>
        text.replace(EXPIRED_REQUEST, (_, applied: string) => describeExpiry(applied));
      if (!OVERDUE_TITLE.test(message)) return {};
      return { text: reword(message), named: ['', reword(message.replace(OVERDUE_TITLE, ''))] };
    }
    case 'approval_undelivered': {
      const text = message.replace(/ \(P\d\)(?= was delivered over)/, '');
      return { text, named: splitAround(text, `Request ${subject}`) };
    }
    case 'decision_refused':
    case 'order_refused': {
      const text = message.replace(/ was refused as \w+:/, ' was refused:');
      return { text, named: splitAround(text, `request ${asText(details['requestId'])}`) };
    }
    case 'limit_near': {
      const text = message.replace(SUMMED_BUDGET, "a budget. Once it's used up, calls need approval.");
      return { text, budget: SUMMED_BUDGET.exec(message)?.[1] };
    }
    default:
      return {};
  }
}

export function hasGateExpired(errorCode: string | undefined, error = ''): boolean {
  if (errorCode !== undefined) return errorCode === 'expired';
  return error.startsWith('No approver decided before the deadline.');
}

function splitAround(text: string, name: string): AlertWording['named'] {
  const start = text.indexOf(name);
  return start === -1 ? undefined : [text.slice(0, start), text.slice(start + name.length)];
}
