import type { DoneCall } from '../later/runner.ts';
import { field, invoke, isObject, type Fields } from '../values.ts';
import { showParts, showValue } from './model-text.ts';
import { applyOutputGuardrails } from './openai-guardrails.ts';

export function isOutputType(type: unknown): boolean {
  return type === 'text' || type === 'image' || type === 'file';
}

/** `schema` is the `outputSchema` as the application wrote it. The SDK's `tool()` keeps only its JSON form. */
export async function showOpenAiResult(tool: Fields, done: DoneCall, schema: unknown): Promise<string | undefined> {
  const isZod = isObject(schema) && typeof schema['parse'] === 'function';
  const parsed = isZod ? invoke(schema, 'parse', done.result) : done.result;
  const output = await applyOutputGuardrails(tool, done, parsed);
  const parts = [output].flat();
  const isContent = parts.length > 0 && parts.every((part) => isOutputType(field(part, 'type')));
  return isContent && schema === undefined ? showParts(parts) : showValue(output);
}
