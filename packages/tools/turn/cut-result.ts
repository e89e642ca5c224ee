import { countBytes } from './payload-size.ts';
import type { Decision } from './types.ts';

const CUT = "This result was too long, so you only get its start. Don't assume anything about the rest.";

/** Cuts the JSON of a tool's result. It keeps the form of a read's, by which the transcript recognizes it. */
export function cutResult(json: string, maxBytes: number): string {
  if (countBytes(json) <= maxBytes) return json;
  const { outcome: given, receipt } = (JSON.parse(json) ?? {}) as Partial<Decision>;
  // The result of a user's tool can have anything there.
  const outcome = typeof given === 'string' ? given.slice(0, 100) : undefined;
  const write = (text: string): string => JSON.stringify({ outcome, note: CUT, receipt: { text } });

  let text = typeof receipt?.['text'] === 'string' ? receipt['text'] : json;
  for (let bytes = countBytes(write(text)); bytes > maxBytes && text !== ''; bytes = countBytes(write(text)))
    text = text.slice(0, Math.floor(text.length * Math.min(maxBytes / bytes, 0.95))).replace(/[\ud800-\udbff]$/u, '');
  return write(text);
}
