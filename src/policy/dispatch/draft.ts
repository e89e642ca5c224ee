import { createHmac, timingSafeEqual } from 'node:crypto';
import { canonicalize, digestOf } from '../../contract/canonical.ts';
import { Draft } from '../../contract/dispatch/draft.ts';

export type DraftValidity = 'ok' | 'malformed' | 'unknown_key' | 'bad_signature' | 'bad_digest' | 'expired';

export interface DraftCheck {
  /** Keys by id, in lower-case hex. Inherited, empty and malformed members do not count. */
  readonly keys: Readonly<Record<string, string>>;
  readonly draft: unknown;
  readonly signature: unknown;
  /** A time as text or in milliseconds since 1970. */
  readonly now: string | number;
}

/** Verifies a signed draft and returns the first failed check. */
export function verifySignedDraft({ keys, draft: given, signature, now }: DraftCheck): DraftValidity {
  const parsed = Draft.safeParse(given);
  if (!parsed.success || !isSignature(signature)) return 'malformed';
  const draft = parsed.data;

  const key = Object.hasOwn(keys, draft.keyId) ? keys[draft.keyId] : undefined;
  if (key === undefined || !/^(?:[0-9a-f]{2})+$/.test(key)) return 'unknown_key';
  if (!timingSafeEqual(Buffer.from(signDraft(draft, Buffer.from(key, 'hex'))), Buffer.from(signature))) {
    return 'bad_signature';
  }

  const { kind, target, payload } = draft;
  if (digestOf({ kind, target, payload }) !== draft.digest) return 'bad_digest';
  return new Date(now).getTime() < Date.parse(draft.expiresAt) ? 'ok' : 'expired';
}

/** Returns the HMAC-SHA-256 of the whole draft in canonical form, as 64 lower-case hex digits. */
export function signDraft(draft: Draft, key: Uint8Array): string {
  return createHmac('sha256', key).update(canonicalize(draft)).digest('hex');
}

function isSignature(value: unknown): value is string {
  return typeof value === 'string' && /^[0-9a-f]{64}$/.test(value);
}
