export type Json = null | boolean | number | string | Json[] | { [name: string]: Json };

/** Returns undefined for invalid JSON, because the parser's error could repeat a credential. */
export function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
