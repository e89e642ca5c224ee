import { countJsonBytes } from '../values/json-bytes.ts';

// Temporal's default for limit.userMetadataSummarySize is 400 bytes of JSON, and encryption adds 55. Beyond it, the
// workflow's tasks fail forever.
const MAX_SUMMARY = 400 - 60;

/** Truncates a text to what Temporal's web interface accepts. */
export function truncateSummary(text: string): string {
  if (countJsonBytes(text) <= MAX_SUMMARY) return text;
  let cut = '';
  for (const character of text) {
    if (countJsonBytes(cut + character) > MAX_SUMMARY) break;
    cut += character;
  }
  return cut;
}

/** The Temporal UI renders summaries and details as Markdown, in which an agent's text could hide a link. */
export function escapeTemporalMarkup(text: string): string {
  return text.replaceAll(/[\\[<]/g, '\\$&');
}
