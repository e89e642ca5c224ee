import type { AgentStage } from '../../contract/run/pipeline.ts';
import { namesTool, type RuleLine } from '../../judge/rule-line.ts';

export function warnOfMissingAllowRules(
  stages: readonly AgentStage[],
  lines: readonly RuleLine[],
  { ruled, raised }: Readonly<Record<'ruled' | 'raised', readonly string[]>>,
): string[] {
  const hasAllowRule = (kind: string): boolean =>
    ruled.includes(kind) && lines.some((line) => line.verdict === 'allow' && namesTool(line, kind));
  return stages
    .filter(({ plan }) => plan?.runIfAllowed === true)
    .flatMap(({ name, actions }) => {
      const allowed = actions.map(({ kind }) => kind).filter(hasAllowRule);
      if (allowed.some((kind) => !raised.includes(kind))) return [];
      return allowed.length === 0
        ? `${name}: runIfAllowed has no effect, because no allow rule applies to any of its actions. Add one, or remove runIfAllowed.`
        : `${name}: runIfAllowed has no effect, because the approval rules require approval for ${allowed.join(', ')}. Change them, or remove runIfAllowed.`;
    });
}
