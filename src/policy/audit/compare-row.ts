import type { Action } from '../../contract/action.ts';
import { AGENT_CALL_KIND } from '../../contract/agent/agent-call.ts';
import { parsePromotion } from '../../contract/agent/trust.ts';
import { TOOL_CALL } from '../../contract/call/call.ts';
import { digestOf } from '../../contract/canonical.ts';
import { codingAgentSessionLedgerRun } from '../../contract/ids.ts';
import type { JsonObject } from '../../contract/json.ts';
import type { RequestRow } from '../../contract/request-table.ts';
import { truncate } from '../../contract/text.ts';
import type { UncheckedReason } from '../../contract/verification.ts';
import { asText } from '../../values/own-value.ts';
import { redactSecretsIn } from '../../values/secrets.ts';
import type { RequestState } from '../approval/request-state.ts';
import { currentAction } from '../dispatch/draft-state.ts';
import { addGapWarning } from '../dispatch/gap.ts';
import { isContentErased } from '../ledger-content.ts';
import { nameAction } from '../request-row.ts';
import { REMOVED } from '../retention.ts';
import { compareAnswer, isPartlyLost, type RecordedWithSource } from './compare-answer.ts';
import { compareOutcome } from './compare-outcome.ts';
import { isErasedEntry, type RecordedRequest } from './recorded-request.ts';
import type { RowCheck } from './row-check.ts';

type Amounts = Pick<RequestRow, 'amount' | 'requestedAmount' | 'currency'>;

/** A row as the report prints it, and the stored request that it was made from. */
export interface ReportedRequest {
  readonly row: RequestRow;
  readonly state: RequestState;
  /** Returns the amounts that the row would have with other arguments. */
  readonly findAmounts: (requested: JsonObject, approved: JsonObject) => Amounts;
}

interface Comparison extends ReportedRequest, RecordedWithSource {
  readonly check: RowCheck;
  /** The request that has the entries of the question. */
  readonly asking: RecordedRequest;
  readonly lost: UncheckedReason | undefined;
}

/** Returns whether the ledger shows that a request belongs in the report, with or without the allowed calls. */
export function mustHaveRow(request: RecordedRequest): boolean {
  return request.hasQuestion || request.approvedIn !== undefined || request.last('effect.claimed') !== undefined;
}

export function isErasedRow({ question, draft }: RequestState): boolean {
  const title = question?.subject.title ?? draft?.request.title;
  const action = question?.approval.action ?? (draft && currentAction(draft));
  return title === REMOVED && Object.keys(action?.payload ?? {}).length === 0;
}

/** Compares each column of a row with the ledger. `seconds` follows from the times, so it needs no check of its own. */
export function compareRow(check: RowCheck, reported: ReportedRequest, recorded: RecordedWithSource): void {
  const { request, source } = recorded;
  const { row, state } = reported;
  const asking = request.approvedIn === undefined || source === undefined ? request : source;
  const lost = isPartlyLost(recorded) ? 'restored' : undefined;
  const comparison: Comparison = {
    check,
    row,
    state,
    findAmounts: reported.findAmounts,
    request,
    source,
    asking,
    lost,
  };
  const isErased = isErasedRow(state);

  compareOrigin(comparison, isErased);
  compareAnswer(check, row, recorded, isErased);
  compareOutcome(check, row.outcome, request);
  compareRule(comparison, isErased);
  if (isErased) return compareErasedRow(comparison);
  if (request.hasErasedEntries) return compareWithErasedEntries(comparison);
  compareTitle(comparison);
  compareActions(comparison);
}

function compareOrigin({ check, row, request, asking, lost }: Comparison, isErased: boolean): void {
  const { opening } = request;
  if (opening === undefined) {
    for (const column of ['askedAt', 'requester', 'agent', 'tool']) check.skip(column, 'restored');
    return;
  }
  const { action, createdAt } = opening.body;
  const asked = asking.last('approval.requested')?.body;
  check.expectTime('askedAt', row.askedAt, { exact: createdAt, written: opening.time, opened: opening.time }, lost);
  check.expectSame('requester', row.requester, asked?.requester ?? opening.body.requester, lost);
  check.expectSame('tool', row.tool, nameAction(action));
  // Without an acting agent, the name is a part of the content.
  const named = isErased ? undefined : (parsePromotion(action)?.agent ?? asText(asked?.context?.['agent']));
  if (opening.agent === null) check.expectSame('agent', row.agent, named);
  else check.expectSame('agent', row.agent && truncate(row.agent, 1_000), opening.agent);
}

function compareRule({ check, row, request, asking, lost }: Comparison, isErased: boolean): void {
  const action = request.opening?.body.action;
  const { asked, claimed } = request.call;
  const cited = claimed ?? asked ?? asking.call.claimed ?? asking.call.asked;
  const reported = { rule: row.rule, line: row.line, rulesVersion: row.rulesVersion, folder: row.folder };
  let recorded: Partial<JsonObject> = cited?.body ?? {};
  let excuse = lost;
  if (action?.kind === AGENT_CALL_KIND) {
    // Up to 0.1.0, the call of a hook had no action to execute.
    const rule = isErased ? undefined : request.last('approval.requested')?.body.context?.['rule'];
    recorded = { rule, folder: action.target['folder'] };
  } else if (action?.kind === TOOL_CALL && request.last('effect.claimed') === undefined) {
    // A call is judged again when its budget or standing approval runs out.
    const isJudgedAgain = asking.all('draft.deferred').some(({ body }) => body.result === 'not_covered');
    if (cited === undefined || isJudgedAgain) excuse ??= 'not_started';
  }
  for (const [column, value] of Object.entries(reported))
    check.expectSame(
      column,
      value === '' ? undefined : value,
      recorded[column] === '' ? undefined : recorded[column],
      excuse,
    );
}

