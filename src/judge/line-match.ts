import { locateChange, restrictsChange, type ChangedFile } from './changed-file.ts';
import type { Context } from './context.ts';
import type { JudgedCommand } from './judge.ts';
import { matchesCommand, matchesWholeCommand } from './pattern.ts';
import { toPlainPattern } from './permission.ts';
import { listReachedFiles } from './reached-files.ts';
import { matchesOtherSpelling } from './restriction.ts';
import { listFileGlobs, namesFile, namesTool, type RuleLine } from './rule-line.ts';

/** What one line decides about: a program, or a file that is changed or read. */
export interface Part extends JudgedCommand {
  readonly file?: ChangedFile;
  readonly isRead?: true;
  /** The folder that a pattern writes as `~`. */
  readonly home?: string;
}

/** A restricted file that a program uses is judged apart, like `>`, so that allowing the program does not lift it. */
export function listParts(judged: JudgedCommand, context: Context, lines: readonly RuleLine[]): readonly Part[] {
  const command = { ...judged, home: context.home };
  const listRestrictions = (wanted: RuleLine['kind']): RuleLine[] =>
    lines.filter(({ kind, verdict }) => kind === wanted && verdict !== 'allow');
  return [
    ...listChangeParts(command, context, listRestrictions('write')),
    ...listReadParts(command, context, listRestrictions('read')),
  ];
}

function listChangeParts(command: Part, context: Context, restrictions: readonly RuleLine[]): readonly Part[] {
  if (restrictions.length === 0) return [command];
  const { changes = [], isWrite = false } = command;
  const files = changes.map((change) => locateChange(change, !isWrite, context));
  if (isWrite) return [{ ...command, ...(files[0] && { file: files[0] }) }];
  const parts = files.map((file) => ({ words: ['>', file.paths[0] ?? ''], findings: [], isWrite: true, file }));
  return [command, ...parts.filter((part) => restrictions.some((line) => matchesLine(line, part, '')))];
}

function listReadParts({ reads = [] }: Part, context: Context, restrictions: readonly RuleLine[]): readonly Part[] {
  if (restrictions.length === 0 || reads.length === 0) return [];
  const globs = restrictions.flatMap((line) => listFileGlobs({ ...line, text: toPlainPattern(line.text) }));
  const paths = reads.flatMap((read) => [
    read.path,
    // `secrets/` also names a search of that folder.
    ...(read.search !== undefined && context.exists?.(`${read.path}/`) !== false ? [`${read.path}/`] : []),
    ...listReachedFiles(read, globs, context),
  ]);
  return [...new Set(paths)]
    .map((path): Part => {
      const file = locateChange({ path, how: 'append' }, false, context);
      return { words: ['<', path], findings: [], isRead: true, file };
    })
    .filter((part) => restrictions.some((line) => matchesLine(line, part, '')));
}

/** Returns whether the pattern of a line matches a part of a call of `tool`. A restriction is read generously. */
export function matchesLine(line: RuleLine, part: Part, tool: string): boolean {
  if (matchesLiterally(line, part, tool)) return true;
  if (line.verdict === 'allow') return false;
  // The words of another tool than a shell begin with its name.
  if (line.kind === 'run')
    return part.isRead !== true && part.words[0] !== tool && matchesOtherSpelling(line.text, part.words, part.home);
  if (line.kind !== 'write' && line.kind !== 'read') return false;
  const text = toPlainPattern(line.text);
  return text !== line.text && matchesLiterally({ ...line, text }, part, tool);
}

/** Returns whether a line matches in Mandate's own spelling. Only such a match can be an exception to a later line. */
export function matchesLiterally(line: RuleLine, part: Part, tool: string): boolean {
  const { words, isWrite = false, isRead = false, file } = part;
  // Allowing a tool or a program does not lift a restriction of what it reads.
  if (isRead !== (line.kind === 'read')) return false;
  if (line.kind === 'tool') return namesTool(line, tool);
  if (line.kind === 'write' || isRead)
    return (
      ((isWrite || isRead) && namesFile(line, words[1] ?? '')) || (file !== undefined && restrictsChange(line, file))
    );
  if (line.kind !== 'run') return false;
  // A bare `grep` or `bash` is the program, although a client has such a tool too.
  const mayBeTool = line.isBare === true && (/^mcp[_:]/i.test(tool) || /[^a-z\d/|*-]/.test(line.text));
  return matchesCommand(line.text, words) || (mayBeTool && namesTool(line, tool));
}

/** Returns whether a pattern accounts for all of a part, as an exception to a restriction must. */
export function matchesWhole({ kind, text }: Pick<RuleLine, 'kind' | 'text'>, part: Part, tool: string): boolean {
  if (kind === 'run') return part.isRead !== true && matchesWholeCommand(text, part.words);
  const line = { verdict: 'allow', kind, text } as const;
  if (kind === 'tool') return namesTool(line, tool);
  // `docs/../.env` is not in `docs/`, and neither is a link from there to `.env`.
  const path = part.file?.paths.findLast((each) => !each.endsWith('/')) ?? part.changes?.[0]?.path;
  return matchesLiterally(line, path === undefined ? part : { ...part, words: ['', path] }, tool);
}
