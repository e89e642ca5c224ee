import { ALLOWED_FOR } from '../../contract/agent/agent-call.ts';
import { digestOf } from '../../contract/canonical.ts';
import type { JsonObject } from '../../contract/json.ts';

/** Returns the digest that the call of a hook shares with the stored actions of equal calls. */
export function toQuestionKey({ tool = '', folder = '' }: JsonObject, payload: JsonObject): string {
  const { [ALLOWED_FOR]: _allowedFor, ...input } = payload;
  return digestOf({ tool, folder, input });
}
