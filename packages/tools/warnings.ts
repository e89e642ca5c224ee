import { share } from './copies.ts';

const MAX_WARNINGS = 100;
const MAX_CALL_WARNINGS = 10_000;
const warnedOfCalls = new Set<string>();
const warned = share('warned', new Set<string>());

export function warn(text: string): void {
  // oxlint-disable-next-line no-console
  console.error(`Mandate: ${text.replaceAll(/\p{Cc}+/gu, ' ')}`);
}

/** Warnings with the same `topic` count as one. */
export function warnOnce(text: string, topic = text): void {
  if (warned.size < MAX_WARNINGS && warned.size < warned.add(topic).size) warn(text);
}

/** Warns once about one call. A poller runs for months, so these warnings must not use up those of `warnOnce`. */
export function warnOfCall(text: string): void {
  if (warnedOfCalls.has(text)) return;
  if (warnedOfCalls.size >= MAX_CALL_WARNINGS) warnedOfCalls.clear();
  warnedOfCalls.add(text);
  warn(text);
}
