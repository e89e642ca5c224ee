import { z } from 'zod';
import { Digest } from '../canonical.ts';
import { summarizeIssues } from '../issues.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { Text } from '../text.ts';
import { Despite, Edits, Verdict } from './terms.ts';
import { omitNullFields } from '../../values/omit-null-fields.ts';
import { explainExtraArguments } from '../message-arguments.ts';

// The same limit as for an action. Temporal fails workflow tasks above 2 MiB.
const MAX_BYTES = 256 * 1024;

/** What a workflow passes on instead of a long message. */
const TooLong = z.strictObject({ tooLong: z.int() });

/** Prefix of the ids of decisions by e-mail. */
export const MAIL_ID_PREFIX = 'mail-';
/** Prefix of the proofs of decisions by e-mail, followed by the decision's id. */
export const MAIL_PROOF_PREFIX = 'mail.';

/** Prefix of the ids that Mandate derives from a decision's content. Senders cannot use it. */
export const DERIVED_ID_PREFIX = 'auto/';

const Id = Text.regex(/\S/, 'the text must not be blank').max(200, 'the text must have at most 200 characters');
const LongText = Text.max(10_000, 'the text must have at most 10000 characters');

const FIELDS = {
  /** Optional if `proof` identifies the approver. */
  by: Id.exactOptional(),
  reason: LongText.exactOptional(),
  digest: Digest.exactOptional(),
  decisionId: Id.refine(
    (id) => !id.startsWith(DERIVED_ID_PREFIX),
    `a decision ID must not start with ${DERIVED_ID_PREFIX}, which is reserved for Mandate`,
  ).exactOptional(),
  group: Id.exactOptional(),
  edits: Edits.exactOptional(),
  despite: Despite.exactOptional(),
  /** Proves that the decision is from `by`. */
  proof: LongText.exactOptional(),
};

/** A decision as received. Missing fields are filled in from the request. */
export const IncomingDecision = z.strictObject({ ...FIELDS, verdict: Verdict }).superRefine(validateAttribution);
export type IncomingDecision = z.infer<typeof IncomingDecision>;

/** A decision sent to the API, whose path has the verdict. */
export const DecisionWithoutVerdict = z.strictObject(FIELDS).superRefine(validateAttribution);

/** A signal can go to a run, so it may name its request. */
const SignalledDecision = z.strictObject({ ...FIELDS, requestId: Id.exactOptional() }).superRefine(validateAttribution);
export type SignalledDecision = z.infer<typeof SignalledDecision>;

const Undecoded = z.strictObject({ undecodable: z.string() });

export type ReadDecision =
  | { readonly ok: true; readonly wire: IncomingDecision; readonly requestId?: string }
  | { readonly ok: false; readonly message: string };

/**
 * Returns the decision in the payload of `decide`, or of the signal named like `verdictFromSignal`, which may be only the text
 * of `by`. Never throws.
 */
export function parseDecision(payload: unknown, verdictFromSignal?: Verdict): ReadDecision {
  const given =
    verdictFromSignal !== undefined && typeof payload === 'string' ? { by: payload } : omitNullFields(payload);
  const extra = explainExtraArguments(given);
  if (extra !== undefined) return { ok: false, message: extra };
  // The workflow passes on payloads that it could not decode in this form.
  const unread = Undecoded.safeParse(given);
  if (unread.success) return { ok: false, message: unread.data.undecodable };
  const replaced = TooLong.safeParse(given);
  if (replaced.success) {
    return {
      ok: false,
      message: `The decision has ${replaced.data.tooLong} characters, which is more than one decision can carry. Shorten its edits or its reason, or request changes instead.`,
    };
  }
  const bytes = countJsonBytes(given);
  if (bytes === undefined)
    return {
      ok: false,
      message: 'The decision is nested too deeply. Use fewer nested lists and objects, and send the decision again.',
    };
  if (bytes > MAX_BYTES) {
    return {
      ok: false,
      message: `The decision has ${bytes} bytes; at most ${MAX_BYTES} are allowed. Shorten "edits" and "reason", and send the decision again.`,
    };
  }
  if (verdictFromSignal === undefined) {
    const { data, error } = IncomingDecision.safeParse(given);
    return error === undefined ? { ok: true, wire: data } : { ok: false, message: summarizeIssues(error, given) };
  }
  if (given === undefined || given === null) return { ok: false, message: NO_PAYLOAD };
  const { data, error } = SignalledDecision.safeParse(given);
  if (error !== undefined) return { ok: false, message: summarizeIssues(error, given) };
  const { requestId, ...fields } = data;
  return { ok: true, wire: { ...fields, verdict: verdictFromSignal }, ...omitUndefined({ requestId }) };
}

const NO_PAYLOAD = 'The signal has no input. Send it again with the approver, as in {"by": "ana"}, or with a proof.';

/** Returns the valid fields of a signal that may be malformed, so that its author can still be verified. */
export function salvageFields(payload: unknown): SignalledDecision {
  const given: Record<string, unknown> = typeof payload === 'string' ? { by: payload } : { ...(payload as object) };
  const valid = Object.entries(SignalledDecision.shape).flatMap(([name, schema]) => {
    const { data } = schema.safeParse(given[name]);
    return data === undefined ? [] : [[name, data]];
  });
  return Object.fromEntries(valid) as z.infer<typeof SignalledDecision>;
}

/** Returns the size as JSON in bytes, or undefined if the value is nested too deeply to serialize. */
function countJsonBytes(value: unknown): number | undefined {
  try {
    return new TextEncoder().encode(JSON.stringify(value) ?? '').length;
  } catch {
    return undefined;
  }
}

interface Author {
  readonly by?: string;
  readonly proof?: string;
  readonly decisionId?: string;
}

function validateAttribution(wire: Author, context: z.RefinementCtx): void {
  if (wire.decisionId?.startsWith(MAIL_ID_PREFIX) === true && wire.proof?.startsWith(MAIL_PROOF_PREFIX) !== true) {
    const message = `a decision ID must not start with ${MAIL_ID_PREFIX}, which is reserved for email replies`;
    context.addIssue({ code: 'custom', path: ['decisionId'], message });
  }
  if (wire.by !== undefined || wire.proof !== undefined) return;
  const message = 'a decision must name the approver in the field "by", or contain a proof';
  context.addIssue({ code: 'custom', path: ['by'], message });
}
