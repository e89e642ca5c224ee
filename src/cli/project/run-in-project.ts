import { selectProject } from './select-project.ts';
import {
  announceProject,
  findSelectionHint,
  warnOfOtherProject,
  warnOfParentProject,
  warnOfUnusedProject,
} from './selection-hint.ts';

/** Runs a command in a folder that has a mandate.yaml, and says so if its choice of project could surprise. */
export async function runInProject(words: readonly string[], run: () => Promise<void>): Promise<void> {
  const folder = process.cwd();
  // Some commands remove their settings from the environment.
  const env = { ...process.env };
  const selected = selectProject(words, env, folder);
  Object.assign(process.env, selected);
  const note = selected
    ? (announceProject(words, env) ?? warnOfOtherProject(words, folder))
    : warnOfUnusedProject(words, env, folder);

  await runWithNote(words, note, run);
  const hasFailed = Boolean(process.exitCode);
  if (selected === undefined && note === undefined) say(findSelectionHint({ words, hasFailed }, env, folder));
}

/** Runs a command in a subfolder of the project in `parent`, which it doesn't use. */
export function runBelowProject(words: readonly string[], parent: string, run: () => Promise<void>): Promise<void> {
  return runWithNote(words, warnOfParentProject(words, process.env, parent), run);
}

async function runWithNote(
  words: readonly string[],
  note: string | undefined,
  run: () => Promise<void>,
): Promise<void> {
  // With --json, the standard error of a failed command is one JSON document.
  const isJson = words.includes('--json');
  if (!isJson) say(note);
  await run();
  if (isJson && !process.exitCode) say(note);
}

function say(line: string | undefined): void {
  if (line !== undefined) process.stderr.write(`${line}\n`);
}
