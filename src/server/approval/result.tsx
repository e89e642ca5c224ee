import type { RequestState } from '../../policy/approval/request-state.ts';
import { summarizeResult } from '../../policy/review/result-line.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { type Viewer, mayReconcile } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import { ResultIcon } from '../frame/result.tsx';
import { findUrlInReceipt } from '../record/agent-actions.ts';
import { getRequestOutcome, outcomeText } from '../record/outcome.ts';
import { ResultSummary } from './result-summary.tsx';

interface ResultProps {
  readonly state: RequestState;
  readonly viewer: Viewer;
  readonly hasIcon?: boolean;
}

/** Shows the result of a request: `Executing`, `Done` with a link to the effect, or `Failed` with the reason. */
export function Result({ state, viewer, hasIcon = true }: ResultProps): Html {
  const outcome = getRequestOutcome(state);
  const { group, text } = outcome;
  const url = findUrlInReceipt(state.draft?.receipt);
  return (
    <>
      {hasIcon && <ResultIcon kind={group} />} <b class={`verdict is-${group}`}>{text}</b>
      {state.draft?.status === 'executing' && '…'}
      {escapeMisleadingCharacters(outcomeText(outcome).slice(text.length))}
      {url !== undefined && (
        <>
          {' '}
          <a href={url}>See it</a>
        </>
      )}
      {group === 'unknown' && !state.draft?.hasErred && mayReconcile(viewer, state.requestId) && (
        <>
          {' '}
          <a href="/unknown">Record the outcome</a>
        </>
      )}
    </>
  );
}

/** Shows what a plan's step has returned, in which a person may notice an error that Mandate hasn't. */
export function StepReceipt({ state: { draft } }: Pick<ResultProps, 'state'>): Html {
  if (draft?.step === undefined) return <></>;
  return <ResultSummary result={summarizeResult(draft.receipt ?? {})} />;
}
