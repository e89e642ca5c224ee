import type { Tool } from '@modelcontextprotocol/server';

// Some servers declare every tool as reading.
const CHANGING_VERB =
  /\b(?:add|append|apply|approve|archive|cancel|charge|close|create|delete|deploy|destroy|drop|edit|erase|execute|grant|insert|install|invite|kill|merge|modify|move|pay|post|publish|purge|push|put|refund|remove|rename|reply|reset|restart|revoke|send|set|submit|terminate|transfer|truncate|update|upload|upsert|wipe|write)\b/;
// In `get_merge_request`, the other verb is a noun.
const READING_START =
  /^(?:get|list|search|read|find|describe|show|view|fetch|retrieve|count)\b(?!.*\b(?:and|or|then)\b)/;

/** Returns whether a tool only reads, by its server's declaration and by its name. */
export function isReadingTool({ name, annotations }: Tool): boolean {
  const words = name
    .replaceAll(/([a-z])([A-Z])/g, '$1 $2')
    .toLowerCase()
    .replaceAll(/[^a-z]+/g, ' ');
  return annotations?.readOnlyHint === true && (READING_START.test(words) || !CHANGING_VERB.test(words));
}
