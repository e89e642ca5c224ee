const MAX_WARNINGS = 100;
const warned = new Set<string>();

export function warn(text: string): void {
  // oxlint-disable-next-line no-console
  console.error(`Mandate: ${text.replaceAll(/\p{Cc}+/gu, ' ')}`);
}

export function warnOnce(text: string): void {
  if (warned.size < MAX_WARNINGS && warned.size < warned.add(text).size) warn(text);
}
