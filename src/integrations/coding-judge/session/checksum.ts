import type { ClientToolCall } from '../../../judge/tool-names.ts';

/** Returns a checksum of a text. Clients differ in how they end lines, so that does not count. */
export function computeChecksum(text: string): string {
  const plain = text
    .split('\n')
    .map((line) => line.trimEnd())
    .join('\n')
    .trimEnd();
  // FNV-1a, because loading node:crypto would delay each edit.
  let hash = 0x811c9dc5;
  for (let index = 0; index < plain.length; index += 1) hash = Math.imul(hash ^ plain.charCodeAt(index), 0x01000193);
  return `${plain.length}-${(hash >>> 0).toString(36)}`;
}

/** Returns the text that a client's tool for writing or editing will leave in a file, if its arguments say so. */
export function predictText({ input }: ClientToolCall, readText: () => string | undefined): string | undefined {
  const content = input['content'] ?? input['file_text'];
  if (typeof content === 'string') return content;
  const before = input['old_string'] ?? input['oldString'] ?? input['old_str'];
  const after = input['new_string'] ?? input['newString'] ?? input['new_str'];
  if (typeof before !== 'string' || typeof after !== 'string' || before === '') return undefined;
  const parts = readText()?.split(before) ?? [];
  // Clients replace a text that occurs twice only if they are told to replace all.
  return parts.length < 2 ? undefined : parts.join(after);
}
