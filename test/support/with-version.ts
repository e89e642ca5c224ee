import { isMap, parseDocument } from 'yaml';

/** Completes a test's rules with `version: 2`, without moving any line. Empty and malformed texts stay as they are. */
export function withVersion(text: string): string {
  const { contents, errors } = parseDocument(text, { uniqueKeys: false });
  if (errors.length > 0 || !isMap(contents) || contents.has('version')) return text;
  if (contents.flow) return text.replace('{', contents.items.length === 0 ? '{"version":2' : '{"version":2,');
  return `${text}${text.endsWith('\n') ? '' : '\n'}version: 2\n`;
}
