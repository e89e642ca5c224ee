import { ownValue } from '../../values/own-value.ts';
import { namesTool, type FactPath, type RuleLine } from '../rule-line.ts';

/** The arguments of a fetch. Each text is a CEL expression, and other values are constants. */
export type Arguments = string | number | boolean | readonly Arguments[] | { readonly [name: string]: Arguments };

/** One entry of `facts`: the tool of an MCP server that answers with a fact. */
export interface FactSource {
  /** Unset if each server may have the tool. */
  readonly server?: string;
  readonly tool: string;
  readonly with: { readonly [name: string]: Arguments };
  /** A CEL expression for a list. The tool is then called for each `item`, and the fact is a list. */
  readonly each?: string;
  /** The paths of other facts that `with` and `each` read. */
  readonly reads: readonly FactPath[];
  /** Its number in the rules file. */
  readonly line: number;
}

/** A fact, with the entry of `facts` that names its tool. */
export interface NamedSource extends FactSource {
  readonly name: string;
}

export type FactSources = Readonly<Record<string, FactSource>>;

/** Returns the names of the facts that can be fetched for the calls of a server. */
export function listFetchable(sources: FactSources | undefined, server: string): string[] {
  return Object.entries(sources ?? {}).flatMap(([name, source]) => ((source.server ?? server) === server ? name : []));
}

/** Returns whether the verdict of a line depends on a fact that the relay of an MCP server fetches. */
export function readsFetchedFact({ facts = [] }: RuleLine, sources: FactSources | undefined): boolean {
  return sources !== undefined && facts.some(([name]) => name === undefined || ownValue(sources, name) !== undefined);
}

/** Returns the expressions that fetching a line's facts evaluates, without those of the facts that they need in turn. */
export function listFetchExpressions({ facts = [] }: RuleLine, sources: FactSources = {}): string[] {
  const listTexts = (value: Arguments): string[] => {
    if (typeof value === 'string') return [value];
    return typeof value === 'object' ? Object.values(value).flatMap(listTexts) : [];
  };
  const read = facts.flatMap(([name = '']) => ownValue(sources, name) ?? []);
  return read.flatMap((source) => listTexts([source.with, source.each ?? []]));
}

/** Returns whether only the relay can judge the calls of a tool. */
export function needsFetchedFacts(
  tool: string,
  { lines, factSources }: { readonly lines: readonly RuleLine[]; readonly factSources?: FactSources },
): boolean {
  return (
    factSources !== undefined && lines.some((line) => readsFetchedFact(line, factSources) && namesTool(line, tool))
  );
}
