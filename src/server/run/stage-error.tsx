import { capitalizeFirstLetter } from '../../contract/text.ts';
import { removeRestartHint } from '../../policy/run/stage-end.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { Fold } from '../frame/fold.tsx';
import { isOnlyApprover, type Viewer } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import { explainStageError } from '../record/outcome-reason.ts';

/** Splits a stage's error into the reason that the agent or a person gave, and how the program ended. */
export function splitStageError(error: string): { readonly reason: string; readonly details: string } {
  const [reason = '', ...details] = error.split(/ (?=[A-Z]+ failed: )/);
  return { reason: capitalizeFirstLetter(reason.replace(/^[A-Z]+ failed: /, '')), details: details.join(' ') };
}

/** Says why a stage ended, without error codes, IDs or commands. */
export function summarizeStageError(error: string, errorCode: string | undefined): string {
  const withoutCommand = removeRestartHint(error);
  const { reason: text } = splitStageError(withoutCommand);
  const { reason = "The work wasn't finished." } = explainStageError(text, errorCode);
  return capitalizeFirstLetter(reason);
}

interface FailedStage {
  readonly error?: string | undefined;
  readonly errorCode?: string | undefined;
}

export function StageError({ stage, viewer }: { stage: FailedStage; viewer: Viewer }): Html {
  const { error, errorCode } = stage;
  if (error === undefined) return <></>;
  const summary = isOnlyApprover(viewer) ? summarizeStageError(error, errorCode) : error;
  return (
    <>
      <p>{escapeMisleadingCharacters(summary)}</p>
      {summary !== error && (
        <Fold>
          <p>{escapeMisleadingCharacters(error)}</p>
        </Fold>
      )}
    </>
  );
}
