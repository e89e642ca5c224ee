import { listSecrets } from './rotated-secret.ts';

/** The keys of Temporal's payloads. All of them decrypt. */
export interface PayloadKeys {
  /** Undefined if new payloads stay plain. */
  readonly current: PayloadKey | undefined;
  readonly all: readonly PayloadKey[];
  /** The ids of keys whose payloads count as empty. */
  readonly lost: readonly string[];
}

export interface PayloadKey {
  readonly id: string;
  readonly bytes: Uint8Array;
}

const PLAIN = 'none';
const LOST = /^([\w.-]{1,64}):lost$/;
const KEY = /^([\w.-]{1,64}):([0-9a-f]{64})$/i;

/**
 * Parses `id:hex,id:hex`. The first key encrypts, unless `none` comes before it. `id:lost` gives a key up.
 * Errors contain no key.
 */
export function parsePayloadKeys(text: string): PayloadKeys {
  const parts = listSecrets(text);
  const isPlain = parts[0] === PLAIN;
  const lost = parts.flatMap((part) => LOST.exec(part)?.[1] ?? []);
  const all = parts.slice(isPlain ? 1 : 0).flatMap((part, index): PayloadKey[] => {
    if (LOST.test(part)) return [];
    const [, id, hex] = KEY.exec(part) ?? [];
    if (id !== undefined && hex !== undefined) return [{ id, bytes: Buffer.from(hex, 'hex') }];
    throw new Error(
      `MANDATE_PAYLOAD_KEYS: key ${index + 1} is not of the form id:hex with 64 hex digits. Copy the whole output of mandate payload-keys, or create the digits of a new key with: openssl rand -hex 32`,
    );
  });
  if (all.length === 0 && !(isPlain && lost.length > 0))
    throw new Error('MANDATE_PAYLOAD_KEYS has no key. Set it to id:hex, or unset it.');
  return { current: isPlain ? undefined : all[0], all, lost };
}

/** Parses a setting that may be unset or empty. A codec without keys encrypts nothing, and names a key that it lacks. */
export function parseOptionalKeys(text: string | undefined): PayloadKeys {
  return text ? parsePayloadKeys(text) : { current: undefined, all: [], lost: [] };
}
