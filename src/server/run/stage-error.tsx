import { capitalizeFirstLetter } from '../../contract/text.ts';
import { splitStageError, type StageErrorParts } from '../../policy/run/stage-error.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { Fold } from '../frame/fold.tsx';
import { isOnlyApprover, type Viewer } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import { explainStageError } from '../record/outcome-reason.ts';

interface FailedStage {
  readonly error?: string | undefined;
  readonly errorCode?: string | undefined;
}

/** Returns why a stage failed, in the viewer's terms, and the technical details. */
export function splitFailureReason(
  { error = 'The work failed without a reason.', errorCode }: FailedStage,
  viewer: Viewer,
): StageErrorParts {
  const parts = splitStageError(error);
  if (!isOnlyApprover(viewer)) return parts;
  const { reason = "The work wasn't finished.", detail } = explainStageError(parts.reason, errorCode);
  return { reason: capitalizeFirstLetter(reason), details: [detail, parts.details].filter(Boolean).join(' ') };
}

export function StageError({ stage, viewer }: { stage: FailedStage; viewer: Viewer }): Html {
  if (stage.error === undefined) return <></>;
  const { reason, details } = splitFailureReason(stage, viewer);
  return (
    <>
      <p>{escapeMisleadingCharacters(reason)}</p>
      {details !== '' && (
        <Fold>
          <p>{escapeMisleadingCharacters(details)}</p>
        </Fold>
      )}
    </>
  );
}
