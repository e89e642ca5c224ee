import type { Json, JsonObject } from '../../contract/json.ts';
import { escapeControls, toEscapedJson } from '../plain-text.ts';

interface Facts {
  readonly context: JsonObject;
  readonly read: readonly string[];
}

/** Describes facts in rows: first those that the lines read, then the others. */
export function factRows({ context, read }: Facts): readonly (readonly [string, string | undefined])[] {
  const [shown, others] = [new Map<string, Json>(), [] as string[]];
  const visit = (value: Json, path: string): void => {
    const isObject = typeof value === 'object' && value !== null && !Array.isArray(value);
    if (read.includes(path)) shown.set(path, value);
    else if (!isObject || !read.some((each) => each.startsWith(`${path}.`))) others.push(formatFact(path, value));
    else for (const [name, member] of Object.entries(value)) visit(member, `${path}.${name}`);
  };
  for (const [name, value] of Object.entries(context)) visit(value, name);
  const isWithinShown = (path: string): boolean => [...shown.keys()].some((each) => path.startsWith(`${each}.`));
  const lines = read.filter((path) => !isWithinShown(path)).map((path) => formatFact(path, shown.get(path)));
  return [
    ['facts', lines.join('\n') || undefined],
    ['other facts', others.join('\n') || undefined],
  ];
}

function formatFact(path: string, value: Json | undefined): string {
  return `${escapeControls(path)}: ${value === undefined ? 'missing' : toEscapedJson(value)}`;
}
