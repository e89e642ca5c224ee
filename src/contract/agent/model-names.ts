import { sha256Hex } from '../canonical.ts';
import type { JsonObject } from '../json.ts';

// Anthropic and OpenAI only accept a tool whose name matches ^[a-zA-Z0-9_-]{1,64}$.
const MAX_NAME = 64;
const HASH_LENGTH = 8;

export function isServerTool(kind: string): boolean {
  return kind.includes('/');
}

/** Returns what a model calls a kind or a read. Only SERVER/TOOL changes, and it always gets `__`, unlike `clear_plan`. */
export function toModelName(kind: string): string {
  if (!isServerTool(kind)) return kind;
  const name = kind.replace('/', '__').replaceAll(/[^\w-]/g, '_');
  if (name.length <= MAX_NAME) return name;
  return `${name.slice(0, MAX_NAME - HASH_LENGTH - 1)}_${sha256Hex(kind).slice(0, HASH_LENGTH)}`;
}

/** Returns an action as a model has to write it. For an MCP tool, it only knows of the tool's own arguments. */
export function toModelCall(action: JsonObject): JsonObject {
  const { kind, payload } = action;
  if (typeof kind !== 'string' || !isServerTool(kind)) return action;
  return { tool: toModelName(kind), ...(payload !== undefined && { arguments: payload }) };
}

/** A stored reason names a kind as people and rules do, which is no tool that the model has. */
export function useModelNames(text: string, kinds: readonly unknown[]): string {
  return kinds
    .filter((kind) => typeof kind === 'string')
    .filter(isServerTool)
    .toSorted((a, b) => b.length - a.length)
    .reduce((renamed, kind) => renamed.replaceAll(kind, toModelName(kind)), text);
}
