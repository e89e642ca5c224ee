import type { PropsWithChildren } from 'hono/jsx';
import type { InboxItem } from '../../contract/approval/request.ts';
import { TOOL_CALL } from '../../contract/call/call.ts';
import { mayBeOutvoted } from '../../policy/approval/quorum.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { MAY_TAKE_EFFECT_TWICE, offersChanges } from '../../policy/review/requested-changes.ts';
import { readRequestedPlan } from '../../policy/plan/requested-plan.ts';
import { asText } from '../../values/own-value.ts';
import type { Html } from '../frame/icon.tsx';
import { SheetButton, SheetForm } from '../frame/sheet.tsx';
import { HiddenDecisionFields, type FormProps } from './decide-form.tsx';
import { doesMandateExecuteAction, isAnswer, requestPath } from './request-summary.ts';
import { readFinding } from './finding.tsx';
import { UNTICKED_FIELD } from './plan-ticks.ts';

/** Shows buttons that reject with a common reason. "Not this way" opens the form for changes if there is one. */
export function RejectWithReasonButtons({ hasChangesSheet = false }: { hasChangesSheet?: boolean }): Html {
  return (
    <p class="reasons">
      <ReasonButton reason="Not needed" />
      {hasChangesSheet || <ReasonButton reason="Not this way" />}
      <ReasonButton reason="I will do this myself" />
      {hasChangesSheet && <SheetButton sheet="changes">Not this way: request changes instead…</SheetButton>}
    </p>
  );
}

function ReasonButton({ reason }: { reason: string }): Html {
  return (
    <button class="button" name="quick" value={reason} formnovalidate data-busy="Rejecting…">
      {reason}
    </button>
  );
}

interface SheetProps extends FormProps {
  /** Says what a rejection means for the plan that the action is a step of. */
  readonly stepNotice: string | undefined;
}

export function RejectSheet({
  item,
  state,
  viewer,
  entered = {},
  stepNotice,
}: SheetProps & { state: RequestState }): Html {
  const isFinding = readFinding(item) !== undefined;
  return (
    <RejectingForm id="reject" item={item} viewer={viewer}>
      <h2 id="reject-title">{isFinding ? 'Why should the work stop?' : 'Why are you rejecting this?'}</h2>
      {stepNotice !== undefined && <p>{stepNotice}</p>}
      <p class="small">{explainRejection(item)} To decide later, go back and leave the request open.</p>
      {item.mayRequestChanges === false && <p class="small">You can't request changes: {MAY_TAKE_EFFECT_TWICE}.</p>}
      <RejectWithReasonButtons hasChangesSheet={offersChanges(item)} />
      <label class="field">
        Or in your own words{' '}
        <textarea name="reason" rows={2} required autofocus maxlength={10_000}>
          {entered['verdict'] === 'reject' && asText(entered['reason'])}
        </textarea>
      </label>
      <p class="small">{explainReaders(item, state, viewer.person)} </p>
      <p class="buttons">
        <SheetButton sheet="reject">Back</SheetButton>
        <button class="button button-danger" data-busy="Rejecting…">
          {isFinding ? 'Stop' : 'Reject'}
        </button>
      </p>
    </RejectingForm>
  );
}

function explainReaders(item: InboxItem, { question }: RequestState, person: string): string {
  // A stage ends when its gate, plan or finding is rejected.
  if (item.stage !== undefined && !doesMandateExecuteAction(item)) {
    if (question === undefined || !mayBeOutvoted(question.approval, person))
      return "The requester will see your reason, and the run won't continue.";
    const agent = item.sharesComments === true ? " If you're outvoted, the agent will read your reason too." : '';
    return `The requester will see your reason. If the request is rejected, the run won't continue.${agent}`;
  }
  const final = item.mayRequestChanges === true ? ' Rejecting is final: the agent is told not to try another way.' : '';
  return `The requester and the agent will see your reason.${final}`;
}

function explainRejection(item: InboxItem): string {
  if (item.runId === undefined || !doesMandateExecuteAction(item)) return 'Choosing a reason rejects the request.';
  const scope = item.kind === TOOL_CALL ? 'session' : 'run';
  return `Choosing a reason rejects the request, and the agent can't ask for the same thing again in this ${scope}.`;
}

/** Asks for the text with which the work returns to the agent. */
export function ChangesSheet({ item, viewer, entered = {}, stepNotice }: SheetProps): Html {
  return (
    <RejectingForm id="changes" item={item} viewer={viewer}>
      <input type="hidden" name="comments" />
      <h2 id="changes-title">{isAnswer(item) ? 'Reply' : 'Request changes'}</h2>
      <ul class="comment-list small"></ul>
      <label class="field">
        {isAnswer(item) ? 'What should the agent do next?' : 'What should the agent change?'}{' '}
        <textarea name="changes" rows={5} required autofocus maxlength={9_000}>
          {asText(entered['changes'])}
        </textarea>
      </label>
      <p class="small">{explainChanges(item)} </p>
      {stepNotice !== undefined && <p>This also stops the plan, so its remaining steps lose their approval.</p>}
      {readRequestedPlan(item) !== undefined && (
        <>
          <input type="hidden" name={UNTICKED_FIELD} />
          <p class="if-unticked with-script small">The agent is also asked to leave out the steps that you unticked.</p>
          <p class="if-unticked without-script small danger">
            Your ticks aren't sent. Say here which steps to leave out.
          </p>
        </>
      )}
      <p class="unsent-edits small danger">
        Your edits aren't sent. Describe them here, or go back and approve your version.
      </p>
      <p class="buttons">
        <SheetButton sheet="changes">Back</SheetButton>
        <button class="button button-primary" data-busy="Sending…">
          Send to the agent
        </button>
      </p>
    </RejectingForm>
  );
}

function explainChanges(item: InboxItem): string {
  if (item.mayRequestChanges !== true || !doesMandateExecuteAction(item))
    return "The agent gets your message, and you'll review its next version.";
  const next = item.kind === TOOL_CALL ? ' The rules decide whether its next version needs approval.' : '';
  return `This version won't run. The agent gets your message, and is asked to try again.${next}`;
}

function RejectingForm({ id, item, viewer, children }: PropsWithChildren<FormProps & { id: string }>): Html {
  return (
    <SheetForm id={id} action={requestPath(item.requestId)}>
      <HiddenDecisionFields item={item} viewer={viewer} />
      <input type="hidden" name="verdict" value="reject" />
      <p class="locked-note danger" role="alert">
        You can't send this, because the request was decided or has changed. Go back to see what happened.
      </p>
      {children}
    </SheetForm>
  );
}
