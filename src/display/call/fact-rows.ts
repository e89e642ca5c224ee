import { isRecord } from '../../values/own-value.ts';
import type { InboxItem, SeenFacts } from '../../contract/approval/request.ts';
import { digestOf } from '../../contract/canonical.ts';
import type { Json } from '../../contract/json.ts';
import { escapeControls, toEscapedJson } from '../../values/plain-text.ts';

type Facts = NonNullable<InboxItem['facts']>;
type Row = readonly [string, string | undefined];

/** Returns the facts on which people have decided, as far as they are not the latest ones. */
export function listOutdatedFacts({ context, seen = [] }: Facts): SeenFacts[] {
  return seen.filter((each) => digestOf(each.context) !== digestOf(context));
}

/** Describes facts in rows: their changes, those that the lines read, then the others, then those that approvers saw instead. */
export function factRows(facts: Facts, formatted?: string): readonly Row[] {
  const { lines, others } = formatFacts(facts);
  const earlier = listOutdatedFacts(facts).map((seen): Row => {
    const then = formatFacts(seen);
    const heading = `${escapeControls(seen.by)} decided on other facts:`;
    return ['earlier facts', [heading, ...then.lines, ...then.others].join('\n')];
  });
  const changes = (facts.changes ?? []).map(
    ({ path, before, after }) => `${formatFact(path, before)} -> ${formatValue(after)}`,
  );
  return [
    ['changed facts', changes.join('\n') || undefined],
    ['facts', formatted ?? (lines.join('\n') || undefined)],
    formatted === undefined
      ? ['other facts', others.join('\n') || undefined]
      : ['raw facts', [...lines, ...others].join('\n') || undefined],
    ...earlier,
  ];
}

function formatFacts({ context, read }: Pick<Facts, 'context' | 'read'>): Record<'lines' | 'others', string[]> {
  const [shown, others] = [new Map<string, Json>(), [] as string[]];
  const visit = (value: Json, path: string): void => {
    const isObject = isRecord(value);
    if (read.includes(path)) shown.set(path, value);
    else if (!isObject || !read.some((each) => each.startsWith(`${path}.`))) others.push(formatFact(path, value));
    else for (const [name, member] of Object.entries(value)) visit(member, `${path}.${name}`);
  };
  for (const [name, value] of Object.entries(context)) visit(value, name);
  const isWithinShown = (path: string): boolean => [...shown.keys()].some((each) => path.startsWith(`${each}.`));
  const lines = read.filter((path) => !isWithinShown(path)).map((path) => formatFact(path, shown.get(path)));
  return { lines, others };
}

function formatFact(path: string, value: Json | undefined): string {
  return `${escapeControls(path)}: ${formatValue(value)}`;
}

function formatValue(value: Json | undefined): string {
  return value === undefined ? 'missing' : toEscapedJson(value);
}
