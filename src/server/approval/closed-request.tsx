import { mayTakeBack } from '../../activities/order/take-back.ts';
import type { UnusedApproval } from '../../contract/call/unused-approval.ts';
import { isHookCall } from '../../contract/dispatch/subject.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { isCall, type CallRequest } from '../../policy/call/call-request.ts';
import { adviseOnUnused, explainUnused, isLongUnused } from '../../policy/call/unused-approval.ts';
import { ensureEndPunctuation } from '../../values/plain-text.ts';
import type { Clock } from '../frame/clock.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { Fold } from '../frame/fold.tsx';
import type { Html } from '../frame/icon.tsx';
import { getRequestOutcome } from '../record/outcome.ts';
import { UnknownDetails } from '../run/unknown-details.tsx';
import { CorrectionSection } from './correction.tsx';
import { TakeBackForm } from './decide-form.tsx';
import type { RequestProps } from './request-props.ts';
import { requestPath } from './request-summary.ts';
import { Result, StepReceipt } from './result.tsx';
import { mayReconcile } from '../frame/frame.tsx';

type ClosedProps = Pick<RequestProps, 'item' | 'state' | 'viewer' | 'unused' | 'continuation'>;

/** Says what became of a request, and what happens next. */
export function ClosedRequest({ item, state, viewer, unused, continuation }: ClosedProps): Html {
  const { group, detail, unknown } = getRequestOutcome(state);
  const details = [
    unknown === undefined ? detail : undefined,
    unused && explainUnusedCall(state, unused, viewer.clock),
  ].filter((each) => each !== undefined);
  return (
    <div class="closed-request">
      <p>
        <Result state={state} viewer={viewer} />
      </p>
      {unknown !== undefined && <UnknownDetails unknown={unknown} viewer={viewer} />}
      <StepReceipt state={state} />
      <CorrectionSection state={state} viewer={viewer} />
      {continuation !== undefined && (
        <p>
          <a href={requestPath(continuation.requestId)}>Tried again</a>: <Result state={continuation} viewer={viewer} />
        </p>
      )}
      {group === 'unknown' && (
        <p class="small">
          This may or may not have gone through, so Mandate won't repeat it automatically.
          {!mayReconcile(viewer, state.requestId) && !state.draft?.hasErred && (
            <> If you know what happened, tell {escapeMisleadingCharacters(viewer.operators)}.</>
          )}
        </p>
      )}
      <UnusedApprovalNote state={state} unused={unused} viewer={viewer} />
      {!viewer.isAuditor && mayTakeBack(state, viewer.person) && <TakeBackForm item={item} viewer={viewer} />}
      {details.length > 0 && (
        <Fold>
          {details.map((text) => (
            <p class="small">{escapeMisleadingCharacters(text)}</p>
          ))}
        </Fold>
      )}
    </div>
  );
}

function UnusedApprovalNote({ state, unused, viewer }: Pick<ClosedProps, 'state' | 'unused' | 'viewer'>): Html {
  if (!isCall(state) || (unused === undefined && state.draft.status !== 'approved')) return <></>;
  const expiresAt = viewer.clock.formatDateTime(new Date(state.draft.expiresAtMs).toISOString());
  const expiry = `The agent has until ${expiresAt} to carry this out. After that, the approval expires.`;
  if (unused === undefined || !isStuck(state, unused, viewer.clock)) return <p class="small">{expiry}</p>;
  return (
    <div>
      <p>
        <b>{unused.error === undefined ? "The agent hasn't picked this up." : "The agent couldn't start this."}</b>
        {!viewer.isOperator && <> Ask {escapeMisleadingCharacters(viewer.operators)} to check on it.</>}
      </p>
      <p class="small">{expiry}</p>
    </div>
  );
}

function explainUnusedCall(state: RequestState, unused: UnusedApproval, clock: Clock): string {
  const cause = `The call hasn't run, because ${ensureEndPunctuation(explainUnused(unused))}`;
  return isCall(state) && isStuck(state, unused, clock) ? `${cause} ${adviseOnUnused(unused)}` : cause;
}

function isStuck({ draft }: CallRequest, unused: UnusedApproval, { nowMs }: Clock): boolean {
  return !isHookCall(draft.request.action) && (unused.error !== undefined || isLongUnused(unused, nowMs));
}
