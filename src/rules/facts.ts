import { omitUndefined } from '../values/omit-undefined.ts';
import { isRecord, ownValue } from '../values/own-value.ts';
import { isReadingName } from '../contract/reading-name.ts';
import { listToolGlobs, toServerName } from '../contract/tool-name.ts';
import type { Arguments, FactSource, FactSources } from '../judge/facts/source.ts';
import type { FactPath, RuleLine } from '../judge/rule-line.ts';
import { listFactsInFields } from '../judge/show.ts';
import { inferExpressionType, listPaths } from '../policy/run/condition.ts';
import { ANYTHING } from '../policy/run/template-context.ts';
import { describeUnknownWord, LineFault } from './fields.ts';

export const FACT_FIELDS = ['fetch', 'with', 'each'];

const EXAMPLE = '{ fetch: shop/get_order, with: { id: input.order } }';
const MAX_DEPTH = 5;

/** Parses the section `facts`. `locate` returns the number of a fact's line. Throws {@link LineFault}. */
export function parseFactSources(value: unknown, locate: (name: string) => number): FactSources {
  if (!isRecord(value)) throw new LineFault(`"facts" must map names to fetches, such as order: ${EXAMPLE}`);
  const parsed = Object.fromEntries(
    Object.entries(value).map(([name, entry]) => [name, { ...parseSource(name, entry), line: locate(name) }]),
  );
  const servers = new Map<string, string | undefined>();
  const findServer = (name: string, via: readonly string[]): string | undefined => {
    if (via.includes(name)) {
      const cycle = [...via.slice(via.indexOf(name)), name].join(' needs ');
      throw new LineFault(`the facts form a cycle, so none can be fetched first: ${cycle}`, name);
    }
    if (servers.has(name)) return servers.get(name);
    const { server, reads } = parsed[name] as FactSource;
    const others = reads.map((path) => findServer(requireFact(path, parsed, name), [...via, name]));
    const [first, second] = new Set([server, ...others].filter((each) => each !== undefined));
    if (second !== undefined)
      throw new LineFault(
        `"${name}" needs the servers ${first} and ${second}, but a call can only fetch facts from its own server`,
        name,
      );
    servers.set(name, first);
    return first;
  };
  return Object.fromEntries(
    Object.entries(parsed).map(([name, source]) => [
      name,
      { ...source, ...omitUndefined({ server: findServer(name, []) }) },
    ]),
  );
}

function requireFact([name]: FactPath, sources: FactSources, reader: string): string {
  if (name === undefined) throw new LineFault('name the fact to read, as in context.order.customer', reader);
  if (ownValue(sources, name) !== undefined) return name;
  throw new LineFault(`the fact ${describeUnknownWord(name, Object.keys(sources))}`, reader);
}

function parseSource(name: string, entry: unknown): Omit<FactSource, 'line'> {
  if (!/^[A-Za-z]\w*$/.test(name))
    throw new LineFault('the name of a fact must start with a letter, and have only letters, digits and _', name);
  if (!isRecord(entry)) throw new LineFault(`a fact must have the form ${EXAMPLE}`, name);
  const unknown = Object.keys(entry).find((field) => !FACT_FIELDS.includes(field));
  if (unknown !== undefined) throw new LineFault(describeUnknownWord(unknown, FACT_FIELDS), name, unknown);

  const fetched = parseFetch(entry['fetch'], name);
  const reads: FactPath[] = [];
  const each = 'each' in entry ? parseEach(entry['each'], name) : undefined;
  if (each !== undefined) reads.push(...listPaths(each, 'context'));
  const parseArguments = (value: unknown, path: LineFault['path']): Arguments => {
    if (typeof value === 'boolean' || Number.isFinite(value)) return value as boolean | number;
    if (typeof value === 'string') {
      const expression = parseArgument(value, each !== undefined, path);
      reads.push(...listPaths(expression, 'context'));
      return expression;
    }
    if (typeof value !== 'object' || value === null || path.length > MAX_DEPTH)
      throw new LineFault('an argument in "with" must be an expression, such as input.order', ...path);
    if (Array.isArray(value)) return value.map((item, index) => parseArguments(item, [...path, index]));
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, parseArguments(item, [...path, key])]));
  };
  const given = entry['with'] ?? {};
  if (!isRecord(given))
    throw new LineFault('"with" must map arguments to expressions, such as { id: input.order }', name, 'with');
  const template = parseArguments(given, [name, 'with']) as FactSource['with'];
  return { ...fetched, with: template, ...omitUndefined({ each }), reads };
}

function parseFetch(value: unknown, name: string): Pick<FactSource, 'server' | 'tool'> {
  const text = typeof value === 'string' ? toServerName(value.trim()) : '';
  const [, server, tool] = /^(?:(\w[\w.-]*)\/)?(\w[\w./-]*)$/.exec(text) ?? [];
  if (tool === undefined)
    throw new LineFault('"fetch" must name one tool of an MCP server, such as shop/get_order', name, 'fetch');
  if (!isReadingName(tool))
    throw new LineFault(
      `"fetch" needs a read-only tool, but the name ${tool} suggests that it makes changes`,
      name,
      'fetch',
    );
  return { ...omitUndefined({ server }), tool };
}

function parseEach(value: unknown, name: string): string {
  const text = typeof value === 'string' ? value.trim() : '';
  const typed = inferExpressionType(text, { input: ANYTHING, context: ANYTHING });
  if (typed.ok && ['list', 'dyn'].includes(typed.type)) return text;
  const cause = typed.ok || text === '' ? '' : `: ${typed.message}`;
  throw new LineFault(`"each" must be an expression for a list, such as input.orders${cause}`, name, 'each');
}

function parseArgument(value: string, hasItem: boolean, path: LineFault['path']): string {
  const text = value.trim();
  const typed = inferExpressionType(text, { input: ANYTHING, context: ANYTHING, ...(hasItem && { item: ANYTHING }) });
  if (typed.ok) return text;
  if (/^item\b/.test(text) && !hasItem) throw new LineFault('"item" needs a list in "each"', ...path);
  const field = /\s/.test(text) ? '' : `input.${text}, or `;
  const hint = /\b(?:input|context|item)\b/.test(text) ? '' : `; write ${field}"'${text}'" for a literal string`;
  throw new LineFault(`an argument in "with" is invalid: ${typed.message.replace(/[.]$/, '')}${hint}`, ...path);
}

/** Rejects a line for the tools of MCP servers that reads a fact which their calls can never have. */
export function checkFactsOfLine(line: RuleLine, sources: FactSources): void {
  const servers = listToolGlobs(line.text).map((glob) => /^([\w.-]+)\//.exec(toServerName(glob))?.[1]);
  // A tool without a server may be a governed one, whose program sends facts of its own.
  if (servers.includes(undefined)) return;
  for (const [name] of [...(line.facts ?? []), ...listFactsInFields(line.show)]) {
    if (name === undefined) continue;
    const source = ownValue(sources, name);
    if (source === undefined) throw new LineFault(`the fact ${describeUnknownWord(name, Object.keys(sources))}`);
    const other = servers.find((server) => server !== (source.server ?? server));
    if (other !== undefined)
      throw new LineFault(
        `the fact "${name}" comes from ${source.server}, but a call to ${other} can only fetch facts from that server`,
      );
  }
}
