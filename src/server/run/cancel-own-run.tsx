import type { Viewer } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import { runPath } from './run-text.ts';

/** The only order that a starter can give. */
export function CancelOwnRun({ runId, viewer }: { runId: string; viewer: Viewer }): Html {
  const action = `${runPath(runId)}/cancel`;
  return (
    <>
      <p class="buttons">
        <button class="button" type="button" popovertarget="end">
          Cancel run…
        </button>
      </p>
      <form
        class="sheet"
        id="end"
        popover="auto"
        tabindex={-1}
        method="post"
        action={action}
        aria-labelledby="end-title"
      >
        <input type="hidden" name="form" value={viewer.formToken} />
        <h2 id="end-title">Cancel this run?</h2>
        <label class="field">
          Reason (optional) <textarea name="reason" rows={2} autofocus maxlength={2_000}></textarea>
        </label>
        <p class="small">
          Nothing that has already happened is undone. Actions that have started will finish, and everything else is
          withdrawn.
        </p>
        <p class="buttons">
          <button class="button" type="button" popovertarget="end">
            Back
          </button>
          <button class="button button-primary">Cancel run</button>
        </p>
      </form>
    </>
  );
}
