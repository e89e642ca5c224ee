import type { Json, JsonObject } from '../../contract/json.ts';
import { redactSecretsIn } from '../../values/secrets.ts';
import { truncateWithEllipsis } from '../../values/truncate.ts';

const MAX_INPUT = 400;
// For `"…":"25000 more"`.
const FOR_COUNT = 20;

/** Returns a read's arguments, redacted and at most 400 characters long. Long values are cut first. */
export function abridgeReadInput(input: JsonObject): JsonObject {
  const redacted = redactSecretsIn(input);
  if (JSON.stringify(redacted).length <= MAX_INPUT) return redacted;
  const entries = Object.entries(redacted);
  const maxValue = entries.length <= 2 ? 150 : 80;
  const kept: [string, Json][] = [];
  let room = MAX_INPUT - FOR_COUNT;
  for (const [name, value] of entries) {
    const entry: [string, Json] = [name, abridgeValue(value, maxValue)];
    room -= JSON.stringify(entry).length;
    if (room < 0) break;
    kept.push(entry);
  }
  if (kept.length < entries.length) kept.push(['…', `${entries.length - kept.length} more`]);
  return Object.fromEntries(kept);
}

function abridgeValue(value: Json, maxLength: number): Json {
  const text = typeof value === 'string' ? value : JSON.stringify(value);
  return text.length <= maxLength ? value : truncateWithEllipsis(text, maxLength);
}
