import { serialize, type ASTNode } from '@marcbachmann/cel-js';
import type { Json } from '../../contract/json.ts';
import { listChildNodes, parseOnce } from '../../policy/run/condition.ts';
import { keepsMeaning } from './joined-value.ts';

/** Returns undefined if the expression fails. */
type Evaluate = (expression: string) => Json | undefined;

interface Piece {
  readonly text: string;
  /** The expression of a value from a call or a fact. Unset for text that the rules file spells out. */
  readonly source?: string;
}

/**
 * Returns the part of an expression whose value could change the meaning of the text that it's joined to, as
 * `input.name` could in `'customers/' + input.name`.
 */
export function findUnsafePart(expression: string, evaluate: Evaluate): string | undefined {
  return expression.includes('+') ? inspect(parseOnce(expression), evaluate) : undefined;
}

function inspect(node: ASTNode, evaluate: Evaluate): string | undefined {
  const isJoin = node.op === '+' && typeof evaluate(serialize(node)) === 'string';
  if (isJoin) return findUnsafePiece(listPieces(node, evaluate));
  return listSources(node, evaluate)
    .map((source) => inspect(source, evaluate))
    .find((part) => part !== undefined);
}

/** Returns the nodes whose text can end up in a node's value. A condition or an index only chooses among them. */
function listSources(node: ASTNode, evaluate: Evaluate): ASTNode[] {
  switch (node.op) {
    case '?:':
      return [evaluate(serialize(node.args[0])) === true ? node.args[1] : node.args[2]];
    case '.':
    case '[]':
      return [node.args[0]];
    case 'call':
      return node.args[0] === 'string' ? node.args[1] : [];
    case 'rcall':
      return ['trim', 'lowerAscii', 'filter'].includes(node.args[0]) ? [node.args[1]] : [];
    case '+':
    case 'list':
    case 'map':
      return listChildNodes(node.args);
    default:
      return [];
  }
}

function listPieces(node: ASTNode, evaluate: Evaluate): Piece[] {
  const source = serialize(node);
  const value = evaluate(source);
  if (typeof value !== 'string') return [];
  const sources = listSources(node, evaluate);
  const pieces = sources.flatMap((each) => listPieces(each, evaluate));
  if (node.op === '+' || node.op === '?:' || pieces.length > 1) return pieces;
  return [isSpeltOut(node, evaluate) ? { text: value } : { text: value, source }];
}

/** Returns whether all of a value's text is in the rules file, as in `{'open': "state = 'open'"}[input.state]`. */
function isSpeltOut(node: ASTNode, evaluate: Evaluate): boolean {
  const sources = listSources(node, evaluate);
  return node.op === 'value' || (sources.length > 0 && sources.every((each) => isSpeltOut(each, evaluate)));
}

function findUnsafePiece(all: readonly Piece[]): string | undefined {
  const pieces = all.filter(({ text, source }) => text !== '' || source !== undefined);
  if (pieces.length === 1) return undefined;
  // Another value mustn't decide how this one is judged, so a digit stands for it.
  const texts = pieces.map(({ text, source }) => (source === undefined ? text : '0'));
  const isUnsafe = ({ text, source }: Piece, index: number): boolean =>
    source !== undefined && !keepsMeaning(text, texts.slice(0, index).join(''), texts.slice(index + 1).join(''));
  return pieces.find(isUnsafe)?.source;
}
