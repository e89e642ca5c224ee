import type { RequestState } from '../../policy/approval/request-state.ts';
import { WORKER_DIED_WARNING } from '../../policy/dispatch/unknown-outcome.ts';
import type { Html } from '../frame/icon.tsx';

interface WorkerDiedProps {
  readonly actions: readonly RequestState[];
  /** Those that a refused answer has just found open. After a restore, the stored action doesn't say so. */
  readonly openIds: readonly string[];
}

/** Lets an operator answer "did not happen" although an action's Temporal activity is still open. */
export function WorkerDiedField({ actions, openIds }: WorkerDiedProps): Html {
  const isOpen = ({ requestId, draft }: RequestState): boolean =>
    draft?.errorCause?.code === 'activity_open' || openIds.includes(requestId);
  if (!actions.some(isOpen)) return <></>;
  return (
    <label class="check">
      <input type="checkbox" name="workerDied" />
      <span>
        <b>The worker has died, so end the activity.</b> {WORKER_DIED_WARNING}
      </span>
    </label>
  );
}
