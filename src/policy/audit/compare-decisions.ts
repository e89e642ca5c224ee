import { ALLOWED_FOR } from '../../contract/agent/agent-call.ts';
import { canonicalize } from '../../contract/canonical.ts';
import type { JsonObject } from '../../contract/json.ts';
import type { RowDecision } from '../../contract/request-table.ts';
import type { UncheckedReason } from '../../contract/verification.ts';
import { ownValue } from '../../values/own-value.ts';
import { citeRejection } from '../approval/earlier-rejection.ts';
import { TAKEN_BACK } from '../approval/state.ts';
import { describeCopiedVote } from '../request-decisions.ts';
import { REMOVED } from '../retention.ts';
import { isErasedEntry, type RecordedRequest, type RequestEntry } from './recorded-request.ts';
import type { RecordedTime, RowCheck } from './row-check.ts';

type RowEdits = NonNullable<RowDecision['edits']>;

export interface RecordedDecision extends Pick<RowDecision, 'by' | 'verdict'> {
  readonly reason: string | undefined;
  readonly at: RecordedTime;
  counts: boolean;
  /** Set if the decision changed the action. */
  readonly edits: RowEdits | undefined;
  /** Whether the reason and the edited values are gone from the ledger. */
  readonly isErased: boolean;
  /** Whether it was made in another request, which retention may have erased before the report copied it. */
  readonly isCopied?: boolean;
}

/** Replays the votes of a request. `earlier` is the request whose rejection it has repeated. */
export function listRecordedDecisions(request: RecordedRequest, earlier?: RecordedRequest): RecordedDecision[] {
  const decisions: RecordedDecision[] = [];
  const opened = request.entries[0]?.time ?? '';
  let payload = request.last('approval.requested')?.body.action.payload ?? {};
  let edits: RowEdits | undefined;
  const removeVotes = (isRemoved: (decision: RecordedDecision) => boolean): void => {
    for (const decision of decisions.filter(isRemoved)) decision.counts = false;
  };
  const addVote = (entry: RequestEntry, said: Pick<RowDecision, 'by' | 'verdict' | 'reason'>, exact?: string): void => {
    const { by, verdict, reason } = said;
    const at = { exact, written: entry.time, opened };
    decisions.push({ by, verdict, reason, at, counts: true, edits, isErased: isErasedEntry(entry) });
    edits = undefined;
  };

  for (const entry of request.entries) {
    switch (entry.type) {
      case 'approval.edited':
        removeVotes(() => true);
        edits = listEdits(payload, entry.body.edits);
        ({ payload } = entry.body.action);
        break;
      case 'approval.decision':
        addVote(entry, entry.body, entry.body.at);
        break;
      case 'approval.vote_removed':
      case 'approval.taken_back':
        removeVotes(({ by, verdict }) => by === entry.body.by && verdict === 'approve');
        if (entry.type === 'approval.taken_back') addVote(entry, { ...entry.body, verdict: 'take_back' }, entry.time);
        break;
      default:
    }
  }
  if (earlier === undefined) return decisions;
  removeVotes(({ verdict }) => verdict === 'reject');
  return [...decisions, ...copyRejections(earlier)];
}

function copyRejections(earlier: RecordedRequest): RecordedDecision[] {
  const rejections = listRecordedDecisions(earlier).filter(({ verdict, counts }) => verdict !== 'approve' && counts);
  return rejections.map((rejection) => {
    const { verdict, reason } = rejection;
    const stored =
      verdict === 'take_back' ? [TAKEN_BACK, reason].filter((each) => each !== undefined).join(': ') : reason;
    return { ...rejection, ...describeCopiedVote('reject', citeRejection(stored, earlier.id)), isCopied: true };
  });
}

function listEdits(before: JsonObject, edits: JsonObject): RowEdits {
  return Object.entries(edits).map(([field, after]) => {
    const was = ownValue(before, field);
    return was === undefined ? { field, after } : { field, before: was, after };
  });
}

interface Circumstances {
  /** Whether retention has erased the reported row. */
  readonly isErased: boolean;
  readonly excuse: UncheckedReason | undefined;
}

export function compareDecisions(
  check: RowCheck,
  reported: readonly RowDecision[],
  recorded: readonly RecordedDecision[],
  { isErased, excuse }: Circumstances,
): void {
  // The report orders decisions by their times, which are compared one by one.
  const [inReport, inLedger] = [sortByPerson(reported), sortByPerson(recorded)];
  const [said, expected] = [describeVotes(inReport), describeVotes(inLedger)];
  check.expectSame('decisions', said, expected, excuse);
  if (said !== expected) return;

  for (const [index, decision] of inReport.entries()) {
    const known = inLedger[index];
    if (known === undefined) continue;
    check.expectTime('decisions.at', decision.at, known.at, excuse);
    const hasEdited = decision.edits !== undefined || decision.isForSession === true;
    if (hasEdited !== (known.edits !== undefined))
      check.addDifference('decisions.edits', decision.edits, known.edits, excuse);
    else if (isErased) check.expectSame('decisions.edits', decision.edits ?? [], []);
    else if (known.isErased && hasEdited) check.skip('decisions.edits', 'erased');
    else check.expectSame('decisions.edits', normalizeEdits(decision.edits), normalizeEdits(known.edits), excuse);

    const { reason = '' } = decision;
    const isReasonGone = (isErased || known.isCopied === true) && reason.startsWith(REMOVED);
    if (isReasonGone) continue;
    if (known.isErased && known.reason !== undefined && !isErased) check.skip('decisions.reason', 'erased');
    else check.expectSame('decisions.reason', reason, known.reason ?? '', excuse);
  }
}

function sortByPerson<Decision extends { readonly by: string }>(decisions: readonly Decision[]): Decision[] {
  return decisions.toSorted((one, other) => one.by.localeCompare(other.by, 'en'));
}

function describeVotes(decisions: readonly Pick<RowDecision, 'by' | 'verdict' | 'counts'>[]): string {
  return decisions
    .map(({ by, verdict, counts }) => `${by}: ${verdict}${counts ? '' : ' (no longer counts)'}`)
    .join(', ');
}

/** Drops the approval for a session, which is no argument, and changes that redaction or the edit itself has hidden. */
function normalizeEdits(edits: RowEdits = []): RowEdits {
  const changes = edits.filter(({ field, before, after }) => {
    return field !== ALLOWED_FOR && (before === undefined || canonicalize(before) !== canonicalize(after));
  });
  return changes.toSorted((one, other) => one.field.localeCompare(other.field, 'en'));
}
