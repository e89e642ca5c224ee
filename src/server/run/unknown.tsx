import type { RequestState } from '../../policy/approval/request-state.ts';
import { sessionPagePath } from '../../policy/approval/agent-call-request.ts';
import type { SetAsideSteps, UnknownGroup } from '../../policy/call/unknown-groups.ts';
import { formatRunName, nameAgent, type RunName, nameSession } from '../../policy/display-names.ts';
import { dropFullStop, findFullStop } from '../../values/plain-text.ts';
import { requestPath } from '../approval/request-summary.ts';
import { Empty } from '../frame/empty.tsx';
import { escapeNonAscii, escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { INVALID_FIELD, InvalidFieldNote } from '../frame/field-error.tsx';
import { BackLink, Frame, mayReconcile } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import { NoDefaultButton } from '../frame/no-default-button.tsx';
import { ResultIcon } from '../frame/result.tsx';
import { getRequestOutcome } from '../record/outcome.ts';
import { findSessionPlace } from '../session/session-name.ts';
import { runPath } from './run-text.ts';
import { SetAsideForm, type Answers } from './set-aside.tsx';
import {
  BlockingCalls,
  RawError,
  TellOperator,
  UnknownActionTitle,
  UnknownGroupForm,
  type BlockedCall,
  type SettleContext,
} from './unknown-calls.tsx';
import { SentValues, SettingsAdvice, UnknownDetails } from './unknown-details.tsx';
import { WorkerDiedField } from './worker-died-field.tsx';

/** The form fields of an unknown outcome. */
export interface OutcomeFormInput {
  readonly id: string;
  readonly reason: string;
  readonly url: string;
  /** What is wrong with a field, or with the selection in a group. */
  readonly error?: string;
  readonly field?: 'reason' | 'url';
  /** The actions that were selected in a group. */
  readonly ids?: readonly string[];
  /** In the form of a plan, whose ID is then `id`. */
  readonly answers?: Answers;
}

interface UnknownProps extends SettleContext {
  readonly blocking: readonly BlockedCall[];
  readonly groups: readonly UnknownGroup[];
  readonly plans: readonly SetAsideSteps[];
  /** The members of the groups and the plans. */
  readonly actions: readonly RequestState[];
  readonly runs: ReadonlyMap<string, RunName>;
  readonly notice?: Html | undefined;
  /** Refused input, shown again in its form. */
  readonly refused?: OutcomeFormInput | undefined;
}

/** Lists unknown outcomes: first those that block an agent, then those that plans have set aside, then the others by tool and error. */
export function UnknownOutcomesPage(props: UnknownProps): Html {
  const { viewer, blocking, groups, plans, actions, notice, refused } = props;
  return (
    <Frame
      title="Unknown outcomes"
      place="Inbox"
      viewer={viewer}
      top={<BackLink href="/inbox">Inbox</BackLink>}
      notice={notice}
    >
      <header class="head">
        <h1>Unknown outcomes</h1>
        {blocking.length + actions.length > 0 && (
          <p class="byline">These actions started, but Mandate couldn't confirm whether they went through.</p>
        )}
      </header>
      {blocking.length + actions.length === 0 && (
        <Empty icon="question" title="No unknown outcomes">
          If Mandate can't tell whether an action went through, it appears here.
        </Empty>
      )}
      <BlockingCalls calls={blocking} viewer={viewer} back="unknown" />
      {actions.length > 0 && (
        <ul class="not-stopped unknown-groups">
          {plans.map((plan) => (
            <li>
              <SetAsideForm {...props} plan={plan} typed={refused?.id === plan.planId ? refused : undefined} />
            </li>
          ))}
          {groups.map((group) => {
            const members = actions.filter(({ requestId }) => group.ids.includes(requestId));
            const [state] = members;
            const sent = [refused?.id, ...(refused?.ids ?? [])];
            const typed = members.some(({ requestId }) => sent.includes(requestId)) ? refused : undefined;
            return (
              <li>
                {state !== undefined && members.length === 1 ? (
                  <UnknownOutcomeForm {...props} state={state} typed={typed} advice={group.advice} />
                ) : (
                  <UnknownGroupForm {...props} group={group} typed={typed} actions={members} />
                )}
              </li>
            );
          })}
        </ul>
      )}
    </Frame>
  );
}

interface OutcomeProps extends UnknownProps {
  readonly state: RequestState;
  readonly typed: OutcomeFormInput | undefined;
  readonly advice: string | undefined;
}

function UnknownOutcomeForm({ state, calls, values, runs, viewer, typed, advice, openIds }: OutcomeProps): Html {
  const { requestId, draft, question } = state;
  const title = <UnknownActionTitle state={state} calls={calls} />;
  const { run = '', agent = '' } = draft?.request ?? {};
  const { call, step } = draft ?? {};
  const { unknown } = getRequestOutcome(state);
  const isOwn = mayReconcile(viewer, requestId);
  // An application can dispatch an action without a run.
  const named = call === undefined ? runs.get(run) : undefined;
  const runName = named && dropFullStop(formatRunName(named));
  return (
    <>
      <h2>{(question ?? step) === undefined ? title : <a href={requestPath(requestId)}>{title}</a>}</h2>
      <SentValues values={values.get(requestId)} />
      <p>
        <ResultIcon kind="unknown" /> <b>{unknown?.why ?? "Mandate doesn't know whether this happened."}</b>
      </p>
      {unknown === undefined ? (
        <RawError error={draft?.error ?? ''} viewer={viewer} />
      ) : (
        <UnknownDetails unknown={unknown} viewer={viewer} />
      )}
      <p class="small">
        {step === undefined ? 'Started by' : `Step ${step.number} of a plan by`}{' '}
        {call === undefined ? (
          <>
            {escapeNonAscii(nameAgent(agent))}
            {runName !== undefined && (
              <>
                {' '}
                in <a href={runPath(run)}>{escapeMisleadingCharacters(runName)}</a>
              </>
            )}
          </>
        ) : (
          <a href={sessionPagePath(call.sessionId)}>
            {escapeMisleadingCharacters(
              findSessionPlace(call) === undefined
                ? nameAgent(agent)
                : dropFullStop(nameSession({ ...call, runName: runs.get(run) })),
            )}
          </a>
        )}
        {findFullStop(runName ?? '')}{' '}
        {isOwn && unknown === undefined && 'Check the system it was sent to, then record what you found.'}
      </p>
      {!isOwn && <TellOperator viewer={viewer} />}
      {isOwn && (
        <form class="finding" autocomplete="off" method="post" action={`/unknown/${encodeURIComponent(requestId)}`}>
          <input type="hidden" name="form" value={viewer.formToken} />
          <NoDefaultButton />
          <label class="field">
            How you know{' '}
            <input
              name="reason"
              maxlength={200}
              required
              value={typed?.reason ?? ''}
              {...(typed?.field === 'reason' && INVALID_FIELD)}
            />
          </label>
          {typed?.field === 'reason' && <InvalidFieldNote text={typed.error} />}
          <label class="field">
            Link to the result (optional)
            <input
              name="url"
              type="url"
              maxlength={2_000}
              placeholder="https://"
              value={typed?.url ?? ''}
              {...(typed?.field === 'url' && INVALID_FIELD)}
            />
          </label>
          {typed?.field === 'url' && <InvalidFieldNote text={typed.error} />}
          <WorkerDiedField actions={[state]} openIds={openIds} />
          <p class="buttons">
            <button class="button" name="outcome" value="did_not_happen">
              The action did not happen
            </button>
            <button class="button" name="outcome" value="happened">
              The action happened
            </button>
          </p>
        </form>
      )}
      <SettingsAdvice advice={advice} viewer={viewer} />
    </>
  );
}
