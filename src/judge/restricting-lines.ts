import type { RuleLine } from './rule-line.ts';

const HOME = /(?:~|\$HOME|\$\{HOME\})\//g;

/** Returns what remains of rules whose permissions no longer count. */
export function keepRestrictions(lines: readonly RuleLine[]): RuleLine[] {
  return lines.flatMap(({ budget, ...line }): RuleLine[] => {
    if (line.verdict !== 'allow') return [line];
    // Without its line, a call with a budget would have no limit at all.
    return budget === undefined ? [] : [{ ...line, verdict: 'ask' }];
  });
}

/** Rules without `version` were written for another precedence, and with `~/` for any folder. Only restrictions are safe. */
export function keepUnversionedRestrictions(lines: readonly RuleLine[]): RuleLine[] {
  return keepRestrictions(lines).map((line) => {
    const isAboutFiles = line.kind === 'read' || line.kind === 'write';
    return isAboutFiles ? { ...line, text: line.text.replaceAll(HOME, '') } : line;
  });
}
