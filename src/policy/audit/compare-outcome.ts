import { isHookCall } from '../../contract/dispatch/subject.ts';
import type { RequestOutcome } from '../../contract/request-table.ts';
import type { UncheckedReason } from '../../contract/verification.ts';
import { isLegacyUnstarted } from '../old-data/sentences.ts';
import { isErasedEntry, type RecordedRequest } from './recorded-request.ts';
import type { RowCheck } from './row-check.ts';

export function compareOutcome(check: RowCheck, reported: RequestOutcome, request: RecordedRequest): void {
  const recorded = findRecordedOutcome(request);
  const settled = request.isOld && recorded === 'failed' ? request.last('effect.settled') : undefined;
  if (reported === 'not_run' && settled !== undefined && isLegacyUnstarted(settled.body)) return;
  if (reported === 'not_run' && settled !== undefined && isErasedEntry(settled)) return check.skip('outcome', 'erased');
  check.expectSame('outcome', reported, recorded, findExcuse(reported, recorded, request));
}

function findRecordedOutcome(request: RecordedRequest): RequestOutcome {
  if (!request.hasAction) return 'none';
  if (request.last('effect.corrected') !== undefined) return 'failed';
  const latest = request.last('effect.claimed', 'effect.unknown', 'effect.settled', 'effect.reconciled', 'draft.ended');
  switch (latest?.type) {
    case undefined:
      return 'waiting';
    case 'effect.claimed':
      return 'running';
    case 'effect.unknown':
      return 'unknown';
    case 'draft.ended':
      return 'not_run';
    case 'effect.settled':
    case 'effect.reconciled': {
      const { status, isUnstarted } = latest.body;
      const action = request.opening?.body.action;
      if (status === 'completed') return action !== undefined && isHookCall(action) ? 'allowed' : 'done';
      return isUnstarted === true ? 'not_run' : 'failed';
    }
  }
}

/** No excuse ever turns an action that had no effect into one that had, or the other way round. */
function findExcuse(
  reported: RequestOutcome,
  recorded: RequestOutcome,
  request: RecordedRequest,
): UncheckedReason | undefined {
  // A restore holds each action that hadn't started in the backup, without an entry.
  if (recorded === 'waiting' && reported === 'unknown') return 'restored';
  if (reported !== 'not_run' && reported !== 'failed') return undefined;
  // A restored claim that no caller received has no entry for its end.
  return request.isRestored && ['waiting', 'failed', 'not_run'].includes(recorded) ? 'restored' : undefined;
}
