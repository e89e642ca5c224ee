import type { AgentStage } from '../../contract/run/pipeline.ts';
import { namesTool, type RuleLine } from '../../judge/rule-line.ts';

export function warnOfMissingAllowRules(
  stages: readonly AgentStage[],
  lines: readonly RuleLine[],
  ruledKinds: readonly string[],
): string[] {
  const mayBeAllowed = (kind: string): boolean =>
    ruledKinds.includes(kind) && lines.some((line) => line.verdict === 'allow' && namesTool(line, kind));
  return stages
    .filter(({ plan, actions }) => plan?.runIfAllowed === true && !actions.some(({ kind }) => mayBeAllowed(kind)))
    .map(
      ({ name }) =>
        `${name}: runIfAllowed has no effect, because no allow rule applies to any of its actions. Add one, or remove runIfAllowed.`,
    );
}
