// Metadata would be a tidier place for the encrypted original, but Temporal's CLI only prints JSON whose payload has no
// other metadata.
import type { Payload } from '@temporalio/common';
import { EMBEDDED_FIELD } from '../../packages/tools/shared/embedded-payload.ts';
import { readKeyId } from '../../packages/tools/shared/encrypted.ts';

// Temporal accepts 2 MB, and base64 adds a third.
const MAX_BYTES = 1_400_000;

/** Returns a payload that shows some fields of a JSON object, or of each object in a list, beside the encrypted one. */
export function showFields(plain: Payload, encrypted: Payload, fields: readonly string[]): Payload {
  const data = Buffer.from(encrypted.data ?? []);
  if (data.length > MAX_BYTES) return encrypted;
  const value: unknown = JSON.parse(Buffer.from(plain.data ?? []).toString() || 'null');
  const objects = (Array.isArray(value) ? value : [value]) as (Record<string, unknown> | null)[];
  const shown = objects.map((object) => Object.fromEntries(fields.map((field) => [field, object?.[field]])));
  const last = shown.at(-1);
  if (last !== undefined) last[EMBEDDED_FIELD] = `${readKeyId(encrypted)}:${data.toString('base64')}`;
  const json = JSON.stringify(Array.isArray(value) ? shown : last);
  return { metadata: { encoding: Buffer.from('json/plain') }, data: Buffer.from(json) };
}
