import { readConfig, type Config } from '../config/config.ts';
import { loadConfiguredKinds } from '../config/kinds.ts';
import { findClosestName } from '../values/closest-name.ts';
import { createFault, type Fault } from '../contract/issues.ts';
import type { Pipeline } from '../contract/run/pipeline.ts';
import { BUILT_IN } from '../policy/enforcement/handling.ts';
import { quoteInvalidValue } from '../values/plain-text.ts';
import { validatePipelineWithoutInputs } from '../policy/run/admission.ts';
import { describeFirstPipelineFaults, InvalidPipelineFile, parsePipeline, readPipelineFile } from './pipeline-file.ts';

/** Reads and validates a pipeline file. Throws {@link InvalidPipelineFile}. */
export async function readValidPipeline(file: string, config: Config): Promise<Pipeline> {
  return readCheckedPipeline(file, (pipeline) => validateWithConfig(pipeline, config));
}

/** Reads a pipeline file, and throws {@link InvalidPipelineFile} with the positions of the faults that `check` finds. */
export async function readCheckedPipeline(
  file: string,
  check: (pipeline: Pipeline) => readonly Fault[] | Promise<readonly Fault[]>,
): Promise<Pipeline> {
  const source = await readPipelineFile(file);
  const parsed = parsePipeline(source);
  const faults = parsed.faults ?? (await check(parsed.pipeline));
  if (parsed.faults === undefined && faults.length === 0) return parsed.pipeline;
  throw new InvalidPipelineFile(describeFirstPipelineFaults(file, source, faults), faults);
}

/** Does the same for the library, which has variables but does not know Mandate's settings. */
export async function readPipelineIn(env: NodeJS.ProcessEnv, file: string): Promise<Pipeline> {
  // The application's own database may be of any kind, and no check needs it.
  return readValidPipeline(file, readConfig({ ...env, DATABASE_URL: undefined }));
}

export async function validateWithConfig(pipeline: Pipeline, config: Config): Promise<readonly Fault[]> {
  await loadConfiguredKinds(config);
  // The workers of a server may have other handlers than this machine.
  const handler = validateHandler(pipeline, config.isLocal ? config : undefined);
  return handler.length > 0 ? handler : validatePipelineWithoutInputs(pipeline, config);
}

export function validateHandler({ enforcement: { handler } }: Pipeline, config: Config | undefined): Fault[] {
  if (config === undefined) return [];
  const known = [...Object.keys(BUILT_IN), ...config.enforcement.handlers.map(({ name }) => name)];
  if (known.includes(handler)) return [];
  const meant = findClosestName(handler, known);
  const advice = meant === undefined ? `known: ${known.join(', ')}` : `did you mean ${meant}?`;
  const message = `unknown handler ${quoteInvalidValue(handler)}; ${advice}`;
  return [createFault(['pipeline', 'enforcement', 'handler'], message)];
}
