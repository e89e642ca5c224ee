import { parseDecision, salvageFields, type IncomingDecision } from '../../contract/approval/decision.ts';
import type { RequestMessage } from '../../contract/approval/request-progress.ts';
import { Supersession } from '../../contract/approval/request.ts';
import { VERDICT_OF_SIGNAL, type UnknownSignal } from '../../contract/approval/signal-names.ts';
import { Verdict } from '../../contract/approval/terms.ts';
import { listArguments } from '../../contract/message-arguments.ts';
import { explainUndecodable } from '../../contract/undecodable.ts';
import { hasFields, omitNullFields } from '../../values/omit-null-fields.ts';

/** The name and the payload with which a signal was sent. */
export interface SentSignal {
  readonly name: string;
  readonly payload: unknown;
}

/** Returns the signal behind a message. An unknown signal that was too large has lost its name. */
export function toSentSignal({ kind, payload }: { readonly kind: string; readonly payload?: unknown }): SentSignal {
  if (kind !== 'unknown') return { name: kind, payload };
  const signal = payload as Partial<UnknownSignal>;
  return signal.name === undefined ? { name: '', payload } : { name: signal.name, payload: signal.payload };
}

/** Returns whether a message to a request is a rejection, or a signal that is unknown or malformed. */
export function mayObject(message: RequestMessage): boolean {
  const { kind, payload } = message;
  if (kind === 'approve') return !isWellFormedApproval(toSentSignal(message));
  if (kind === 'supersede') return !Supersession.safeParse(omitNullFields(payload)).success;
  return kind === 'reject' || kind === 'unknown';
}

export function isWellFormedApproval({ name, payload }: SentSignal): boolean {
  return VERDICT_OF_SIGNAL.get(name) === 'approve' && parseDecision(payload, 'approve').ok;
}

/** Returns whether the workflow had to replace a payload, which could therefore have named anyone. */
export function isUnreadable(payload: unknown): boolean {
  const isReplaced = hasFields(payload) && ('tooLong' in payload || 'tooDeep' in payload);
  return isReplaced || explainUndecodable(payload) !== undefined;
}

/** Returns the decisions for which the proof in a refused signal may have been made. */
export function listSignedReadings(signal: SentSignal): IncomingDecision[] {
  const [first] = listArguments(signal.payload);
  const { requestId: _requestId, edits, ...fields } = salvageFields(first);
  const contents = edits === undefined ? [fields] : [fields, { ...fields, edits }];
  // Someone who implements signing may have signed a wrong verdict such as `deny`.
  const ownVerdict = hasFields(first) && typeof first['verdict'] === 'string' ? first['verdict'] : signal.name;
  const verdicts = isWellFormedApproval(signal) ? ['reject'] : new Set([...Verdict.options, ownVerdict]);
  return [...verdicts].flatMap((verdict) => contents.map((each) => ({ ...each, verdict: verdict as Verdict })));
}
