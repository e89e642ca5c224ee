const CHANGING_VERB =
  /\b(?:add|append|apply|approve|archive|cancel|charge|close|create|delete|deploy|destroy|drop|edit|erase|execute|grant|insert|install|invite|kill|merge|modify|move|pay|post|publish|purge|push|put|refund|remove|rename|reply|reset|restart|revoke|send|set|submit|terminate|transfer|truncate|update|upload|upsert|wipe|write)\b/;
// In `get_merge_request`, the other verb is a noun.
const READING_START =
  /^(?:get|list|search|read|find|describe|show|view|fetch|retrieve|count)\b(?!.*\b(?:and|or|then)\b)/;

/** Returns whether the name of a tool has no verb for a change. */
export function isReadingName(name: string): boolean {
  const words = name
    .replaceAll(/([a-z])([A-Z])/g, '$1 $2')
    .toLowerCase()
    .replaceAll(/[^a-z]+/g, ' ');
  return READING_START.test(words) || !CHANGING_VERB.test(words);
}
