import type { ASTNode } from '@marcbachmann/cel-js';
import { listChildNodes, LOOPS, parseOnce } from './condition.ts';

/** The names that lead to a value. `null` stands for any entry of a list, or for a name that is computed. */
export type ReadPath = readonly (string | null)[];

/** What each variable stands for. It's undefined for the variable of a loop over something else. */
type Variables = ReadonlyMap<string, ReadPath | undefined>;

/**
 * Returns all paths below a variable that a valid expression reads or tests. Unlike `listPaths`, it follows lists, so
 * `input.items.exists(item, item.price > 5)` reads `['items', null, 'price']`.
 */
export function listReadPaths(text: string, variable: string): ReadPath[] {
  return collectPaths(parseOnce(text), new Map([[variable, []]]));
}

function collectPaths(node: ASTNode, variables: Variables): ReadPath[] {
  if (node.op === 'rcall' && LOOPS.includes(node.args[0])) {
    const [, list, [entry, ...body]] = node.args;
    const listPath = resolvePath(list, variables);
    const inside = new Map(variables).set(entry?.op === 'id' ? entry.args : '', listPath && [...listPath, null]);
    return [...collectPaths(list, variables), ...body.flatMap((each) => collectPaths(each, inside))];
  }
  const own = resolvePath(node, variables) ?? resolveMembership(node, variables);
  const nested = listChildNodes(node.args).flatMap((child) => collectPaths(child, variables));
  return own === undefined ? nested : [own, ...nested];
}

function resolvePath(node: ASTNode, variables: Variables): ReadPath | undefined {
  if (node.op === 'id') return variables.get(node.args);
  if (node.op === 'rcall' && node.args[0] === 'filter') return resolvePath(node.args[1], variables);
  if (node.op !== '.' && node.op !== '[]') return undefined;
  const [owner, member] = node.args;
  const path = resolvePath(owner, variables);
  return path && [...path, typeof member === 'string' ? member : readText(member)];
}

/** `'day' in input` tests a field. Further down it may search a list instead, so only this form counts. */
function resolveMembership(node: ASTNode, variables: Variables): ReadPath | undefined {
  if (node.op !== 'in') return undefined;
  const [member, owner] = node.args;
  return resolvePath(owner, variables)?.length === 0 ? [readText(member)] : undefined;
}

function readText(node: ASTNode): string | null {
  return node.op === 'value' && typeof node.args === 'string' ? node.args : null;
}
