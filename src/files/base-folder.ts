import path from 'node:path';
import type { AgentRunInput } from '../contract/agent/agent.ts';

/** Returns the folder from which a stage's relative paths start: that of its pipeline, or else the worker's. */
export function getBaseFolder(
  { baseDirectory = '' }: Pick<AgentRunInput, 'baseDirectory'>,
  { startFolder }: { readonly startFolder: string },
): string {
  return path.resolve(startFolder, baseDirectory);
}
