import type { Config } from '../config/config.ts';
import { BadConfiguration } from '../config/configuration-errors.ts';
import type { GithubEvent } from '../contract/github-events.ts';
import type { Pipeline } from '../contract/run/pipeline.ts';
import { validateEventInputs } from '../policy/github/inputs.ts';
import { readValidPipeline } from './load-pipeline.ts';
import { InvalidPipelineFile } from './pipeline-file.ts';

/** Reads the pipeline of a rule. Throws `BadConfiguration` if it cannot start with the rule's inputs. */
export async function readEventPipeline({ on, run, inputs }: GithubEvent, config: Config): Promise<Pipeline> {
  const refuse = (fault: string): never => {
    throw new BadConfiguration(`The rule for ${on.join(', ')} in events.github cannot start ${run}. ${fault}`);
  };
  const pipeline = await readValidPipeline(run, config).catch((error: unknown) => {
    if (error instanceof InvalidPipelineFile) return refuse(error.message);
    throw error;
  });
  const fault = validateEventInputs(inputs, pipeline);
  return fault === undefined ? pipeline : refuse(fault);
}
