// Temporal accepts 2 MiB. Mandate's encryption adds a few hundred bytes, and a codec that writes base64 adds a third.
export const MAX_PAYLOAD_BYTES = 1_500_000;

/** Returns the size of a value as JSON in UTF-8, which is how Temporal stores it. */
export function countBytes(value: unknown): number {
  const json = JSON.stringify(value);
  // The sandbox's TextEncoder is slow, and most text is ASCII.
  let bytes = json.length;
  for (const [run] of json.matchAll(/[\u0080-\uffff]+/g))
    for (let index = 0; index < run.length; index++) bytes += countExtraBytes(run.charCodeAt(index));
  return bytes;
}

/** The two halves of a surrogate pair take four bytes together. */
function countExtraBytes(code: number): number {
  return code < 0x800 || (code >= 0xd800 && code <= 0xdfff) ? 1 : 2;
}