/** Retention erases a call from the report and from the ledger in one transaction. */
function compareErasedRow({ check, row, request, lost }: Comparison): void {
  const { opening } = request;
  const hasContent = opening?.content !== undefined && Object.keys(opening.body.action.payload).length > 0;
  if (hasContent) check.addDifference('content', 'erased', 'not erased', lost);
  check.expectSame('title', row.title, REMOVED);
  check.expectSame('summary', row.summary, undefined);
  check.expectSame('amount', row.amount, undefined);
}

/** The entries of a governed run are erased with that run, which can be due before one of its requests. */
function compareWithErasedEntries({ check, request }: Comparison): void {
  const isOfSession = request.entries.find(isErasedEntry)?.run.startsWith(codingAgentSessionLedgerRun('')) === true;
  if (isOfSession) return check.addDifference('content', 'not erased', 'erased');
  for (const column of ['title', 'action', 'amount']) check.skip(column, 'erased');
}

function compareTitle({ check, state: { question, draft }, request, asking, lost }: Comparison): void {
  if (question === undefined) {
    const created = request.last('draft.created')?.body;
    const { claimed } = request.call;
    if (draft?.call === undefined) {
      const excuse = created?.createdAt === undefined ? 'earlier_version' : undefined;
      return check.expectSame('title', draft?.request.title, created?.title, lost ?? excuse);
    }
    const excuse = claimed === undefined ? 'not_started' : isContentErased(claimed) ? 'erased' : undefined;
    return check.expectSame('title', draft.call.question.title, claimed?.body['call'], lost ?? excuse);
  }

  const { title, context } = question.subject;
  const titled = asking.all('approval.requested', 'approval.edited', 'approval.ended');
  const recorded = titled.findLast(({ body }) => body.title !== undefined)?.body.title;
  const edit = asking.last('approval.edited')?.body;
  const excuse = lost ?? (asking.hasErasedEntries ? 'erased' : undefined);
  // A restore adds its warning without an entry, and up to 0.2.0 an edit didn't record its title.
  const isWarned = recorded !== undefined && title === addGapWarning(recorded);
  const isUnrecorded = edit !== undefined && titled.at(-1)?.body.title === undefined;
  check.expectSame(
    'title',
    title,
    recorded,
    excuse ?? (isWarned ? 'restored' : isUnrecorded ? 'earlier_version' : undefined),
  );

  const first = asking.last('approval.requested')?.body.context?.['summary'];
  const isOldEdit = edit !== undefined && first !== undefined && edit.context === undefined;
  const summary = edit?.context?.['summary'] ?? first;
  check.expectSame('summary', context['summary'], summary, excuse ?? (isOldEdit ? 'earlier_version' : undefined));
}

/** Digests are computed before redaction, so they also cover the credentials in an action. */
function compareActions(comparison: Comparison): void {
  const { check, state, request, asking, lost } = comparison;
  const { opening } = request;
  if (opening === undefined) return check.skip('action', 'restored');
  const requested = opening.body.action;
  const edit = asking.last('approval.edited');
  const edited = edit === undefined || isErasedEntry(edit) ? undefined : edit.body;
  const expectAction = (action: Action, digest: string, shown: Action): void => {
    if (digestOf(action) !== digest) check.addDifference('action', redactSecretsIn(action), shown, lost);
  };
  const found = check.differences.length + check.unchecked.length;

  const { draft, question } = state;
  check.expectSame('action', draft?.request.action ?? question?.approval.terms.action, requested, lost);
  // The action to execute only takes over an edit when the request is approved.
  const takenOver = request.last('draft.edited')?.body.to;
  const approved =
    takenOver === undefined && request.approvedIn === undefined ? requested : (edited?.action ?? requested);
  if (check.differences.every(({ column }) => column !== 'action')) {
    if (draft !== undefined) expectAction(currentAction(draft), takenOver ?? opening.body.digest, approved);
    else if (question !== undefined)
      expectAction(question.approval.action, edited?.to ?? opening.body.digest, edited?.action ?? requested);
  }
  if (check.differences.length + check.unchecked.length > found) compareAmounts(comparison, requested, approved);
}

/** The amounts follow from the action and the rules. They are only compared to say what a changed action has changed. */
function compareAmounts({ check, row, findAmounts, lost }: Comparison, requested: Action, approved: Action): void {
  const recorded = findAmounts(requested.payload, approved.payload);
  const excuse = lost ?? (check.differences.length === 0 ? 'redacted' : undefined);
  for (const column of ['amount', 'requestedAmount', 'currency'] as const)
    check.expectSame(column, row[column], recorded[column], excuse);
}
