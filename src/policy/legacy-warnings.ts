import type { Warning } from '../contract/warning.ts';

/** Splits a call's stored concern into its possible duplicates and the rest, without the advice for the developer. */
export function readLegacyWarnings(
  stored: string | undefined,
  { repeatConcern = '', warning: advice = '' }: Partial<Record<'repeatConcern' | 'warning', string | undefined>> = {},
): Warning[] {
  const warnings: Warning[] = [];
  if (repeatConcern !== '') {
    const ids = [...repeatConcern.matchAll(/\(action ([\w-]+)\)/g)].map(([, id = '']) => id);
    const approved = /(?<!waits for approval|was rejected) \(action ([\w-]+)\)/g;
    const approvedIds = [...repeatConcern.matchAll(approved)].map(([, id = '']) => id);
    warnings.push({ code: 'possible_duplicate', text: repeatConcern, ids, approvedIds });
  }
  const text = stored?.replace(repeatConcern, '').replace(advice, '').trim();
  if (text) warnings.push({ code: 'legacy', text });
  return warnings;
}

/** Returns a code with the same label as the first sentence of a stored warning. */
export function classifyLegacyWarning(stored: string): Warning['code'] {
  if (/^(?:This may be a reworded repeat|An equal call|A watched call)/.test(stored)) return 'possible_duplicate';
  return stored.startsWith('These facts have changed') ? 'facts_changed' : 'other';
}

const WARNINGS: readonly (readonly [RegExp, string])[] = [
  [/An equal call was already executed at /, 'The same call already ran on '],
  [/A watched call with the same key was already executed at /, 'The same call already ran on '],
  [/A watched call with the same key may have taken effect at /, 'The same call may already have run on '],
  [
    /An equal call took effect as action \S+, and its client may not know that/,
    'The same call already ran, but the agent may not know that',
  ],
  [
    /An equal call had no answer yet, so this one may be its retry/,
    "The same call hadn't finished yet, so this may be a retry",
  ],
  [/An equal call/g, 'The same call'],
  [/An approval executes it again/g, 'If you approve, it runs again'],
  [/An approval can execute it twice/, 'If you approve, it may run twice'],
  [/An approval also accepts the definition/, 'If you approve, you also accept its definition'],
  [/Mandate was restored, and has no record/, 'Mandate was restored from a backup and has no record'],
];

const UTC_TIME = /\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z/g;
const CHANGED_FACTS = /These facts have changed since this call was first judged: (.+?)( and \d+ more)?\.(?= |$)/;

export function rewordLegacyWarning(
  stored: string,
  format: Record<'time' | 'fact', (value: string) => string>,
): string {
  return WARNINGS.reduce((text, [pattern, replacement]) => text.replace(pattern, replacement), stored)
    .replaceAll(UTC_TIME, (time) => format.time(time))
    .replace(CHANGED_FACTS, (_, paths: string, more: string | undefined) => {
      const labels = paths.split(', ').map((path) => format.fact(path));
      return `These facts have changed since the first request: ${labels.join(', ')}${more ?? ''}.`;
    });
}
