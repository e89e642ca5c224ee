import type { DispatchOutcome } from '../../contract/dispatch/dispatch.ts';
import { actionStatusText, STATUS_LABELS } from '../../policy/dispatch/status-text.ts';
import { escapeControls } from '../../policy/plain-text.ts';
import { valuesText } from '../../policy/review/values-text.ts';
import { formatMoment, localizeTimes } from '../times.ts';
import { formatFields } from '../output.ts';

type Rows = readonly (readonly [string, string | undefined])[];

/** Formats an action that approvers were not asked about. */
export function actionText(action: DispatchOutcome): string {
  const { draftId, kind, target, agent, run, mandate } = action;
  const session = /^session\/(.+)/s.exec(run)?.[1];
  return formatFields([
    ['action', escapeControls(draftId)],
    ['kind', escapeControls(kind)],
    ['target', target && valuesText(target)],
    ['agent', escapeControls(agent)],
    [session === undefined ? 'run' : 'session', escapeControls(session ?? run)],
    ['allowed by', mandate && `standing approval ${escapeControls(mandate)}`],
    ...resultRows(action),
  ]);
}

/** Formats what came of a request's action. Returns an empty text if the request already says it. */
export function actionResultText(action: DispatchOutcome): string {
  const isDecisionOnly = ['pending', 'rejected', 'expired'].includes(action.status);
  return isDecisionOnly ? '' : formatFields(resultRows(action));
}

function resultRows({ draftId, status, deferred, error, isInterrupted, receipt = {} }: DispatchOutcome): Rows {
  const { url, ...rest } = receipt;
  const hasLink = typeof url === 'string';
  const reconcile = `mandate reconcile ${escapeControls(draftId)}`;
  return [
    ['result', isInterrupted ? STATUS_LABELS.interrupted.toLowerCase() : actionStatusText(status)],
    ['waits', deferred && `until ${formatMoment(deferred.until)}: ${escapeControls(localizeTimes(deferred.reason))}`],
    [status === 'cancelled' || isInterrupted ? 'reason' : 'error', error && escapeControls(error)],
    [
      'next',
      status === 'needs_reconciliation'
        ? `check whether it happened, then add "happened" or "did-not-happen" to: ${reconcile}`
        : undefined,
    ],
    ['answer', hasLink || Object.keys(rest).length === 0 ? undefined : valuesText(rest)],
    ['link', hasLink ? escapeControls(url) : undefined],
  ];
}
