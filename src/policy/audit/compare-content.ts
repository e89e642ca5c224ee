import type { Action } from '../../contract/action.ts';
import { digestOf } from '../../contract/canonical.ts';
import type { LedgerEntry } from '../../contract/ledger.ts';
import { isRedacted, redactSecretsIn } from '../../values/secrets.ts';
import { currentAction } from '../dispatch/draft-state.ts';
import { addGapWarning } from '../dispatch/gap.ts';
import { toRuleInput } from '../dispatch/ruling.ts';
import { hasErasableAction, isContentErased } from '../ledger-content.ts';
import { REMOVED } from '../retention.ts';
import type { RowComparison } from './comparison.ts';
import { isErasedEntry } from './recorded-request.ts';

/** Compares the parts of a row that retention erases: its title, summary, action and amounts. */
export function compareContent(comparison: RowComparison): void {
  if (comparison.isErased) return compareErasedRow(comparison);
  const erased = listContentEntries(comparison).filter(isContentErased);
  if (erased.length > 0) return compareWithErasedEntries(comparison, erased);
  compareTitle(comparison);
  compareActions(comparison);
  compareAdjustments(comparison);
}

/** An action's digest doesn't cover the values that its schemas have added. */
function compareAdjustments({ check, state: { draft, question }, request, lost }: RowComparison): void {
  const recorded = request.last('draft.created', 'draft.edited')?.body.adjustments;
  check.expectSame('action', draft?.adjustments, recorded, lost);
  if (recorded === undefined) return;
  const shown = request.last('approval.requested', 'approval.edited')?.body.context;
  check.expectSame('action', question?.subject.context['schemaAdjustments'], shown?.['schemaAdjustments'], lost);
}

/** A take-back or a correction can be added after retention has erased the others. */
function listContentEntries({ request: { entries, call, rulings } }: RowComparison): LedgerEntry[] {
  // Up to 0.9.0, retention erased the digest of an action's facts from its rulings, and left its other entries whole.
  const isContent = (entry: LedgerEntry): boolean =>
    !['approval.taken_back', 'effect.corrected', 'draft.judged'].includes(entry.type) && entry !== rulings.claimed;
  const own = (entries as readonly LedgerEntry[]).filter(isContent);
  return [...own, call.asked, call.claimed].filter((entry) => entry !== undefined);
}

/** Retention erases a request from the report and from the ledger in one transaction. */
function compareErasedRow(comparison: RowComparison): void {
  const { check, row, request, lost, lastPruning } = comparison;
  const hasContent = listContentEntries(comparison).some(({ content }) => content !== undefined);
  if (hasContent) check.addDifference('content', 'erased', 'not erased', lost);
  // Retention writes its entry last, so this is no proof of tampering.
  if (lastPruning < (request.entries[0]?.position ?? 0)) check.skip('content', 'no_retention');
  check.expectSame('title', row.title, REMOVED);
  check.expectSame('summary', row.summary, undefined);
  check.expectSame('amount', row.amount, undefined);
}

/** Up to 0.9.0, the entries of a governed run were erased with that run, which can be due before one of its requests. */
function compareWithErasedEntries({ check, request, lost }: RowComparison, erased: readonly LedgerEntry[]): void {
  const isOutsideRuns = erased.some(({ run }) => /^(?:session|action|approval)\//.test(run));
  if (isOutsideRuns) return check.addDifference('content', 'not erased', 'erased');
  if ((request.entries as readonly LedgerEntry[]).some(hasErasableAction))
    return check.addDifference('content', 'not erased', 'erased', lost);
  for (const column of ['title', 'action', 'amount']) check.skip(column, 'erased');
}

function compareTitle({ check, state: { question, draft }, request, asking, lost }: RowComparison): void {
  if (question === undefined) {
    const created = request.last('draft.created')?.body;
    const { claimed } = request.call;
    if (draft?.call === undefined) {
      const excuse = request.isOld ? 'earlier_version' : undefined;
      return check.expectSame('title', draft?.request.title, created?.title, lost ?? excuse);
    }
    const excuse = claimed === undefined ? 'not_started' : undefined;
    return check.expectSame('title', draft.call.question.title, claimed?.body['call'], lost ?? excuse);
  }

  const { title, context } = question.subject;
  const titled = asking.all('approval.requested', 'approval.edited', 'approval.ended');
  const recorded = titled.findLast(({ body }) => body.title !== undefined)?.body.title;
  const edit = asking.last('approval.edited')?.body;
  const excuse = lost ?? (asking.hasErasedEntries ? 'erased' : undefined);
  // A restore adds its warning without an entry, and up to 0.2.0 an edit didn't record its title.
  const isWarned = title === addGapWarning(isRedacted(recorded) ? title : (recorded ?? ''));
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
function compareActions(comparison: RowComparison): void {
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
function compareAmounts(
  { check, row, request, findAmounts, lost }: RowComparison,
  requested: Action,
  approved: Action,
): void {
  const last = request.last('draft.judged', 'approval.edited', 'effect.claimed')?.body.converted;
  const first = request.last('draft.judged')?.body.converted ?? last;
  const recorded =
    first === undefined
      ? findAmounts(requested.payload, approved.payload)
      : findAmounts(toRuleInput(requested, first), toRuleInput(approved, approved === requested ? first : last));
  const excuse = lost ?? (check.differences.length === 0 ? 'redacted' : undefined);
  for (const column of ['amount', 'requestedAmount', 'currency'] as const)
    check.expectSame(column, row[column], recorded[column], excuse);
}
