import { ALLOWED_FOR } from '../../contract/agent/agent-call.ts';
import { canonicalize } from '../../contract/canonical.ts';
import type { JsonObject } from '../../contract/json.ts';
import type { RowDecision } from '../../contract/request-table.ts';
import type { UncheckedReason } from '../../contract/verification.ts';
import { ownValue } from '../../values/own-value.ts';
import { isRedacted } from '../../values/secrets.ts';
import { citeRejection, UNTICKED_REASON } from '../approval/earlier-rejection.ts';
import { TAKEN_BACK } from '../approval/state.ts';
import { isLegacyTakeBack } from '../old-data/sentences.ts';
import { describeTakeBack, describeVerdict } from '../request-decisions.ts';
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
  /** The reason of a repeated rejection whose original was erased before. */
  readonly erasedCopy?: string;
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
  return listRejections(earlier).map((rejection) => {
    const { verdict, reason } = rejection;
    const stored =
      verdict === 'take_back' ? [TAKEN_BACK, reason].filter((each) => each !== undefined).join(': ') : reason;
    const cited = citeRejection(stored, earlier.id);
    const copy = verdict === 'take_back' ? describeTakeBack(cited) : describeVerdict(verdict, cited);
    return { ...rejection, ...copy, isCopied: true, erasedCopy: citeRejection(REMOVED, earlier.id) };
  });
}

/** Whoever approves an exact plan rejects its unticked steps. */
function listRejections(request: RecordedRequest): RecordedDecision[] {
  const votes = listRecordedDecisions(request).filter(({ counts }) => counts);
  if (!request.isApprovedPlan) return votes.filter(({ verdict }) => verdict !== 'approve');
  return votes
    .filter(({ verdict }) => verdict === 'approve')
    .map((vote) => ({ ...vote, verdict: 'reject', reason: UNTICKED_REASON, edits: undefined }));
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
  // Up to 0.5.0, only its reason marked a take-back. Erasure can lose that mark in a copy, and up to 0.3.0 it always did.
  const mergesRejections = isErased || inLedger.some(({ erasedCopy }) => erasedCopy !== undefined);
  const [said, expected] = [inReport, inLedger].map((votes) => describeVotes(votes, mergesRejections));
  check.expectSame('decisions', said, expected, excuse);
  if (said !== expected) return;

  for (const [index, decision] of inReport.entries()) {
    const known = inLedger[index];
    if (known === undefined) continue;
    check.expectTime('decisions.at', decision.at, known.at, excuse);
    compareEdits(check, decision, known, { isErased, excuse });
    compareReason(check, decision, known, { isErased, excuse });
  }
}

function compareEdits(
  check: RowCheck,
  decision: RowDecision,
  known: RecordedDecision,
  { isErased, excuse }: Circumstances,
): void {
  const column = 'decisions.edits';
  const { edits = [], isForSession = false } = decision;
  const hasEdited = decision.edits !== undefined || isForSession;
  if (hasEdited !== (known.edits !== undefined))
    return check.addDifference(column, decision.edits, known.edits, excuse);
  if (known.edits === undefined) return;
  if (isErased) return check.expectSame(column, edits, []);
  if (known.isErased) return check.skip(column, 'erased');

  // An approval for the session is recorded as an edit, but the report doesn't list it as one.
  const recorded = listChanges(known.edits);
  const isSessionEdit = ({ field }: RowEdits[number]): boolean => isForSession && field === ALLOWED_FOR;
  check.expectSame('decisions.isForSession', isForSession, recorded.some(isSessionEdit), excuse);
  check.expectSame(
    column,
    listChanges(edits),
    recorded.filter((edit) => !isSessionEdit(edit)),
    excuse,
  );
}

function compareReason(
  check: RowCheck,
  { verdict, reason = '' }: RowDecision,
  known: RecordedDecision,
  { isErased, excuse }: Circumstances,
): void {
  const column = 'decisions.reason';
  const hadText = known.reason !== undefined || known.verdict === 'take_back';
  const isGone = reason === REMOVED || reason === known.erasedCopy;
  if (hadText && isGone && (isErased || known.isCopied === true)) return;
  if (known.reason === undefined) return check.expectSame(column, reason, '', excuse);
  if (known.isErased && !isErased) return check.skip(column, 'erased');
  // In the report, redaction can also swallow the words that a copy adds to the reason.
  const isRedactedCopy = known.isCopied === true && isRedacted(known.reason);
  // Up to 0.5.0, the copy of a rejection counted as a take-back if its reason began like one.
  const isMistaken = verdict === 'take_back' && known.verdict === 'reject' && isLegacyTakeBack(known.reason);
  const recorded = isMistaken ? describeTakeBack(known.reason).reason : known.reason;
  check.expectSame(column, reason, recorded, excuse ?? (isRedactedCopy ? 'redacted' : undefined));
}

function sortByPerson<Decision extends { readonly by: string }>(decisions: readonly Decision[]): Decision[] {
  return decisions.toSorted((one, other) => one.by.localeCompare(other.by, 'en'));
}

function describeVotes(
  votes: readonly Pick<RowDecision, 'by' | 'verdict' | 'counts'>[],
  mergesRejections: boolean,
): string {
  const texts = votes.map(({ by, verdict, counts }) => {
    const said = mergesRejections && verdict === 'take_back' ? 'reject' : verdict;
    return `${by}: ${said}${counts ? '' : ' (no longer counts)'}`;
  });
  return texts.join(', ');
}

/** Leaves out what an edit didn't change, or what redaction shows as unchanged. */
function listChanges(edits: RowEdits): RowEdits {
  const changes = edits.filter(
    ({ before, after }) => before === undefined || canonicalize(before) !== canonicalize(after),
  );
  return changes.toSorted((one, other) => one.field.localeCompare(other.field, 'en'));
}
