import type { RequestState } from '../../policy/approval/request-state.ts';
import type { SetAsideSteps } from '../../policy/call/unknown-groups.ts';
import { ABOUT_SET_ASIDE, describeUnknownOutcome } from '../../policy/dispatch/unknown-text.ts';
import { formatRunName, type RunName } from '../../policy/display-names.ts';
import { countText } from '../../values/count-text.ts';
import { dropFullStop } from '../../values/plain-text.ts';
import { requestPath } from '../approval/request-summary.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { INVALID_FIELD, InvalidFieldNote } from '../frame/field-error.tsx';
import { mayReconcile } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import { runPath } from './run-text.ts';
import { ReasonField, TellOperator, UnknownActionTitle, type SettleContext } from './unknown-calls.tsx';
import { SentValues, SettingsAdvice, UnknownDetails } from './unknown-details.tsx';

/** By the IDs of the actions. */
export type Answers = ReadonlyMap<string, 'happened' | 'did_not_happen'>;

const FIELD = 'outcome.';

// A radio button can't be cleared, so the last one takes a slip back.
const CHOICES = [
  ['did_not_happen', 'It did not happen'],
  ['happened', 'It happened'],
  ['later', 'Answer later'],
] as const;

export function readAnswers(body: Readonly<Record<string, unknown>>): Answers {
  return new Map(
    Object.entries(body).flatMap(([name, value]) => {
      const isAnswer = name.startsWith(FIELD) && (value === 'happened' || value === 'did_not_happen');
      return isAnswer ? [[name.slice(FIELD.length), value] as const] : [];
    }),
  );
}

interface FormProps extends SettleContext {
  readonly plan: SetAsideSteps;
  readonly actions: readonly RequestState[];
  readonly runs: ReadonlyMap<string, RunName>;
  /** Set if this form was refused. */
  readonly typed: { readonly reason: string; readonly error?: string; readonly answers?: Answers } | undefined;
}

/** Asks about each step that a plan has set aside. The same error can have another outcome for each customer. */
export function SetAsideForm(props: FormProps): Html {
  const { plan, runs, viewer, typed } = props;
  const { planId, run, steps, advice } = plan;
  const isOwn = steps.some(({ draftId }) => mayReconcile(viewer, draftId));
  const checks = new Set(steps.map((step) => describeUnknownOutcome(step).check));
  return (
    <form class="settle" autocomplete="off" method="post" action={`/unknown/plans/${encodeURIComponent(planId)}`}>
      <h2>
        {countText(steps.length, 'item')} set aside in{' '}
        <a href={runPath(run)}>
          {escapeMisleadingCharacters(dropFullStop(formatRunName(runs.get(run) ?? { title: 'a run' })))}
        </a>
      </h2>
      <p>{[ABOUT_SET_ASIDE, ...checks].join(' ')}</p>
      {steps.map((step, index) => (
        <SetAsideStep {...props} step={step} isInvalid={index === 0 && typed?.error !== undefined} />
      ))}
      {isOwn ? (
        <>
          <ReasonField viewer={viewer} reason={typed?.reason} />
          <p class="buttons">
            <button class="button">Record the answers</button>
          </p>
        </>
      ) : (
        <TellOperator viewer={viewer} />
      )}
      <SettingsAdvice advice={advice} viewer={viewer} />
    </form>
  );
}

interface StepProps extends FormProps {
  readonly step: SetAsideSteps['steps'][number];
  readonly isInvalid: boolean;
}

function SetAsideStep({ step, isInvalid, actions, calls, values, viewer, typed }: StepProps): Html {
  const { draftId, setAside } = step;
  const state = actions.find(({ requestId }) => requestId === draftId);
  const unknown = describeUnknownOutcome(step);
  return (
    <fieldset class="set-aside">
      <legend>
        <b>{escapeMisleadingCharacters(setAside.item)}</b>:{' '}
        {state && <UnknownActionTitle state={state} calls={calls} />} (
        <a href={requestPath(draftId)}>step {setAside.step}</a>)
      </legend>
      <SentValues values={values.get(draftId)} />
      <p>{unknown.why}</p>
      <UnknownDetails unknown={unknown} viewer={viewer} omitsCheck />
      {mayReconcile(viewer, draftId) && (
        <p class="set-aside-answers">
          {CHOICES.map(([value, label], index) => (
            <label class="check">
              <input
                type="radio"
                name={FIELD + draftId}
                value={value}
                checked={typed?.answers?.get(draftId) === value}
                {...(isInvalid && index === 0 && INVALID_FIELD)}
              />
              {label}
            </label>
          ))}
        </p>
      )}
      {isInvalid && <InvalidFieldNote text={typed?.error} />}
    </fieldset>
  );
}
