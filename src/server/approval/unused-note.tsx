import type { UnusedApproval } from '../../contract/call/unused-approval.ts';
import { isHookCall } from '../../contract/dispatch/subject.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { isCall } from '../../policy/call/call-request.ts';
import { adviseOnUnused, explainUnused, isLongUnused } from '../../policy/call/unused-approval.ts';
import { ensureEndPunctuation } from '../../values/plain-text.ts';
import type { Clock } from '../frame/clock.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import type { Html } from '../frame/icon.tsx';

interface NoteProps {
  readonly state: RequestState;
  readonly unused: UnusedApproval | undefined;
  readonly clock: Clock;
}

/** Says why an approved call has not run, and how long its approval lasts. */
export function UnusedApprovalNote({ state, unused, clock }: NoteProps): Html {
  if (!isCall(state) || (unused === undefined && state.draft.status !== 'approved')) return <></>;
  const expiresAt = clock.formatDateTime(new Date(state.draft.expiresAtMs).toISOString());
  const expiry = `The approval expires at ${expiresAt}, unless the agent makes the call before.`;
  // The result above names the limit or the pause that holds it.
  if (unused === undefined) return <p class="small">{expiry}</p>;
  const isStuck = unused.error !== undefined || isLongUnused(unused, clock.nowMs);
  const cause = escapeMisleadingCharacters(ensureEndPunctuation(explainUnused(unused)));
  if (!isStuck || isHookCall(state.draft.request.action)) {
    return (
      <p class="small">
        The call has not run yet, because {cause} {expiry}
      </p>
    );
  }
  return (
    <div>
      <p>
        <b>The call has not run,</b> because {cause}
      </p>
      <p class="small">
        {adviseOnUnused(unused)} {expiry}
      </p>
    </div>
  );
}
