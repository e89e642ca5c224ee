import { ALLOWED_FOR } from '../contract/agent/agent-call.ts';
import type { Edits } from '../contract/approval/terms.ts';
import type { JsonObject } from '../contract/json.ts';
import { omitUndefined } from '../values/omit-undefined.ts';
import { ownValue } from '../values/own-value.ts';
import type { RowDecision } from '../contract/request-table.ts';
import type { RequestState } from './approval/request-state.ts';
import { getAppliedEdits, listValidVotes, TAKEN_BACK, takesBack, type ApprovalState } from './approval/state.ts';
import { findChanges } from './call/call-request.ts';
import { redactSecrets, redactSecretsIn } from '../values/secrets.ts';
import { hasSessionField } from './request-arguments.ts';

type Change = Pick<RowDecision, 'edits' | 'isForSession'>;

/** Returns all decisions of a request in order, also those that no longer count. Credentials are redacted. */
export function listDecisions(state: RequestState | undefined): RowDecision[] {
  if (state?.question === undefined) return [];
  const { approval } = state.question;
  const { action } = approval.terms;
  const offersSession = hasSessionField(action, state);
  const unlisted = new Set(listValidVotes(approval));
  let payload = action.payload;

  const accepted = approval.accepted.map(({ decision, atMs }, index): RowDecision => {
    const { by, verdict, decisionId, reason } = decision;
    const edits = getAppliedEdits(approval.accepted[index]);
    const at = new Date(atMs).toISOString();
    // A restore gives the votes new ids.
    const vote = [...unlisted].find((each) => [decisionId, `${by}/${at}`].includes(each.decisionId));
    if (vote !== undefined) unlisted.delete(vote);
    const isEdit = getDigestAfter(approval, index) !== decision.digest;
    const change = isEdit ? describeChange(payload, edits, offersSession, approval) : {};
    payload = { ...payload, ...edits };
    const said = isTakeBack(approval, index) ? describeTakeBack(reason) : describeVerdict(verdict, reason);
    return { by, ...said, at, counts: vote !== undefined, ...change };
  });

  // These votes come from an earlier rejection, or from Temporal after a restore.
  const copied = [...unlisted].map((vote): RowDecision => {
    const { by, verdict, reason, atMs } = vote;
    const isTakenBack = verdict === 'reject' && takesBack(approval, vote);
    const said = isTakenBack ? describeTakeBack(reason) : describeVerdict(verdict, reason);
    return { by, ...said, at: new Date(atMs).toISOString(), counts: true };
  });
  return [...accepted, ...copied].sort((one, other) => Date.parse(one.at) - Date.parse(other.at));
}

/** Each decision names the digest that its author saw, so the next one shows whether she changed the action. */
function getDigestAfter({ accepted, digest }: ApprovalState, index: number): string {
  return accepted[index + 1]?.decision.digest ?? digest;
}

/** A take-back is stored as a rejection of what the same person has approved. */
function isTakeBack(approval: ApprovalState, index: number): boolean {
  const { by = '', verdict, digest } = approval.accepted[index]?.decision ?? {};
  if (verdict !== 'reject' || !takesBack(approval, { by })) return false;
  return approval.accepted
    .slice(0, index)
    .some(({ decision }, earlier) => decision.by === by && getDigestAfter(approval, earlier) === digest);
}

export function describeTakeBack(reason = ''): Pick<RowDecision, 'verdict' | 'reason'> {
  return describeVerdict('take_back', reason.slice(TAKEN_BACK.length).replace(/^:? /, ''));
}

export function describeVerdict(verdict: RowDecision['verdict'], reason = ''): Pick<RowDecision, 'verdict' | 'reason'> {
  return { verdict, ...(reason !== '' && { reason: redactSecrets(reason) }) };
}

/** An approval for the session is stored as an edit, but changes no argument. */
function describeChange(
  before: JsonObject,
  edits: Edits | undefined,
  offersSession: boolean,
  { terms, action }: ApprovalState,
): Change {
  if (edits === undefined) {
    // Retention has removed the edits. If the action still has its arguments, a restore has lost the editor.
    if (Object.keys(action.payload).length > 0) return {};
    return offersSession && terms.editable.every((name) => name === ALLOWED_FOR)
      ? { isForSession: true }
      : { edits: [] };
  }
  const changes = findChanges(before, edits) ?? {};
  const fields = Object.keys(changes).filter((name) => !offersSession || name !== ALLOWED_FOR);
  const listed = fields.map((field) => {
    const [was, after = null] = [before, changes].map((values) => {
      // The name of a field can mark its value as a credential.
      const redacted = redactSecretsIn({ [field]: ownValue(values, field) });
      return Object.values(redacted)[0];
    });
    return { field, ...omitUndefined({ before: was }), after };
  });
  return {
    ...(listed.length > 0 && { edits: listed }),
    ...(fields.length < Object.keys(changes).length && { isForSession: true }),
  };
}
