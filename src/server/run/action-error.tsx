import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { FoldIf } from '../frame/fold.tsx';
import { isOnlyApprover, type Viewer } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import type { OutcomeReason } from '../record/outcome-reason.ts';

/** Shows the raw error behind an action's outcome, if it has one. */
export function ActionErrorDetail({ outcome: { detail }, viewer }: { outcome: OutcomeReason; viewer: Viewer }): Html {
  if (detail === undefined) return <></>;
  return (
    <FoldIf when={isOnlyApprover(viewer)}>
      <p class="small">{escapeMisleadingCharacters(detail)}</p>
    </FoldIf>
  );
}
