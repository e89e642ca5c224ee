import { parsePatch, type StructuredPatch, type StructuredPatchHunk } from 'diff';
import { findBuiltIn } from '../../contract/dispatch/kinds.ts';
import type { Action } from '../../contract/action.ts';
import { flagsOfPath, revealHidden, type FileFlag } from './file-flags.ts';

export interface DiffLine {
  /** A `note` is no content of the file, such as the start of a hunk. */
  readonly kind: 'added' | 'removed' | 'same' | 'note';
  readonly text: string;
  /** Its number in the new file; that of a removed line in the old file. */
  readonly number?: number;
}

export type FileStatus = 'new' | 'changed' | 'renamed' | 'deleted';

export interface DiffFile {
  /** Empty if the diff names no file. */
  readonly path: string;
  readonly status: FileStatus;
  /** What changes besides its lines, such as `renamed from a.ts`. */
  readonly notes: readonly string[];
  readonly flags: readonly FileFlag[];
  readonly added: number;
  readonly removed: number;
  readonly lines: readonly DiffLine[];
}

const HEADER =
  /^(diff --git |--- |\+\+\+ |index [\da-f]+\.\.[\da-f]+( \d+)?$|(old|new|new file|deleted file) mode \d+$|(dis)?similarity index \d+%$|(rename|copy) (from|to) |Binary files .* differ$|$)/;
