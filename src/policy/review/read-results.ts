import type { KeptRead, ReadChange } from '../../contract/agent/kept-reads.ts';
import type { ShownChange, ShownRead } from '../../contract/agent/shown-reads.ts';
import { digestOf } from '../../contract/canonical.ts';
import type { Json } from '../../contract/json.ts';
import { parseJsonWithUniqueNames, STRINGS_AND_NUMBERS } from '../../contract/strict-json.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { isNestedTooDeeply } from '../../values/recordable-json.ts';
import { redactSecrets, redactSecretsIn } from '../../values/secrets.ts';
import { redactReadResult } from '../read-diff/parse-result.ts';

/** Redacts the reads, and merges identical ones. Each field is named, so that a digest can't slip through. */
export function toShownReads(reads: readonly KeptRead[]): ShownRead[] {
  const groups = new Map<string | number, { read: KeptRead; count: number; timeMs: number }>();
  for (const [index, read] of reads.entries()) {
    const key = read.input === undefined ? index : digestOf([read.tool, read.input, read.outcome, read.digest]);
    const group = groups.get(key) ?? { read, count: 0, timeMs: read.timeMs };
    groups.set(key, { ...group, read: group.read.text === undefined ? read : group.read, count: group.count + 1 });
  }
  return [...groups.values()].map(({ read: { tool, input, outcome, text, notKept }, count, timeMs }) => ({
    tool,
    outcome,
    ...omitUndefined({ input: redactSecretsIn(input), text: text && redactReadResult(text), notKept }),
    count,
    time: new Date(timeMs).toISOString(),
  }));
}

export function toShownChange({ tool, input, text }: ReadChange): ShownChange {
  return { tool, ...omitUndefined({ input: redactSecretsIn(input) }), text: redactSecrets(text) };
}

/**
 * Returns a result's list or object, unless parsing would hide a part of it. A number that would be rounded or written
 * differently becomes a string.
 */
export function parseResult(text: string): Json | undefined {
  if (!/^\s*[[{]/.test(text)) return undefined;
  const quoteInexact = (token: string): string =>
    token.startsWith('"') || String(Number(token)) === token ? token : `"${token}"`;
  try {
    if (isNestedTooDeeply(JSON.parse(text))) return undefined;
    return parseJsonWithUniqueNames(text.replaceAll(STRINGS_AND_NUMBERS, quoteInexact)) as Json;
  } catch {
    return undefined;
  }
}
