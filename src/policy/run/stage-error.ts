import { capitalizeFirstLetter } from '../../contract/text.ts';
import { ensureEndPunctuation } from '../../values/plain-text.ts';
import { splitAtPhase } from '../old-data/stage-errors.ts';

const DETAILS_LABEL = ' Technical details: ';

export interface StageErrorParts {
  /** What went wrong, in the words of the agent, a person or Mandate. */
  readonly reason: string;
  /** For the agent's developer, such as an exit code. Empty if there are none. */
  readonly details: string;
}

/** Programs get a stage's error as one line, which ends with the details. */
export function joinStageError({ reason, details }: StageErrorParts): string {
  return `${ensureEndPunctuation(reason)}${DETAILS_LABEL}${details}`;
}

export function splitStageError(error: string): StageErrorParts {
  const [reason = '', ...details] = splitAtPhase(error).flatMap((part) => part.split(DETAILS_LABEL));
  return { reason: capitalizeFirstLetter(reason), details: details.join(' ') };
}
