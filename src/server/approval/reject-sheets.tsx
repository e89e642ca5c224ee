import type { PropsWithChildren } from 'hono/jsx';
import type { InboxItem } from '../../contract/approval/request.ts';
import { TOOL_CALL } from '../../contract/call/call.ts';
import { asText } from '../../values/own-value.ts';
import type { Html } from '../frame/icon.tsx';
import { HiddenDecisionFields, type FormProps } from './decide-form.tsx';
import { doesMandateExecuteAction, isAnswer, requestPath } from './request-summary.ts';

const REASONS = ['Not needed', 'Not this way', 'I will do this myself'];

/** Shows buttons that reject with a common reason. */
export function RejectWithReasonButtons(): Html {
  return (
    <p class="reasons">
      {REASONS.map((reason) => (
        <button class="button" name="quick" value={reason} formnovalidate data-busy="Rejecting…">
          {reason}
        </button>
      ))}
    </p>
  );
}

export function RejectSheet({ item, viewer, entered = {} }: FormProps): Html {
  return (
    <RejectingForm id="reject" item={item} viewer={viewer}>
      <h2 id="reject-title">Why are you rejecting this?</h2>
      <p class="small">{explainRejection(item)} To decide later, go back and leave the request open.</p>
      <RejectWithReasonButtons />
      <label class="field">
        Or in your own words{' '}
        <textarea name="reason" rows={2} required autofocus maxlength={10_000}>
          {entered['verdict'] === 'reject' && asText(entered['reason'])}
        </textarea>
      </label>
      <p class="small">The requester and the agent will see your reason.</p>
      <p class="buttons">
        <button class="button" type="button" popovertarget="reject">
          Back
        </button>
        <button class="button button-danger" data-busy="Rejecting…">
          Reject
        </button>
      </p>
    </RejectingForm>
  );
}

function explainRejection(item: InboxItem): string {
  if (item.runId === undefined || !doesMandateExecuteAction(item)) return 'Choosing a reason rejects the request.';
  const scope = item.kind === TOOL_CALL ? 'session' : 'run';
  return `Choosing a reason rejects the request, and the agent can't ask for the same thing again in this ${scope}.`;
}

/** Asks for the text with which the work returns to the agent. */
export function ChangesSheet({ item, viewer, entered = {} }: FormProps): Html {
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
      <p class="small">The agent gets your message, and you'll review its next version.</p>
      <p class="buttons">
        <button class="button" type="button" popovertarget="changes">
          Back
        </button>
        <button class="button button-primary" data-busy="Sending…">
          Send to the agent
        </button>
      </p>
    </RejectingForm>
  );
}

function RejectingForm({ id, item, viewer, children }: PropsWithChildren<FormProps & { id: string }>): Html {
  return (
    <form
      class="sheet"
      id={id}
      popover="auto"
      tabindex={-1}
      method="post"
      action={requestPath(item.requestId)}
      aria-labelledby={`${id}-title`}
    >
      <HiddenDecisionFields item={item} viewer={viewer} />
      <input type="hidden" name="verdict" value="reject" />
      {children}
    </form>
  );
}
