import { judgeExampleCalls } from '../../integrations/coding-judge/corpus.ts';
import type { RuleSet } from '../../judge/loaded-rules.ts';

const ORDINARY_CALL = { tool: 'Bash', input: { command: 'ls' } };

/** Warns if a file that is applied for all agents holds each command on laptops, as a line for the tool `*` does. */
export function warnAboutLaptops(file: string, rules: RuleSet): string[] {
  const [judgement] = rules.isShadow ? [] : judgeExampleCalls([ORDINARY_CALL], rules);
  if (judgement?.line === undefined || judgement.verdict === 'allow') return [];
  const effect = judgement.verdict === 'deny' ? 'is denied' : 'may need approval';
  return [
    `${file}:${judgement.line}: this rule also applies on laptops, so even "ls" ${effect} there; if it is meant for your own agent, apply the file with --agent NAME`,
  ];
}
