import { BUILT_IN_AGENT, DEFAULT_MODEL, type Models, type ModelSettings } from '../../contract/agent/model.ts';
import { createFault, type Fault } from '../../contract/issues.ts';
import type { AgentSpec, Pipeline } from '../../contract/run/pipeline.ts';
import { ownValue } from '../../values/own-value.ts';
import { quoteInvalidValue } from '../../values/plain-text.ts';
import { listAllStages, toPipelineSegments } from './stage-paths.ts';

/**
 * Returns the name of the model that a stage has declared. Mandate can't tell whether another workflow will ask for the
 * default model, or call its own.
 */
export function findDeclaredModel({ workflow, model }: AgentSpec): string | undefined {
  if (workflow === undefined) return undefined;
  return workflow === BUILT_IN_AGENT ? (model ?? DEFAULT_MODEL) : model;
}

interface ModelUse {
  readonly name: string;
  readonly agent: AgentSpec;
  readonly path: Fault['segments'];
}

export function listModelUses(pipeline: Pipeline): ModelUse[] {
  return listAllStages(pipeline, 1).flatMap(({ path, stage }) => {
    if (stage.kind !== 'agent') return [];
    const name = findDeclaredModel(stage.agent);
    return name === undefined ? [] : { name, agent: stage.agent, path: [...toPipelineSegments(path), 'agent'] };
  });
}

export function findUnknownModels(pipeline: Pipeline, { models = {} }: { readonly models?: Models }): Fault[] {
  return listModelUses(pipeline)
    .filter(({ name }) => !Object.hasOwn(models, name))
    .map(({ name, path }) => createFault([...path, 'model'], explainUnknownModel(name, models)));
}

export interface ModelPrices {
  readonly models?: Models;
  /** Default: every model has a price. */
  readonly explainMissingPrice?: (settings: ModelSettings) => Promise<string | undefined>;
}

/** Refuses a limit in dollars for a model whose calls Mandate can't price. */
export async function findUnpricedBudgets(
  pipeline: Pipeline,
  { models = {}, explainMissingPrice }: ModelPrices,
): Promise<Fault[]> {
  const faults: Fault[] = [];
  for (const { name, agent, path } of listModelUses(pipeline)) {
    const settings = agent.budget.maxUsd === undefined ? undefined : ownValue(models, name);
    const problem = settings && (await explainMissingPrice?.(settings));
    if (problem !== undefined) faults.push(createFault([...path, 'budget', 'maxUsd'], problem));
  }
  return faults;
}

export function explainUnknownModel(name: string, models: Models): string {
  const names = Object.keys(models);
  if (names.length === 0)
    return 'the configuration file has no model; add a line such as "model: anthropic/NAME" to mandate.yaml, then restart Mandate';
  const missing = name === DEFAULT_MODEL ? 'no default model' : `no model named ${quoteInvalidValue(name)}`;
  return `the configuration file has ${missing}; set the pipeline's model to one of its names: ${names.join(', ')}`;
}
