import { join } from 'node:path';
import { CODING_CLIENTS } from '../../../contract/coding-clients.ts';
import { readOptionalText } from '../../../files/read-file.ts';
import { replaceFile } from '../../../files/replace-file.ts';
import { escapeControls } from '../../../values/plain-text.ts';
import { nameFallback, type HookRules } from './faults.ts';
import { NO_OBJECTION, type HookSession } from './message.ts';

/** Lists the turns that have shown a warning. The server and the hook's program share it. */
const WARNED_FILE = 'warned-turns';
const MAX_TURNS = 100;
const MAX_ERROR = 300;

interface RulesSource {
  readonly folder: string;
  readonly loaded: Pick<HookRules, 'faults' | 'isKept' | 'isUnversioned'>;
}

/** Returns the warning for the user if a rules file that has judged a call is invalid. */
export function describeInvalidRules(sources: readonly RulesSource[]): string | undefined {
  const lines = sources.flatMap(({ folder, loaded }) => {
    if (loaded.faults === undefined) return [];
    const [firstError = ''] = loaded.faults.split('\n');
    return [
      `Mandate: your new rules don't apply, because the rules file for ${folder} is invalid.`,
      firstError.slice(0, MAX_ERROR),
      `Until you fix it, ${nameFallback(loaded)}. To see all errors, run "mandate rules" in that folder.`,
    ];
  });
  return lines.length === 0 ? undefined : lines.map(escapeControls).join('\n');
}

/** Adds a warning for the user to any answer, once per turn, or once per session if the client doesn't name its turns. */
export function addWarning(
  answer: string,
  warning: string | undefined,
  { client, session, turn, subagent }: HookSession,
  hookFolder: string | undefined,
): string {
  if (warning === undefined || !CODING_CLIENTS[client].answers.hasSystemMessage) return answer;
  // A subagent's output may be collapsed, so its warning doesn't replace the main agent's.
  const key = JSON.stringify([session, turn, subagent, warning]);
  if (hookFolder !== undefined && !recordWarning(hookFolder, key)) return answer;
  const fields = answer === NO_OBJECTION ? {} : (JSON.parse(answer) as object);
  return JSON.stringify({ ...fields, systemMessage: warning });
}

/** Returns false if the warning was already recorded. */
function recordWarning(hookFolder: string, key: string): boolean {
  const file = join(hookFolder, WARNED_FILE);
  try {
    const keys = readOptionalText(file).split('\n');
    if (keys.includes(key)) return false;
    replaceFile(file, [...keys.slice(-MAX_TURNS), key].join('\n'));
  } catch {
    // On a full disk, a repeated warning is better than none.
  }
  return true;
}
