import { matchesLine } from '../line-match.ts';
import type { RuleSet } from '../../../judge/loaded-rules.ts';

/**
 * The tools of Claude Code and Gemini CLI that change nothing. Agents call them all the time, so the hook's script lets
 * them pass by itself while no line can restrict them. A question to the user is not among them, because it ends a turn.
 */
export const QUIET_TOOLS: readonly string[] = [
  ['Read', 'Glob', 'Grep', 'TodoWrite', 'ToolSearch'],
  ['read_file', 'read_many_files', 'list_directory', 'glob', 'grep_search', 'write_todos'],
].flat();

/** The folder, within that of the hooks, with a copy of each rules file that restricts none of these tools. */
export const QUIET_RULES_FOLDER = 'quiet-rules';

/** The folder, within that of the hooks, with a mark for each rules file that restricts one. It outlasts the file. */
export const READ_MARKS_FOLDER = 'read-marks';

export function restrictsQuietTools({ lines }: RuleSet): boolean {
  return lines.some(
    (line) =>
      (line.verdict !== 'allow' || line.budget !== undefined) &&
      (line.kind === 'read' || QUIET_TOOLS.some((tool) => matchesLine(line, { words: [tool], findings: [] }, tool))),
  );
}