const BINARY_PATCH = '\nGIT binary patch\n';
const BINARY_LINE = /^((literal|delta) \d+|[A-Za-z][\w!#$%&()*+;<=>?@^`{|}~-]{5,65}|)$/;
const KINDS: Readonly<Record<string, DiffLine['kind']>> = { '+': 'added', '-': 'removed', ' ': 'same' };
const TYPES: Readonly<Record<string, string>> = { 100755: 'executable', 120000: 'symbolic link', 160000: 'submodule' };

/** Returns the diff in the payload of an action. A push has only its digest there. */
export function readInlineDiff({ kind, payload: { diff } }: Action): string | undefined {
  return findBuiltIn(kind) !== 'git_push' && typeof diff === 'string' && diff !== '' ? diff : undefined;
}

/** Parses a unified diff. Keeps all text that it does not understand, so that an approver sees it. */
export function parseDiff(text: string): DiffFile[] {
  return text === '' ? [] : text.split(/(?<=\n)(?=diff --git )/).flatMap(parseSection);
}

function parseSection(section: string): DiffFile[] {
  const binaryAt = section.indexOf(BINARY_PATCH);
  const isBinary =
    binaryAt !== -1 &&
    section
      .slice(binaryAt + BINARY_PATCH.length)
      .split('\n')
      .every((line) => BINARY_LINE.test(line));
  const text = isBinary ? section.slice(0, binaryAt + 1) : section;
  const lines = text.replace(/\n$/, '').split('\n');
  const patches = parseValid(text);
  if (patches === undefined) return [unparsedFile(lines)];
  const type = TYPES[/^index \S+ (\d+)$/.exec(lines[1] ?? '')?.[1] ?? ''];
  let next = 0;
  const readNotes = (): DiffLine[] => {
    const start = next;
    while (next < lines.length && !/^@@\s/.test(lines[next] ?? '')) next += 1;
    return lines.slice(start, next).flatMap((line) => (isPlainHeader(line) ? [] : [{ kind: 'note', text: line }]));
  };
  return patches.map((patch, index) => {
    const shown = patch.hunks.flatMap((hunk): DiffLine[] => {
      const start: DiffLine[] = [...readNotes(), { kind: 'note', text: lines[next] ?? '' }];
      next += 1 + hunk.lines.length;
      return [...start, ...numberLines(hunk)];
    });
    const rest = index === patches.length - 1 ? readNotes() : [];
    const [oldPath, path] = readPaths(patch);
    const notes = describeChange({ ...patch, isBinary: isBinary || patch.isBinary === true }, oldPath, path, type);
    const status = readStatus(patch, oldPath !== path);
    return createFile({ path, status, notes }, oldPath, [...shown, ...rest]);
  });
}

/** Returns false also for a name with hidden characters or a final space, which the parser may cut off. */
function isPlainHeader(line: string): boolean {
  return HEADER.test(line) && revealHidden(line) === line && !/ \t?$/.test(line);
}

function parseValid(text: string): StructuredPatch[] | undefined {
  try {
    const patches = parsePatch(text);
    const isNumbered = patches.every(({ hunks }) => hunks.every(({ oldStart }) => Number.isInteger(oldStart)));
    return isNumbered && patches.some(({ isGit, hunks }) => isGit === true || hunks.length > 0) ? patches : undefined;
  } catch {
    return undefined;
  }
}

/** Shows a diff without hunks, or with wrong line counts, as it is, without numbers. */
function unparsedFile(lines: readonly string[]): DiffFile {
  const shown = lines.map((line, index): DiffLine => {
    // A removed comment of SQL starts like a file name, so only a pair of lines counts as names.
    const first = line.startsWith('+++ ') ? index - 1 : index;
    const isName = lines[first]?.startsWith('--- ') === true && lines[first + 1]?.startsWith('+++ ') === true;
    const kind = isName ? undefined : KINDS[line.charAt(0)];
    return kind === undefined ? { kind: 'note', text: line } : { kind, text: line.slice(1) };
  });
  return createFile({ path: '', status: 'changed', notes: [] }, '', shown);
}

function numberLines({ oldStart, newStart, lines }: StructuredPatchHunk): DiffLine[] {
  let [before, after] = [oldStart, newStart];
  return lines.map((line) => {
    const kind = line === '' ? 'same' : KINDS[line.charAt(0)];
    if (kind === undefined) return { kind: 'note', text: line };
    const number = kind === 'removed' ? before : after;
    if (kind !== 'added') before += 1;
    if (kind !== 'removed') after += 1;
    return { kind, text: line.slice(1), number };
  });
}

/** Returns the old and the new path. A new or deleted file has only one, which is returned twice. */
function readPaths({ oldFileName = '', newFileName = '' }: StructuredPatch): [string, string] {
  const [before, after] = [oldFileName.replace(/^a\//, ''), newFileName.replace(/^b\//, '')];
  return [before === '/dev/null' ? after : before, after === '/dev/null' ? before : after];
}

function readStatus(patch: StructuredPatch, hasNewPath: boolean): FileStatus {
  if (patch.isCreate === true || patch.isCopy === true || patch.oldFileName === '/dev/null') return 'new';
  if (patch.isDelete === true || patch.newFileName === '/dev/null') return 'deleted';
  return hasNewPath ? 'renamed' : 'changed';
}

function describeChange(patch: StructuredPatch, oldPath: string, path: string, unchangedType?: string): string[] {
  const { oldFileName, newFileName, oldMode, newMode, isCreate, isDelete, isCopy, isBinary } = patch;
  return [
    (isCreate === true || oldFileName === '/dev/null') && 'new',
    (isDelete === true || newFileName === '/dev/null') && 'deleted',
    oldPath !== path && `${isCopy === true ? 'copied' : 'renamed'} from ${oldPath}`,
    oldMode !== undefined && newMode !== undefined && `mode ${oldMode} to ${newMode}`,
    TYPES[newMode ?? oldMode ?? ''] ?? unchangedType,
    isBinary === true && 'binary',
  ].filter((note) => typeof note === 'string');
}

function createFile(
  { path, status, notes }: Pick<DiffFile, 'path' | 'status' | 'notes'>,
  oldPath: string,
  all: readonly DiffLine[],
): DiffFile {
  // The line breaks of Windows are shown only if they change.
  const isWindowsText =
    all.some(({ text }) => text.endsWith('\r')) &&
    all.every(({ kind, text }, index) => kind === 'note' || text.endsWith('\r') || all[index + 1]?.text[0] === '\\');
  const lines = isWindowsText ? all.map((line) => ({ ...line, text: line.text.replace(/\r$/, '') })) : all;
  const added = lines.filter(({ kind }) => kind === 'added');
  const hides = [path, ...added.map(({ text }) => text)].some((text) => revealHidden(text) !== text);
  return {
    path,
    status,
    notes: isWindowsText ? [...notes, 'CRLF'] : notes,
    flags: [
      ...new Set([...flagsOfPath(path), ...flagsOfPath(oldPath)]),
      ...(hides ? ['hidden characters' as const] : []),
    ],
    added: added.length,
    removed: lines.filter(({ kind }) => kind === 'removed').length,
    lines,
  };
}

// A minified line fills the screen like many short ones.
const ROW_CHARACTERS = 120;

/** Returns about how many rows of a screen some lines fill. */
export function countRows(lines: readonly DiffLine[]): number {
  return lines.reduce((rows, { text }) => rows + 1 + Math.floor(text.length / ROW_CHARACTERS), 0);
}

/** Returns the files that fit into a number of rows together. Small files are preferred, so that most are shown. */
export function selectFitting(files: readonly DiffFile[], maxRows: number): Set<DiffFile> {
  let left = maxRows;
  const sized = files.map((file) => ({ file, rows: countRows(file.lines) })).sort((a, b) => a.rows - b.rows);
  return new Set(sized.filter(({ rows }) => (left -= rows) >= 0).map(({ file }) => file));
}
