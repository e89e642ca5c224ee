import { readExactPlan, type ExactPlan } from '../../contract/agent/exact-plan.ts';
import type { Edits } from '../../contract/approval/terms.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { readCodingAgentCall } from '../../policy/approval/agent-call-request.ts';
import { applyEditsToPayload } from '../../policy/approval/decide.ts';
import { getAppliedEdits } from '../../policy/approval/state.ts';
import { nameSteps } from '../../policy/plan/skip.ts';
import { describeVote } from '../../policy/review/requested-changes.ts';
import type { CallAttempt } from '../../store/dispatch/calls.ts';
import { escapeNonAscii, escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { Fold } from '../frame/fold.tsx';
import type { Html } from '../frame/icon.tsx';
import { explainOtherError } from '../record/outcome-reason.ts';
import { listShownChanges } from './changes.tsx';
import type { RequestProps } from './request-props.ts';
import { nameAuthor } from './request-summary.ts';
import type { EditSetting } from './value-editors.ts';

type HistoryProps = Pick<RequestProps, 'item' | 'state' | 'viewer' | 'setting' | 'attempts'>;

const ATTEMPT_ENDS: Record<CallAttempt['outcome'], string> = {
  begun: 'started',
  ok: 'succeeded',
  failed: 'failed',
  timed_out: 'timed out',
  unknown: 'has an unknown outcome',
};

/** Lists who asked, who decided with which comment, and the attempts if the action had a temporary failure. */
export function DecisionHistory({ item, state, viewer: { clock }, setting, attempts }: HistoryProps): Html {
  const isCall = readCodingAgentCall(item)?.isFromHook === true;
  const accepted = state.question?.approval.accepted ?? [];
  return (
    <section>
      <h2>History</h2>
      <dl class="pairs">
        <dt>{clock.formatDateTime(item.createdAt)}</dt>
        <dd>
          {escapeMisleadingCharacters(nameAuthor(item, state))}{' '}
          {item.allowedBy === undefined ? 'asked' : 'made this plan, and it was allowed by the rules'}
        </dd>
        {accepted.map(({ decision, atMs }, index) => {
          const { by, edits } = decision;
          const { verb, reason } = describeVote(decision, item.isQuestion);
          return (
            <>
              <dt>{clock.formatDateTime(new Date(atMs).toISOString())}</dt>
              <dd>
                {escapeNonAscii(by)}{' '}
                {isEdited(edits) && isCall
                  ? 'approved the call until the session ends'
                  : `${isEdited(edits) ? 'changed and ' : ''}${verb}${verb === 'requested changes' ? '' : ' it'}`}
                {escapeMisleadingCharacters(describeNewValues(state, index, setting))}
                {reason !== undefined && <>: “{escapeMisleadingCharacters(reason)}”</>}
              </dd>
            </>
          );
        })}
        {attempts.map(({ time, number, outcome, error }) => (
          <>
            <dt>{clock.formatDateTime(time)}</dt>
            <dd>
              Attempt {number} {ATTEMPT_ENDS[outcome]}
              {error !== null && <AttemptError error={error} />}
            </dd>
          </>
        ))}
      </dl>
    </section>
  );
}

function AttemptError({ error }: { error: string }): Html {
  const { reason, detail } = explainOtherError(error);
  return (
    <>
      {reason !== undefined && <>: {escapeMisleadingCharacters(reason)}</>}
      {detail !== undefined && <Fold>{escapeMisleadingCharacters(detail)}</Fold>}
    </>
  );
}

/** Returns ` (Amount from 129.90 EUR to 99.90 EUR)` for the amounts and dates that a decision has changed, or a plan's steps. */
function describeNewValues({ question }: RequestState, index: number, setting: EditSetting): string {
  const { accepted = [], terms } = question?.approval ?? {};
  const edits = getAppliedEdits(accepted[index]);
  if (terms === undefined || edits === undefined) return '';
  const before = accepted
    .slice(0, index)
    .reduce((action, each) => applyEditsToPayload(action, getAppliedEdits(each) ?? {}), terms.action);
  const [old, plan] = [before, applyEditsToPayload(before, edits)].map(readExactPlan);
  if (old !== undefined && plan !== undefined) return describePlanEdit(old, plan);
  const texts = listShownChanges(before, applyEditsToPayload(before, edits), setting).flatMap(
    ({ label, was, willBe, isFormatted }) => (isFormatted ? `${label} from ${was} to ${willBe}` : []),
  );
  return texts.length === 0 ? '' : ` (${texts.join('; ')})`;
}

function describePlanEdit(before: ExactPlan, { steps, skip }: ExactPlan): string {
  const edited = steps.flatMap(({ digest }, index) => (digest === before.steps[index]?.digest ? [] : index + 1));
  const selection = skip.length === 0 ? 'with every step' : `without ${nameSteps(skip)}`;
  if (edited.length === 0) return ` (${selection})`;
  return ` (edited ${nameSteps(edited)}${skip.join() === before.skip.join() ? '' : `; ${selection}`})`;
}

function isEdited(edits: Edits | undefined): boolean {
  return edits !== undefined && Object.keys(edits).length > 0;
}
