import type { RunStanding } from '../../display/run/standing.ts';
import type { Viewer } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import { SheetButton, SheetForm } from '../frame/sheet.tsx';
import { runPath } from './run-text.ts';

interface ControlsProps {
  readonly runId: string;
  readonly standing: RunStanding;
  readonly viewer: Viewer;
}

/** Offers the orders for an open run to its operators and owners. */
export function RunControls({ runId, standing: { next }, viewer }: ControlsProps): Html {
  const path = runPath(runId);
  const isPaused = next.includes('resume');
  return (
    <>
      <form class="buttons" method="post" action={path}>
        <input type="hidden" name="form" value={viewer.formToken} />
        <button class="button" name="order" value={isPaused ? 'resume' : 'pause'}>
          {isPaused ? 'Resume' : 'Pause'}
        </button>
        <SheetButton sheet="end">End run…</SheetButton>
      </form>
      <SheetForm id="end" action={path}>
        <input type="hidden" name="form" value={viewer.formToken} />
        <h2 id="end-title">End this run?</h2>
        <label class="field">
          Reason <textarea name="reason" rows={2} required autofocus maxlength={200}></textarea>
        </label>
        <p class="small">
          Actions that have already started will finish, and everything else is withdrawn.
          {viewer.isOperator && ' “Stop agents” also stops the agents at once, and records that they were revoked.'}
        </p>
        <p class="buttons">
          <SheetButton sheet="end">Back</SheetButton>
          {viewer.isOperator && (
            <button class="button" name="order" value="revoke">
              Stop agents
            </button>
          )}
          <button class="button button-primary" name="order" value="cancel">
            End run
          </button>
        </p>
      </SheetForm>
    </>
  );
}
