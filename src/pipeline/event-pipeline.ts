import type { Config } from '../config/config.ts';
import { BadConfiguration } from '../config/configuration-errors.ts';
import type { GithubEvent } from '../contract/github-events.ts';
import { createFault, type Fault } from '../contract/issues.ts';
import type { Pipeline } from '../contract/run/pipeline.ts';
import { validateEventInputs } from '../policy/github/inputs.ts';
import type { PipelineVersion } from '../contract/run/pipeline-version.ts';
import { validateWithConfig } from './load-pipeline.ts';
import { readPipelineVersion } from './read-version.ts';
import { readSettled } from './settled-files.ts';

/**
 * Reads the pipeline of a rule. The worker's last valid version stands in for a file that is invalid or
 * being written. Throws `BadConfiguration` if it cannot start with the rule's inputs.
 */
export async function readEventPipeline(
  { on, run, inputs }: GithubEvent,
  config: Config,
  ofWorker: readonly PipelineVersion[] = [],
): Promise<Pipeline> {
  const saved = ofWorker.find(({ file }) => file === run);
  const read = (): Promise<PipelineVersion> => readEventVersion(run, config, saved);
  const version = saved?.pipeline === undefined ? await read() : ((await readSettled(run, read)) ?? saved);
  const { pipeline } = version;
  const fault = pipeline === undefined ? version.fault : validateEventInputs(inputs, pipeline);
  if (pipeline !== undefined && fault === undefined) return pipeline;
  throw new BadConfiguration(`The rule for ${on.join(', ')} in events.github cannot start ${run}. ${fault}`);
}

/** A version is also invalid if the rules that start it can't fill its inputs. */
export function readEventVersion(
  file: string,
  config: Config,
  before: PipelineVersion | undefined,
): Promise<PipelineVersion> {
  const rules = config.events.github.filter(({ run }) => run === file);
  const check = async (pipeline: Pipeline): Promise<readonly Fault[]> => {
    const faults = await validateWithConfig(pipeline, config);
    if (faults.length > 0) return faults;
    const unfilled = rules.flatMap(({ inputs }) => validateEventInputs(inputs, pipeline) ?? []);
    return unfilled.map((message) => createFault(['pipeline', 'inputs'], message));
  };
  return readPipelineVersion(file, check, before);
}
