import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { FoldIf } from '../frame/fold.tsx';
import { isOnlyApprover, type Viewer } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import type { OutcomeReason } from '../record/outcome-reason.ts';
import { UnknownDetails } from './unknown-details.tsx';

/** Shows the raw error behind an action's outcome, if it has one. */
export function ActionErrorDetail({ outcome, viewer }: { outcome: OutcomeReason; viewer: Viewer }): Html {
  const { detail, unknown } = outcome;
  if (unknown !== undefined) return <UnknownDetails unknown={unknown} viewer={viewer} />;
  if (detail === undefined) return <></>;
  return (
    <FoldIf when={isOnlyApprover(viewer)}>
      <p class="small">{escapeMisleadingCharacters(detail)}</p>
    </FoldIf>
  );
}
