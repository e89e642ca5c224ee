import type { Pipeline } from '../contract/run/pipeline.ts';
import { MandateError } from './error.ts';

/**
 * Reads a pipeline file in YAML or JSON and checks it like `mandate check`. Pass the result to `mandate.start({
 * pipeline, ... })`. Rejects with `InvalidInput`, whose message has one line per mistake: `FILE:LINE:COLUMN: FIELD:
 * what is wrong`.
 */
export async function loadPipeline(file: string): Promise<Pipeline> {
  // Programs that do not read files should not load the parser.
  const { readPipelineIn } = await import('../pipeline/load-pipeline.ts');
  try {
    return await readPipelineIn(process.env, file);
  } catch (cause) {
    if (!(cause instanceof Error) || cause.name !== 'InvalidPipelineFile') throw cause;
    const { faults = [] } = cause as { readonly faults?: MandateError['faults'] };
    throw new MandateError('InvalidInput', cause.message, { cause, faults });
  }
}
