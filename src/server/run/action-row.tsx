import type { JsonObject } from '../../contract/json.ts';
import { requestPath } from '../approval/request-summary.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { type Viewer, mayReconcile } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import { ResultIcon, type ResultKind } from '../frame/result.tsx';
import type { OutcomeReason } from '../record/outcome-reason.ts';
import { needsAttention, outcomeText, type ShownOutcome } from '../record/outcome.ts';
import { ActionErrorDetail } from './action-error.tsx';
import { summarizeResult } from '../../policy/review/result-line.ts';
import { ResultSummary } from '../approval/result-summary.tsx';

export interface ActionResult extends Pick<OutcomeReason, 'detail' | 'unknown'> {
  readonly kind: ResultKind;
  readonly text: string;
}

interface RowProps {
  readonly title: string;
  /** Undefined if the action has no page. */
  readonly requestId: string | undefined;
  readonly result: ActionResult;
  /** How the other steps of its item stand. */
  readonly others?: readonly string[];
  /** The agent's words about a step, already marked as such. */
  readonly claim?: string | undefined;
  readonly receipt?: JsonObject | undefined;
  readonly viewer: Viewer;
}

export function toActionResult(outcome: ShownOutcome): ActionResult {
  return { ...outcome, kind: outcome.group, text: outcomeText(outcome) };
}

export function ActionRow({ title, requestId, result, others = [], claim, receipt, viewer }: RowProps): Html {
  const { kind, text } = result;
  const name = escapeMisleadingCharacters(title);
  return (
    <li>
      <ResultIcon kind={kind} />
      <span>{requestId === undefined ? name : <a href={requestPath(requestId)}>{name}</a>}</span>
      <div class={kind !== 'running' && needsAttention(kind) ? 'danger' : ''}>
        {escapeMisleadingCharacters(text)}{' '}
        {kind === 'unknown' && mayReconcile(viewer, requestId) && <a href="/unknown">Did it happen?</a>}
        <ActionErrorDetail outcome={result} viewer={viewer} />
      </div>
      <ResultSummary result={summarizeResult(receipt ?? {})} />
      {others.map((line) => (
        <p class="small">{escapeMisleadingCharacters(line)}</p>
      ))}
      {claim !== undefined && <p class="small">{escapeMisleadingCharacters(claim)}</p>}
    </li>
  );
}
