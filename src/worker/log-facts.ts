import { asyncLocalStorage } from '@temporalio/activity';
import type { Logger } from '@temporalio/common';
import { TOOL_CALL } from '../contract/call/call.ts';
import type { LedgerEntry } from '../contract/ledger.ts';
import { omitUndefined } from '../values/omit-undefined.ts';
import type { Ledger } from '../store/ledger.ts';

/** Logs one line at level INFO for each decision and for each outcome of an effect that this process records. */
export function logFacts(ledger: Pick<Ledger, 'setLocalEntryListener'>, processLogger: () => Logger): void {
  ledger.setLocalEntryListener((entries) => {
    for (const entry of entries) {
      const message = describeFact(entry);
      if (message === undefined) continue;
      // The activity's logger adds role, activity and attempt.
      const logger = asyncLocalStorage.getStore()?.log ?? processLogger();
      logger.info(message, getLogDetails(entry));
    }
  });
}

function describeFact({ type, body }: LedgerEntry): string | undefined {
  switch (type) {
    case 'approval.decision':
      return body['verdict'] === 'approve' ? 'request approved by a person' : 'request rejected by a person';
    case 'approval.refused':
      return 'decision refused';
    case 'approval.ended':
      return body['default'] === undefined ? undefined : 'request ended without a decision';
    case 'effect.settled':
    case 'effect.reconciled':
    case 'effect.late_truth':
      return body['status'] === 'completed' ? 'effect completed' : 'effect failed';
    case 'effect.corrected':
      return 'completed effect corrected by an operator';
    case 'effect.unknown':
      if (body['hasErred'] === true) return 'tool returned an error';
      return 'outcome of an effect is unknown; list unknown outcomes with: mandate inbox --unknown';
    default:
      return undefined;
  }
}

/** Returns the fields that identify the request. Reasons and payloads are only in the ledger. */
function getLogDetails({ entryId, run, agent, body }: LedgerEntry): Record<string, unknown> {
  const { requestId, draftId, kind, by, source, outcome, status, error } = body;
  const [workflowId] = /^(?:action|approval)\/[^/]+/.exec(entryId) ?? [];
  return omitUndefined({
    workflowId,
    run,
    request: requestId ?? draftId,
    agent: agent ?? undefined,
    kind,
    by: source === 'attempt' ? undefined : by,
    outcome,
    status,
    // The error of a tool may quote its arguments, and retention does not reach a log.
    error: kind === TOOL_CALL ? undefined : error,
  });
}
