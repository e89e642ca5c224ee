/** What a worker's process is told, as JSON in its first argument. */
export interface WorkerSettings {
  readonly variant: 'bare' | 'mandate';
  readonly address: string;
  readonly bundlePath: string;
  /** The variant's environment, as `readConfig` reads it. */
  readonly env: Readonly<Record<string, string>>;
  /** Default: the SDK's, which depends on the size of the heap. */
  readonly maxCachedWorkflows?: number;
  /** Whether it has the role `agents` too. */
  readonly withAgents?: boolean;
}

/**
 * What a worker's process can be asked: processor seconds of all its threads since it began, or, after a full
 * collection, its resident bytes or those of the heap of its workflows.
 */
export type WorkerQuestion = 'cpuSeconds' | 'rssBytes' | 'heapBytes';
