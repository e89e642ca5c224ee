import type { Config } from '../config/config.ts';
import { createFault, type Fault } from '../contract/issues.ts';
import type { NamedPipeline, PipelineEntry } from '../contract/run/named-pipeline.ts';
import type { Pipeline } from '../contract/run/pipeline.ts';
import { validatePipelineWithoutInputs } from '../policy/run/admission.ts';
import { findFreeTextFaults } from '../policy/run/free-text.ts';
import { findMissingOverseers } from '../policy/run/named-start.ts';
import { readCheckedPipeline, validateHandler } from './load-pipeline.ts';
import { InvalidPipelineFile } from './pipeline-file.ts';

// Each run's copy goes into its Temporal history, which limits the size of a payload.
const MAX_CHARACTERS = 500_000;

/**
 * Reads the configuration's `pipelines`. Load the kinds first. An invalid one is only disabled, so that the others
 * work and open runs can still be decided.
 */
export async function readNamedPipelines(
  config: Config,
  onDisabled: (name: string, cause: string) => void,
  validateChannels?: (names: readonly string[]) => string | undefined,
): Promise<NamedPipeline[]> {
  const named: NamedPipeline[] = [];
  for (const entry of config.pipelines) {
    if (named.some(({ name }) => name === entry.name)) continue;
    try {
      const unknown = validateChannels?.(entry.notify ?? []);
      if (unknown !== undefined) throw new InvalidPipelineFile(unknown);
      named.push({ ...entry, pipeline: await readEntry(entry, config) });
    } catch (error) {
      if (!(error instanceof InvalidPipelineFile)) throw error;
      onDisabled(entry.name, error.message);
      named.push(entry);
    }
  }
  return named;
}

async function readEntry(entry: PipelineEntry, config: Config): Promise<Pipeline> {
  if (config.pipelines.filter(({ name }) => name === entry.name).length > 1)
    throw new InvalidPipelineFile('The configuration file lists this name more than once. Keep one entry.');
  return readCheckedPipeline(entry.file, (pipeline) => listPipelineFaults(pipeline, entry, config));
}

function listPipelineFaults(
  pipeline: Pipeline,
  { name, starters = [] }: PipelineEntry,
  config: Config,
): readonly Fault[] {
  if (pipeline.name !== name)
    return [createFault(['pipeline', 'name'], `must be ${name}, as in the configuration file`)];
  if (JSON.stringify(pipeline).length > MAX_CHARACTERS)
    return [createFault(['pipeline'], `must have at most ${MAX_CHARACTERS} characters; pass long texts as files`)];
  const faults = [...validateHandler(pipeline, config), ...validatePipelineWithoutInputs(pipeline, config)];
  if (faults.length > 0) return faults;
  return [...findFreeTextFaults(pipeline), ...(starters.length > 0 ? findMissingOverseers(pipeline) : [])];
}
