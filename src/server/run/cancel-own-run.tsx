import type { Viewer } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import { SheetButton, SheetForm } from '../frame/sheet.tsx';
import { runPath } from './run-text.ts';

/** The only order that a starter can give. */
export function CancelOwnRun({ runId, viewer }: { runId: string; viewer: Viewer }): Html {
  return (
    <>
      <p class="buttons">
        <SheetButton sheet="end">Cancel run…</SheetButton>
      </p>
      <SheetForm id="end" action={`${runPath(runId)}/cancel`}>
        <input type="hidden" name="form" value={viewer.formToken} />
        <h2 id="end-title">Cancel this run?</h2>
        <label class="field">
          Reason (optional) <textarea name="reason" rows={2} autofocus maxlength={200}></textarea>
        </label>
        <p class="small">
          Nothing that has already happened is undone. Actions that have started will finish, and everything else is
          withdrawn.
        </p>
        <p class="buttons">
          <SheetButton sheet="end">Back</SheetButton>
          <button class="button button-primary">Cancel run</button>
        </p>
      </SheetForm>
    </>
  );
}
