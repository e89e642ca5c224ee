import { digestOf } from '../contract/canonical.ts';
import type { Fault } from '../contract/issues.ts';
import { Pipeline } from '../contract/run/pipeline.ts';
import type { PipelineVersion } from '../contract/run/pipeline-version.ts';
import { errorMessage } from '../contract/text.ts';
import { readCheckedPipeline } from './load-pipeline.ts';
import { InvalidPipelineFile } from './pipeline-file.ts';

export type PipelineCheck = (pipeline: Pipeline) => readonly Fault[] | Promise<readonly Fault[]>;

/** Reads a pipeline file. If it's invalid, keeps the version `before`, provided that today's settings allow it. */
export async function readPipelineVersion(
  file: string,
  check: PipelineCheck,
  before: PipelineVersion | undefined,
): Promise<PipelineVersion> {
  try {
    const pipeline = await readCheckedPipeline(file, check);
    // Throws for text that the ledger can't record, such as half a character.
    digestPipeline(pipeline);
    return { file, pipeline };
  } catch (error) {
    // Every run's start waits for this read, so no error in one file may escape.
    const fault = error instanceof InvalidPipelineFile ? error.message : `${file}: ${errorMessage(error)}`;
    // Its paths are relative to its file. An earlier release may have saved it without today's defaults.
    const kept = before?.file === file ? Pipeline.safeParse(before.pipeline).data : undefined;
    const isUsable = kept !== undefined && (await check(kept)).length === 0;
    return { file, fault, ...(isUsable && { pipeline: kept }) };
  }
}

export function digestPipeline(pipeline: Pipeline): string {
  return digestOf(JSON.parse(JSON.stringify(pipeline)));
}
