import { basename } from 'node:path';
import type { Config } from '../../config/config.ts';
import { describeLoadedKinds } from '../../config/warnings.ts';
import { ALL_AGENTS, NO_KINDS } from '../../contract/rules.ts';
import type { Pipeline } from '../../contract/run/pipeline.ts';
import { findAppliedSource } from '../../policy/rule-source.ts';
import { listAllStages } from '../../policy/run/stage-paths.ts';
import { warnAboutActionRules } from '../../rules/lint/lint-file.ts';
import { loadActionsFile, readRulesIfPossible } from '../rules/agent-rules.ts';
import { warnOfMissingAllowRules } from './check-allowed.ts';

/** Missing rules are only a warning, because they may be applied on a server that this shell doesn't know. */
export async function listRulesWarnings(pipeline: Pipeline, config: Config): Promise<string[]> {
  const kinds = describeLoadedKinds(config) ?? NO_KINDS;
  const stages = listAllStages(pipeline, 1).flatMap(({ stage }) => (stage.kind === 'agent' ? stage : []));
  const actions = stages.flatMap((stage) => stage.actions.map(({ kind }) => kind));
  const servers = stages.flatMap(({ reads = [] }) => reads);
  const reads = (kinds.reads ?? []).filter((name) => servers.some((server) => name.startsWith(`${server}/`)));
  const used = [...new Set([...actions, ...reads])];
  const ruled = used.filter((kind) => kinds.ruled.includes(kind));
  const sources = ruled.length === 0 ? [] : (await readRulesIfPossible(config)).sources;
  const { file, faults, loaded } = findAppliedSource(sources, ALL_AGENTS) ?? loadActionsFile(config);
  return [
    ...warnAboutActionRules(basename(file ?? ''), { ...loaded, faults: faults ?? undefined }, used, kinds),
    ...(faults ? [] : warnOfMissingAllowRules(stages, loaded.rules.lines, kinds.ruled)),
  ];
}
