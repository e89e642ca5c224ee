import { join } from 'node:path';
import { readOptionalText } from '../read-file.ts';

/** The file, in the folder of the hooks, with the choice of `mandate init --ask-in`. */
export const ASK_IN_FILE = 'ask-in';

export const QUESTION_PLACES = ['terminal', 'inbox'] as const;

/** Where Claude Code's questions appear if their only approver sits at it. */
export type QuestionPlace = (typeof QUESTION_PLACES)[number];

/** Returns undefined if `init` hasn't set up Claude Code for this user. Questions then go to the inbox. */
export function readQuestionPlace(hookFolder: string): QuestionPlace | undefined {
  const text = readOptionalText(join(hookFolder, ASK_IN_FILE)).trim();
  return QUESTION_PLACES.find((place) => place === text);
}
