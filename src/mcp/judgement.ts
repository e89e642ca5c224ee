import type { Tool } from '@modelcontextprotocol/server';
import { isReadingName } from '../contract/reading-name.ts';

/** Returns whether a tool only reads. Its name counts too, because some servers declare every tool as reading. */
export function isReadingTool({ name, annotations }: Tool): boolean {
  return annotations?.readOnlyHint === true && isReadingName(name);
}
