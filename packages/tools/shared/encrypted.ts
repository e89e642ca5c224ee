interface Encoded {
  readonly metadata?: Readonly<Record<string, Uint8Array>> | null;
}

/** The metadata of encrypted payloads, as in Temporal's samples, so that their codecs can read and write them. */
export const ENCRYPTED = 'binary/encrypted';
export const KEY_ID = 'encryption-key-id';

/** Returns the id of the key that has encrypted a payload, or undefined for a plain payload. */
export function readKeyId({ metadata }: Encoded): string | undefined {
  const id = metadata?.[KEY_ID];
  if (id === undefined) return undefined;
  const decoder = new TextDecoder();
  return decoder.decode(metadata?.['encoding']) === ENCRYPTED ? decoder.decode(id.subarray(0, 64)) : undefined;
}

/** Thrown for a payload whose key this process lacks. */
export class MissingKey extends Error {
  override readonly name = 'MissingKey';

  constructor(id: string, isWrong = false) {
    const problem = isWrong
      ? `The key ${JSON.stringify(id)} in MANDATE_PAYLOAD_KEYS does not decrypt Temporal's data.`
      : `Temporal's data is encrypted with the key ${JSON.stringify(id)}. Add this key to MANDATE_PAYLOAD_KEYS.`;
    super(`${problem} To get the keys that Mandate uses, run on its server: mandate payload-keys`);
  }
}
