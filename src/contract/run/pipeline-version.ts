import type { NamedPipeline } from './named-pipeline.ts';
import type { Pipeline } from './pipeline.ts';

/** A pipeline file as a worker has last read it. */
export interface PipelineVersion {
  readonly file: string;
  /** The last valid version. Without one, the pipeline is disabled. */
  readonly pipeline?: Pipeline;
  /** Why the file can't be used as it is. */
  readonly fault?: string;
}

export type SavedPipeline = NamedPipeline & PipelineVersion;
