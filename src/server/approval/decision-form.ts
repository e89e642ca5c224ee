import type { DecisionOutcome } from '../../client/approval/decide.ts';
import { proveDecision } from '../../client/approval/prove-decision.ts';
import { MandateError } from '../../client/error.ts';
import type { Mandate } from '../../client/mandate.ts';
import { REQUEST_CHANGES } from '../../contract/agent/rounds.ts';
import type { IncomingDecision } from '../../contract/approval/decision.ts';
import { capitalizeFirstLetter } from '../../contract/text.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { normalizeLineBreaks, type Form, type FormEdits } from './form-edits.ts';

/** Returns the decision in a form, or an error text. */
export function parseDecisionForm(
  form: Form,
  typed: Pick<FormEdits, 'edits' | 'problem'> = { edits: {} },
): (IncomingDecision & { readonly digest: string }) | string {
  const { digest, decision: decisionId, quick, changes, comments, reason: written = changes } = form;
  // The buttons with a reason, and a request for changes, only reject.
  const verdict = (quick ?? changes) === undefined ? form['verdict'] : 'reject';
  if (verdict !== 'approve' && verdict !== 'reject') return 'Choose to approve or to reject. Nothing was decided.';
  if (typeof digest !== 'string' || typeof decisionId !== 'string')
    return 'The form was incomplete. Nothing was decided. Reload the page and try again.';
  const text = [quick, written, comments]
    .map((each) => (typeof each === 'string' ? normalizeLineBreaks(each).trim() : ''))
    .filter((each) => each !== '')
    .join(changes === undefined ? ': ' : '\n\n');
  if (changes !== undefined && text === '') return 'The agent needs to know what to change. Nothing was decided.';
  const reason = changes === undefined ? text : `${REQUEST_CHANGES} ${text}`;
  if (verdict === 'reject' && reason === '') {
    return 'A rejection needs a reason. Nothing was decided. Enter a reason and reject again.';
  }
  // Only an approval can change the action.
  if (verdict === 'approve' && typed.problem !== undefined) return typed.problem;
  const edits = verdict === 'approve' ? typed.edits : {};
  return {
    verdict,
    digest,
    decisionId,
    ...(reason !== '' && { reason }),
    ...(Object.keys(edits).length > 0 && { edits }),
  };
}

/**
 * Returns whether a form was sent again after its decision and edits were accepted. Without this check, it would count
 * as a new decision.
 */
export function isResentAcceptedForm(form: Form, sent: IncomingDecision, { question }: RequestState): boolean {
  const accepted = question?.approval.accepted ?? [];
  return accepted.some(
    ({ decision: { decisionId, verdict, edits = {} } }) =>
      decisionId === sent.decisionId &&
      verdict === sent.verdict &&
      sent.edits === undefined &&
      Object.keys(edits).every((name) => Object.hasOwn(form, `edit.${name}`)),
  );
}

/** Decides as the owner of the token. `problem` explains why the decision does not count, or not yet. */
export async function sendDecisionAsTokenOwner(
  token: string,
  requestId: string,
  decision: IncomingDecision & { readonly digest: string },
  mandate: Pick<Mandate, 'decide'>,
): Promise<{ readonly answer?: DecisionOutcome; readonly problem?: string }> {
  try {
    const answer = await mandate.decide(requestId, proveDecision(token, requestId, decision));
    if (answer.outcome === 'accepted') return { answer };
    const kept =
      'Your decision is saved, so you do not need to repeat it. It counts as soon as a worker of Mandate has processed it.';
    if (answer.outcome === 'Recorded') return { answer, problem: kept };
    const why = REFUSED[answer.outcome] ?? capitalizeFirstLetter(escapeControls(answer.message ?? answer.outcome));
    return { answer, problem: `Your decision does not count. ${why}` };
  } catch (error) {
    if (!(error instanceof MandateError)) throw error;
    return { problem: error.message };
  }
}

/** Short reasons, because the page shows the details. */
const REFUSED: Readonly<Partial<Record<DecisionOutcome['outcome'], string>>> = {
  AlreadyDecided: 'The request was already closed and needs no decision.',
  TooLate: 'The deadline of the request had passed. If you still want to approve, ask the requester for a new request.',
  DigestMismatch: 'The action has changed since you saw it. Check the current version below and decide again.',
};
