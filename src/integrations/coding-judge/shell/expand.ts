import {
  parse,
  type DoubleQuotedChild,
  type ParameterExpansionPart,
  type ParsedScript,
  type Word,
  type WordPart,
} from 'unbash';
import { hasPlaceholder, joinTexts, limitText } from '../../../judge/shell/marks.ts';
import { expandParameter } from './parameter.ts';
import type { Scope } from './scope.ts';

/** A simulator for the commands inside a word. */
export interface Substitution {
  captureOutput(script: ParsedScript | undefined, scope: Scope): string;
  /** Stores the output in a virtual file, and returns the file's path. */
  simulateIntoVirtualFile(script: ParsedScript | undefined, scope: Scope): string;
}

/** Thrown when braces expand to more than {@link MAX_WORDS} words. */
export class TooManyWords extends Error {}

const MAX_WORDS = 2_000;

/** One result of a word's braces. Only the last field can still grow. */
interface Reading {
  fields: string[];
  /** Whether the last field exists even when it is empty. */
  isQuoted: boolean;
}

/**
 * Returns the arguments that a word expands to. An empty word without quotes expands to none. Throws
 * {@link TooManyWords}.
 */
export function expandWord(word: Word, scope: Scope, substitution: Substitution): readonly string[] {
  const parts = word.parts ?? [{ type: 'Literal', value: word.value, text: word.text, pos: 0, end: 0 } as const];
  let readings: Reading[] = [{ fields: [''], isQuoted: false }];
  for (const [index, part] of parts.entries()) {
    if (part.type === 'BraceExpansion') {
      const options = expandBraces(part.text).flatMap((option) =>
        option === '' ? [''] : expandBraceAlternative(option, scope, substitution),
      );
      if (readings.length * options.length > MAX_WORDS) throw new TooManyWords();
      readings = readings.flatMap((reading) => options.map((option) => appendToLastField(reading, option, true)));
      continue;
    }
    const { text, splits, isQuoted } = expandWordPart(part, index === 0, scope, substitution);
    readings = readings.map((reading) =>
      splits ? appendTextSplitAtSpaces(reading, text) : appendToLastField(reading, text, isQuoted),
    );
  }
  return readings.flatMap(({ fields, isQuoted }) => fields.filter((field) => field !== '' || isQuoted));
}

/** Expands a word without splitting it, as in an assignment or after `>`. */
export function expandToText(word: Word | undefined, scope: Scope, substitution: Substitution): string {
  if (word === undefined) return '';
  if (word.parts === undefined) return expandTilde(word.value, word.text, scope);
  return joinTexts(word.parts, (part, index) =>
    part.type === 'BraceExpansion' ? part.text : expandWordPart(part, index === 0, scope, substitution).text,
  );
}

/**
 * Returns the text of a here-document. Variables and substitutions are expanded, and quotes are ordinary characters.
 */
export function expandHereDocument(parts: readonly WordPart[], scope: Scope, substitution: Substitution): string {
  return joinTexts(parts, (part) => expandWordPart(part, false, scope, substitution).text);
}

function appendToLastField({ fields, isQuoted }: Reading, text: string, quoted: boolean): Reading {
  return { fields: [...fields.slice(0, -1), limitText((fields.at(-1) ?? '') + text)], isQuoted: isQuoted || quoted };
}

function appendTextSplitAtSpaces(reading: Reading, text: string): Reading {
  const [first = '', ...others] = text.split(/\s+/, MAX_WORDS);
  const joined = appendToLastField(reading, first, false);
  return others.length === 0 ? joined : { fields: [...joined.fields, ...others], isQuoted: false };
}

interface Expanded {
  readonly text: string;
  /** Whether the shell splits the text at spaces into several arguments. */
  readonly splits: boolean;
  readonly isQuoted: boolean;
}

function expandWordPart(part: WordPart, isFirst: boolean, scope: Scope, substitution: Substitution): Expanded {
  switch (part.type) {
    case 'Literal':
      return createLiteral(isFirst ? expandTilde(part.value, part.text, scope) : part.value);
    case 'SingleQuoted':
    case 'AnsiCQuoted':
      return { text: part.value, splits: false, isQuoted: true };
    case 'DoubleQuoted':
    case 'LocaleString': {
      const text = joinTexts(part.parts, (child) => expandWordPart(child, false, scope, substitution).text);
      return { text, splits: part.parts.length === 1 && part.parts.every(isMultiWordExpansion), isQuoted: true };
    }
    case 'SimpleExpansion':
      return { text: scope.valueOfVariable(part.text.slice(1)), splits: true, isQuoted: false };
    case 'ParameterExpansion':
      return {
        text: expandParameter(part, scope, (word) => expandToText(word, scope, substitution)),
        splits: true,
        isQuoted: false,
      };
    case 'CommandExpansion':
      return {
        text: substitution.captureOutput(part.script, scope).replace(/\n+$/, ''),
        splits: true,
        isQuoted: false,
      };
    case 'ProcessSubstitution':
      return createLiteral(substitution.simulateIntoVirtualFile(part.script, scope));
    case 'ArithmeticExpansion':
      return createLiteral('1');
    case 'Glob':
    case 'ExtendedGlob':
    case 'BraceExpansion':
      return createLiteral(part.text);
  }
}

function createLiteral(text: string): Expanded {
  return { text, splits: false, isQuoted: text !== '' };
}

/** `"$@"` and `"${files[@]}"` become one argument for each element. */
function isMultiWordExpansion(part: DoubleQuotedChild): boolean {
  if (part.type === 'SimpleExpansion') return part.text === '$@';
  return part.type === 'ParameterExpansion' && (part.parameter === '@' || isWholeArray(part));
}

function isWholeArray({ index }: ParameterExpansionPart): boolean {
  return index !== undefined && /^[@*]$/.test(index.value);
}

function expandTilde(value: string, text: string, scope: Scope): string {
  const user = /^~([\w-]*)(?=\/|$)/.exec(text)?.[1];
  if (user === undefined || !value.startsWith('~')) return value;
  const home = scope.valueOfVariable('HOME');
  if (user === '') return home + value.slice(1);
  return home.replace(/[^/]*$/, user) + value.slice(1 + user.length);
}

/** Expands `{a,b}` and `{1..3}`. A range becomes its first and last number. */
function expandBraces(text: string): readonly string[] {
  const inner = text.slice(1, -1);
  const range = /^(-?\w+)\.\.(-?\w+)(?:\.\.-?\d+)?$/.exec(inner);
  if (range !== null) return [range[1] ?? '', range[2] ?? ''];
  const options = [''];
  let depth = 0;
  for (const letter of inner) {
    if (letter === '{') depth += 1;
    if (letter === '}') depth -= 1;
    if (letter === ',' && depth === 0) options.push('');
    else options.push((options.pop() ?? '') + letter);
  }
  return options;
}

function expandBraceAlternative(text: string, scope: Scope, substitution: Substitution): readonly string[] {
  if (hasPlaceholder(text) || !/[$`'"{\\~]/.test(text)) return [text];
  const command = parse(`: ${text}`).commands[0]?.command;
  const [argument] = command?.type === 'Command' ? command.args : [];
  return argument?.type === 'Word' ? expandWord(argument, scope, substitution) : [text];
}
