import {
  applyEdits,
  findNodeAtLocation,
  getNodeValue,
  modify,
  parseTree,
  type FormattingOptions,
  type JSONPath,
  type Node,
  type ParseError,
} from 'jsonc-parser';
import { containsMandateHook } from '../../../files/hook/folder.ts';

const LIST_OF_STRINGS = /^[ \t]*".*": \[\r?\n(?:[ \t]*".*",?\r?\n)+[ \t]*\],?/gm;
const PRETTIER_WIDTH = 80;

/** The text of a file before and after the hook was added. `before` is null for a new file. */
export interface Addition {
  readonly before: string | null;
  readonly after: string;
}

/** One hook in the settings of a client. */
export interface JsonHook {
  readonly event: string;
  /** The tools whose calls are judged. Default: all. */
  readonly matcher?: string | undefined;
  readonly entry: Readonly<Record<string, unknown>>;
}

/**
 * Returns settings with Mandate's hooks, and keeps their formatting. With `isFlat`, they have a version, and list hooks
 * without groups. Throws an Error for a text that is not JSON.
 */
export function addHooks(text: string, hooks: readonly JsonHook[], isFlat: boolean): string {
  const [mark, given] = splitByteOrderMark(text);
  let settings = given.trim() === '' ? '{}\n' : given;
  if (isFlat && findNodeAtLocation(parseSettings(settings), ['version']) === undefined)
    settings = setValue(settings, ['version'], 1);
  return `${mark}${hooks.reduce((current, hook) => addHook(current, hook, isFlat), settings)}`;
}

/** Returns settings without Mandate's hooks, or undefined if nothing else is left. */
export function removeHooks(text: string, hooks: readonly JsonHook[], addition?: Addition): string | undefined {
  const [mark, settings] = splitByteOrderMark(text);
  const reverted = revertAddition(settings, addition) ?? settings;
  // If the hook was updated, the restored text has one too.
  const rest = hooks.reduce((changed, { event }) => removeOwnHooks(changed, event), reverted);
  const isEmpty = rest !== reverted && /^\s*\{\s*(?:"version": 1\s*)?\}\s*$/.test(rest);
  return isEmpty ? undefined : `${mark}${rest}`;
}

/** Throws an Error for settings that are JSON only if comments and trailing commas are allowed. */
export function requireStrictJson(text: string): void {
  const errors: ParseError[] = [];
  parseTree(splitByteOrderMark(text)[1], errors, { disallowComments: true });
  if (errors.length > 0) throw new Error('it has a comment or a trailing comma, so the client ignores it');
}

/** Separates the byte order mark that some editors write, because JSON does not allow it. */
export function splitByteOrderMark(text: string): readonly [mark: string, rest: string] {
  return text.startsWith('\uFEFF') ? ['\uFEFF', text.slice(1)] : ['', text];
}

function addHook(text: string, hook: JsonHook, isFlat: boolean): string {
  const { event, matcher, entry } = hook;
  const root = parseSettings(text);
  const list = findNodeAtLocation(root, ['hooks', event]);
  const own = findOwnHook(list);
  if (own === undefined) {
    const item = isFlat ? entry : { ...(matcher !== undefined && { matcher }), hooks: [entry] };
    return list?.type === 'array'
      ? setValue(text, ['hooks', event, -1], item)
      : setValue(text, ['hooks', event], [item]);
  }
  const ownMatcher: unknown = list && findNodeAtLocation(list, [...own.path.slice(0, 1), 'matcher'])?.value;
  // Other hooks of the group keep their matcher.
  if (ownMatcher !== matcher) return addHook(removeOwnHooks(text, event), hook, isFlat);
  const isCurrent = JSON.stringify(own.value) === JSON.stringify(entry);
  return isCurrent ? text : setValue(text, ['hooks', event, ...own.path], entry);
}

/** The index -1 appends to a list, and undefined removes a value. */
export function setValue(text: string, path: JSONPath, value: unknown): string {
  const edits = modify(text, path, value, { formattingOptions: detectFormatting(text) });
  const changed = applyEdits(text, edits);
  // The edit gives each item its own line, also in a neighbouring list, but Prettier keeps a short list on one line.
  return changed.replaceAll(LIST_OF_STRINGS, (list: string, start: number) => {
    const isEdited = edits.some(
      ({ offset, content }) => start < offset + content.length && offset < start + list.length,
    );
    const line = list.replaceAll(/(,?)\r?\n\s*/g, (_, comma: string) => (comma === '' ? '' : ', '));
    return isEdited && !text.includes(list.replace(/,$/, '')) && line.length <= PRETTIER_WIDTH ? line : list;
  });
}

/**
 * Restores the text that the hook replaced, with its original formatting. Returns undefined if that text has changed
 * since, or if the result would be invalid.
 */
function revertAddition(text: string, addition: Addition | undefined): string | undefined {
  if (addition === undefined || addition.before === null) return undefined;
  const { before, after } = addition;
  const shorter = Math.min(before.length, after.length);
  let start = 0;
  while (start < shorter && before[start] === after[start]) start += 1;
  let end = 0;
  while (end < shorter - start && before.at(-1 - end) === after.at(-1 - end)) end += 1;
  const parts = text.split(after.slice(start, after.length - end));
  if (parts.length !== 2) return undefined;
  const reverted = parts.join(before.slice(start, before.length - end));
  const errors: ParseError[] = [];
  parseTree(reverted, errors);
  return errors.length === 0 ? reverted : undefined;
}

function removeOwnHooks(text: string, event: string): string {
  const root = parseSettings(text);
  const own = findOwnHook(findNodeAtLocation(root, ['hooks', event]));
  if (own === undefined) return text;
  let path = ['hooks', event, ...own.path];
  // Also removes the group, the list and the object that would be without hooks.
  while (path.length > 1 && findNodeAtLocation(root, path.slice(0, -1))?.children?.length === 1) {
    path = path.slice(0, path.length === 5 ? 3 : -1);
  }
  return removeOwnHooks(setValue(text, path, undefined), event);
}

export function parseSettings(text: string): Node {
  const errors: ParseError[] = [];
  const root = parseTree(text === '' ? '{}' : text, errors, { allowTrailingComma: true });
  if (root?.type !== 'object' || errors.length > 0) throw new Error('it is not valid JSON');
  return root;
}

/** Returns Mandate's hook in a list of hooks or of groups, identified by the script that it runs. */
function findOwnHook(list: Node | undefined): { readonly path: JSONPath; readonly value: unknown } | undefined {
  for (const [index, node] of (list?.type === 'array' ? (list.children ?? []) : []).entries()) {
    const value = getNodeValue(node) as { readonly command?: unknown } | null;
    if (typeof value?.command === 'string' && containsMandateHook(value.command)) return { path: [index], value };
    const inner = findOwnHook(findNodeAtLocation(node, ['hooks']));
    if (inner !== undefined) return { path: [index, 'hooks', ...inner.path], value: inner.value };
  }
  return undefined;
}

/** Returns the indentation and line ends that a file already has. */
function detectFormatting(text: string): FormattingOptions {
  const indentation = /^([ \t]+)\S/m.exec(text)?.[1] ?? '  ';
  return {
    insertSpaces: !indentation.startsWith('\t'),
    tabSize: indentation.startsWith('\t') ? 1 : indentation.length,
    eol: text.includes('\r\n') ? '\r\n' : '\n',
  };
}
