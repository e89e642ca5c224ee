import type { AppliedPlan } from '../../contract/run/applied-plan.ts';
import { capitalizeFirstLetter } from '../../contract/text.ts';
import type { PlanMove, PlanStanding } from '../../display/plan/plan-standing.ts';
import { summarizeSteps } from '../../policy/run/step-text.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { mayReconcile, type Viewer } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import { ResultIcon } from '../frame/result.tsx';
import { explainOtherError } from '../record/outcome-reason.ts';
import { ActionErrorDetail } from '../run/action-error.tsx';
import { runPath } from '../run/run-text.ts';
import { requestPath } from './request-summary.ts';

// The steps themselves link to the others.
const MAX_LINKS = 4;

interface StateProps {
  readonly standing: PlanStanding;
  readonly runId: string | undefined;
  readonly viewer: Viewer;
}

interface ResultProps {
  /** A plan's or a step's. */
  readonly standing: Pick<PlanStanding, 'kind' | 'label' | 'text'>;
  readonly hasIcon?: boolean;
}

export function PlanResult({ standing, hasIcon = true }: ResultProps): Html {
  const { kind, label, text } = standing;
  return (
    <>
      {hasIcon && <ResultIcon kind={kind} />} <b class={`verdict is-${kind}`}>{label}</b>
      {escapeMisleadingCharacters(text.slice(label.length))}
    </>
  );
}

/** Follows the news that the viewer has approved a plan, if there is more to say. */
export function PlanOutlook({ standing }: Pick<StateProps, 'standing'>): Html {
  const { state, hold } = standing;
  return (
    <>
      {state !== 'waiting' && state !== 'approved' && (
        <>
          <PlanResult standing={standing} />.
        </>
      )}
      {hold !== undefined && escapeMisleadingCharacters(` ${hold.text}`)}
    </>
  );
}

/** Heads the page of a plan that has been decided. */
export function DecidedPlan(props: StateProps & { readonly progress: AppliedPlan | undefined }): Html {
  const { standing, progress, viewer } = props;
  const { state, reason, isError, hold, next } = standing;
  const explained = reason !== undefined && isError ? explainOtherError(reason) : { reason };
  const sentences = [explained.reason && capitalizeFirstLetter(explained.reason), hold?.text].filter(Boolean).join(' ');
  return (
    <div class="closed-request plan-state">
      <p>
        <PlanResult standing={standing} />
      </p>
      {progress !== undefined && progress.steps.length > 0 && state !== 'withdrawn' && (
        <p>Steps: {summarizeSteps(progress)}</p>
      )}
      {sentences !== '' && <p class="plan-reason">{escapeMisleadingCharacters(sentences)}</p>}
      {'detail' in explained && <ActionErrorDetail outcome={explained} viewer={viewer} />}
      {next.length > 0 && (
        <p class="plan-moves">
          {next.slice(0, MAX_LINKS).map((move) => (
            <MoveLink {...props} move={move} />
          ))}
          {next.length > MAX_LINKS && <a href="#steps">{next.length - MAX_LINKS} more among the steps</a>}
        </p>
      )}
    </div>
  );
}

/** Warns that approving a plan won't start its steps. */
export function PlanHoldNotice(props: StateProps): Html {
  const { hold } = props.standing;
  if (hold === undefined) return <></>;
  return (
    <p class="warnings">
      {escapeMisleadingCharacters(hold.text)} <MoveLink {...props} move={{ do: 'resume', scope: hold.scope }} />
    </p>
  );
}

function MoveLink({ move, standing, runId = '', viewer }: StateProps & { readonly move: PlanMove }): Html {
  switch (move.do) {
    case 'decide_step':
      return <a href={requestPath(move.actionId)}>Open the request for step {move.step}</a>;
    case 'reconcile':
      return mayReconcile(viewer, move.actionId) ? (
        <a href="/unknown">Record the outcome of step {move.step}</a>
      ) : (
        <a href={requestPath(move.actionId)}>See what is known about step {move.step}</a>
      );
    case 'resume':
      if (move.scope === 'run') return <a href={runPath(runId)}>Open the run</a>;
      return <a href="/stop">See the {move.scope === 'everything' ? 'stop' : 'pause'}</a>;
    case 'open_successor':
      return (
        <a href={requestPath(move.requestId)}>See the {standing.state === 'sent_back' ? 'revised' : 'next'} plan</a>
      );
  }
}
