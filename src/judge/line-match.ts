import { locateChange, restrictsChange, type ChangedFile } from './changed-file.ts';
import type { Context } from './context.ts';
import type { JudgedCommand } from './judge.ts';
import { matchesCommand, matchesWholeCommand } from './pattern.ts';
import { toPlainPattern } from './permission.ts';
import { restrictsCommand } from './restriction.ts';
import { namesFile, namesTool, type RuleLine } from './rule-line.ts';

/** What one line decides about: a program, or a file that is changed. */
export interface Part extends JudgedCommand {
  readonly file?: ChangedFile;
  /** The folder that a pattern writes as `~`. */
  readonly home?: string;
}

/** A restricted file that a program changes is judged apart, like `>`, so that allowing the program does not lift it. */
export function listParts(judged: JudgedCommand, context: Context, lines: readonly RuleLine[]): readonly Part[] {
  const command = { ...judged, home: context.home };
  const restrictions = lines.filter(({ kind, verdict }) => kind === 'write' && verdict !== 'allow');
  if (restrictions.length === 0) return [command];
  const { changes = [], isWrite = false } = command;
  const files = changes.map((change) => locateChange(change, !isWrite, context));
  if (isWrite) return [{ ...command, ...(files[0] && { file: files[0] }) }];
  const parts = files.map((file) => ({ words: ['>', file.paths[0] ?? ''], findings: [], isWrite: true, file }));
  return [command, ...parts.filter((part) => restrictions.some((line) => matchesLine(line, part, '')))];
}

/** Returns whether the pattern of a line matches a part of a call of `tool`. A restriction is read generously. */
export function matchesLine(line: RuleLine, part: Part, tool: string): boolean {
  if (matchesLiterally(line, part, tool)) return true;
  if (line.verdict === 'allow') return false;
  // The words of another tool than a shell begin with its name.
  if (line.kind === 'run') return part.words[0] !== tool && restrictsCommand(line.text, part.words, part.home);
  const text = toPlainPattern(line.text);
  return line.kind === 'write' && text !== line.text && matchesLiterally({ ...line, text }, part, tool);
}

/** Returns whether a line matches in Mandate's own spelling. Only such a match can be an exception to a later line. */
export function matchesLiterally(line: RuleLine, { words, isWrite = false, file }: Part, tool: string): boolean {
  if (line.kind === 'tool') return namesTool(line, tool);
  if (line.kind === 'write')
    return (isWrite && namesFile(line, words[1] ?? '')) || (file !== undefined && restrictsChange(line, file));
  if (line.kind !== 'run') return false;
  // A bare `grep` or `bash` is the program, although a client has such a tool too.
  const mayBeTool = /^mcp[_:]/i.test(tool) || /[^a-z\d/|*-]/.test(line.text);
  return matchesCommand(line.text, words) || (mayBeTool && namesTool(line, tool));
}

/** Returns whether a pattern accounts for all of a part, as an exception to a restriction must. */
export function matchesWhole({ kind, text }: Pick<RuleLine, 'kind' | 'text'>, part: Part, tool: string): boolean {
  if (kind === 'run') return matchesWholeCommand(text, part.words);
  // `docs/../.env` is not in `docs/`.
  const path = part.changes?.[0]?.path;
  const words = part.isWrite === true && path !== undefined ? ['>', path] : part.words;
  return matchesLiterally({ verdict: 'allow', kind, text }, { ...part, words }, tool);
}
