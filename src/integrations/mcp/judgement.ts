import type { Tool } from '@modelcontextprotocol/server';
import { isReadingName } from '../../contract/reading-name.ts';

/** Returns whether a tool only reads. Its name counts too, because some servers declare every tool as reading. */
export function isReadingTool({ name, annotations }: Tool): boolean {
  return annotations?.readOnlyHint === true && isReadingName(name);
}

/** Returns the part of a tool that people accept, which is what a model reads about it. */
export function pickDefinition({ title, description, inputSchema, annotations }: Tool): object {
  return { title, description, inputSchema, annotations };
}
