import type { RequestState } from '../../policy/approval/request-state.ts';
import { digestReceipt, isCorrectable } from '../../policy/dispatch/correction.ts';
import { summarizeResult } from '../../policy/review/result-line.ts';
import { Fold } from '../frame/fold.tsx';
import type { Viewer } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import { requestPath } from './request-summary.ts';
import { ResultSummary } from './result-summary.tsx';

interface CorrectionProps {
  readonly state: RequestState;
  readonly viewer: Viewer;
}

/** Shows the receipt of a corrected action, or lets an operator correct a completed one. */
export function CorrectionSection({ state: { requestId, draft }, viewer }: CorrectionProps): Html {
  if (draft === undefined) return <></>;
  const result = summarizeResult((draft.correction ?? draft).receipt ?? {});
  const isEmpty = result.line === '' && (result.link ?? result.rest) === undefined;
  const receipt = isEmpty ? (
    <p class="small">Its receipt said: nothing</p>
  ) : (
    <ResultSummary result={result} label="Its receipt said:" />
  );
  if (draft.correction !== undefined) return receipt;
  if (!viewer.isOperator || !isCorrectable(draft)) return <></>;
  return (
    <Fold label="This didn't happen">
      <form class="finding" method="post" action={`${requestPath(requestId)}/correct`}>
        <input type="hidden" name="form" value={viewer.formToken} />
        <input type="hidden" name="receipt" value={digestReceipt(draft)} />
        {receipt}
        <p class="small">
          A correction is final. It stops a plan that's still running, and repeating the action needs approval.
        </p>
        <label class="field">
          How you know <input name="reason" maxlength={200} required autocomplete="off" />
        </label>
        <p class="buttons">
          <button class="button button-reject">Record that it didn't happen</button>
        </p>
      </form>
    </Fold>
  );
}
