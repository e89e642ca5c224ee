import { ALLOWED_FOR } from '../../contract/agent/agent-call.ts';
import type { JsonObject } from '../../contract/json.ts';

/**
 * Returns the digest that the call of a hook shares with the stored actions of duplicate calls. It does without
 * `digestOf`, whose module would bring the schemas into the hook's program and double its size.
 */
export function toQuestionKey({ tool = '', folder = '' }: JsonObject, payload: JsonObject): string {
  const { [ALLOWED_FOR]: _allowedFor, ...input } = payload;
  const text = JSON.stringify({ tool, folder, input }, sortMembers);
  // Loaded on demand, because a hook must start fast.
  return process.getBuiltinModule('node:crypto').createHash('sha256').update(text).digest('hex');
}

function sortMembers(_name: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}
