import { LaptopLine, type LaptopRules } from '../contract/agent/team-copy.ts';
import type { RuleLine } from '../judge/rule-line.ts';
import type { LoadedRules } from '../judge/rule-set.ts';

const GUARDRAILS: RuleLine = { verdict: 'deny', kind: 'rule', text: 'change-guardrails' };

/** Returns what a laptop needs of the rules of its key. Comments, and settings for the server, stay here. */
export function toLaptopRules({ rules, version }: LoadedRules): LaptopRules {
  if (version === undefined || rules.isShadow || !rules.lines.some(isRestriction))
    return { version: version ?? '', lines: [] };
  // A project may have turned this rule off, and an agent could then delete the laptop's copy of these lines.
  const hasGuardrails = rules.lines.some(({ kind, text }) => kind === 'rule' && text === GUARDRAILS.text);
  const lines = hasGuardrails ? rules.lines : [...rules.lines, GUARDRAILS];
  return {
    version,
    ...(rules.version !== undefined && { format: rules.version }),
    lines: lines.map((line) => LaptopLine.parse(JSON.parse(JSON.stringify(line)))),
  };
}

/** The parser adds `unreadable` to every file. It only protects the other lines. */
function isRestriction({ verdict, budget, text, line }: RuleLine): boolean {
  const isAdded = line === undefined && text === 'unreadable';
  return !isAdded && (verdict !== 'allow' || budget !== undefined);
}
