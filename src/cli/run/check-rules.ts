import { existsSync } from 'node:fs';
import { basename } from 'node:path';
import type { Config } from '../../config/config.ts';
import { describeLoadedKinds } from '../../config/warnings.ts';
import { ALL_AGENTS, listGovernable, NO_KINDS } from '../../contract/rules.ts';
import type { Pipeline } from '../../contract/run/pipeline.ts';
import { sortImpliedKinds } from '../../judge/kind-rules.ts';
import { minimumRuleForRuledKind } from '../../policy/approval/approval-rules.ts';
import { findAppliedSource } from '../../policy/rule-source.ts';
import { listAllStages } from '../../policy/run/stage-paths.ts';
import { loadOwnRules } from '../../rules/judged-kinds.ts';
import { listKindFaults, warnAboutActionRules } from '../../rules/lint/lint-file.ts';
import { loadActionsFile, readRulesIfPossible } from '../rules/agent-rules.ts';
import { warnOfMissingAllowRules } from './check-allowed.ts';

export interface CheckedRules {
  /** The kinds that the rules judge. */
  readonly ruled: readonly string[];
  /** Those of them that an approval rule keeps from running on an `allow` rule alone. */
  readonly raised: readonly string[];
  readonly errors: readonly string[];
  readonly warnings: readonly string[];
}

/** Missing rules are only a warning, because they may be applied on a server that this shell doesn't know. */
export async function checkPipelineRules(pipeline: Pipeline, config: Config): Promise<CheckedRules> {
  const configured = describeLoadedKinds(config) ?? NO_KINDS;
  const stages = listAllStages(pipeline, 1).flatMap(({ stage }) => (stage.kind === 'agent' ? stage : []));
  const actions = stages.flatMap((stage) => stage.actions.map(({ kind }) => kind));
  const servers = stages.flatMap(({ reads = [] }) => reads);
  const reads = (configured.reads ?? []).filter((name) => servers.some((server) => name.startsWith(`${server}/`)));
  const used = [...new Set([...actions, ...reads])];
  const mayBeRuled = listGovernable(configured).some((kind) => used.includes(kind));
  const applied = mayBeRuled ? findAppliedSource((await readRulesIfPossible(config)).sources, ALL_AGENTS) : undefined;
  const { file, faults, loaded } = applied ?? loadActionsFile(config);
  const kinds = sortImpliedKinds(configured, applied?.loaded ?? loadOwnRules(config.ruled, config.rulesFile));
  const name = basename(file ?? '');
  const raised = kinds.ruled.filter((kind) => !minimumRuleForRuledKind(config.approvalRules, kind).allowNone);
  const findings = warnAboutActionRules(name, { ...loaded, faults: faults ?? undefined }, used, kinds);
  const isInvalid = faults !== null && applied === undefined && existsSync(file ?? '');
  return {
    ruled: kinds.ruled,
    raised,
    errors: isInvalid ? findings : listKindFaults(name, loaded, kinds, used),
    warnings: [
      ...findings,
      ...(faults ? [] : warnOfMissingAllowRules(stages, loaded.rules.lines, { ruled: kinds.ruled, raised })),
    ],
  };
}
