import type { StopStanding } from '../../display/operations/stop-standing.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import type { Viewer } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';

/** Shows the steps that lift a global stop, with buttons for the next one and for stopping again. */
export function ResumeSteps({ stop, viewer }: { readonly stop: StopStanding; readonly viewer: Viewer }): Html {
  const { steps, next, stopCommand } = stop;
  return (
    <section class="group">
      <h2>Start again, step by step</h2>
      <ol class="steps">
        {steps.map(({ step, label, effect, isDone }) => (
          <li aria-current={step === next.step ? 'step' : undefined}>
            {label} {isDone ? <small>done</small> : <p class="small">{effect}</p>}
          </li>
        ))}
      </ol>
      {viewer.isOperator ? (
        <>
          <div class="buttons">
            <form method="post" action="/stop">
              <input type="hidden" name="form" value={viewer.formToken} />
              <input type="hidden" name="step" value={next.step} />
              <button class="button button-primary" name="order" value="start">
                {next.label}
              </button>
            </form>
            {stopCommand !== undefined && (
              <form method="post" action="/stop">
                <input type="hidden" name="form" value={viewer.formToken} />
                <button class="button button-danger" name="order" value="stop">
                  Stop everything again
                </button>
              </form>
            )}
          </div>
          <p class="hint small">Each step is recorded with your name.</p>
        </>
      ) : (
        <p class="hint small">
          To {stopCommand === undefined ? 'start again' : 'continue, or to stop everything again'}, ask{' '}
          {escapeMisleadingCharacters(viewer.operators)}.
        </p>
      )}
    </section>
  );
}
