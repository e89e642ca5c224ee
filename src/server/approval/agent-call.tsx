import type { Action } from '../../contract/action.ts';
import { ALLOWED_FOR } from '../../contract/agent/agent-call.ts';
import type { AgentSessionView } from '../../contract/agent/session.ts';
import type { InboxItem } from '../../contract/approval/request.ts';
import { TOOL_CALL } from '../../contract/call/call.ts';
import { capitalizeFirstLetter } from '../../contract/text.ts';
import {
  createAllowForSessionEdit,
  sessionPagePath,
  formatShortSessionId,
  readCodingAgentCall,
  type CodingAgentCallRequest,
} from '../../policy/approval/agent-call-request.ts';
import { readFileEdit } from '../../policy/review/file-edit.ts';
import { escapeNonAscii, escapeMisleadingCharacters, Paragraphs, Quote } from '../frame/escape-text.tsx';
import type { Clock } from '../frame/clock.ts';
import type { Html } from '../frame/icon.tsx';
import { CallTable } from '../session/call-table.tsx';
import { ActionView } from './action-view.tsx';
import type { EditableFields } from './editable.tsx';
import { Pairs, type Pair } from './values.tsx';

interface AgentCallProps {
  readonly call: CodingAgentCallRequest;
  /** The context of its request. */
  readonly context: InboxItem['context'];
  readonly isOpen: boolean;
  /** When the session ended. */
  readonly endedAt: string | undefined;
  readonly edits: EditableFields | undefined;
  /** The approver who has changed the arguments. */
  readonly editor: string | undefined;
  readonly clock: Clock;
}

/** Shows a call, why a rule asks, and where it runs. */
export function RequestedCall({ call, context, isOpen, endedAt, edits, editor, clock }: AgentCallProps): Html {
  const { client, session, folder, why, reason, isForSession } = call;
  const pairs: readonly (Pair | false)[] = [
    ['Why', <Why why={why} context={context} />],
    folder !== undefined && ['Folder', escapeNonAscii(folder)],
    reason !== undefined && [
      'Its reason',
      <Quote who={client}>
        <Paragraphs text={reason} />
      </Quote>,
    ],
    session !== undefined && [
      'Session',
      <>
        <a href={sessionPagePath(session)}>{escapeNonAscii(formatShortSessionId(session))}</a>
        {endedAt !== undefined && <b>, ended {clock.formatDateTime(endedAt)}</b>}
      </>,
    ],
    isForSession && ['Allowed', <>until the session ends</>],
  ];
  return (
    <section>
      <h2>{isOpen ? 'What will run' : 'What was requested'}</h2>
      <ActionView
        action={toShownAction(call, edits?.names ?? [])}
        who={editor ?? client}
        isEdited={editor !== undefined}
        edits={edits}
      />
      <Pairs pairs={pairs.filter((pair) => pair !== false)} />
    </section>
  );
}

/** Shows why a call asks, with the deciding line of the rules file if the request has it. */
function Why({ why, context }: { why: string; context: InboxItem['context'] }): Html {
  const { because, line, lineText } = context;
  if (typeof lineText !== 'string') return escapeMisleadingCharacters(why);
  return (
    <>
      {typeof because === 'string' && escapeMisleadingCharacters(capitalizeFirstLetter(because))}
      <pre class="excerpt">
        {typeof line === 'number' && <small>Line {line} of the rules</small>}
        <code>{escapeMisleadingCharacters(lineText)}</code>
      </pre>
    </>
  );
}

/** Keeps options such as --force on one line. */
export function TextWithUnbrokenWords({ text }: { text: string }): Html {
  return (
    <>
      {text.split(' ').map((word) => (
        <>
          <span class="word">{escapeNonAscii(word)}</span>{' '}
        </>
      ))}
    </>
  );
}

/** Shows a changed or new file as a diff, unless its text can be edited, and other calls with their arguments. */
function toShownAction({ tool, command, input }: CodingAgentCallRequest, editable: readonly string[]): Action {
  if (command !== undefined) return { kind: TOOL_CALL, target: {}, payload: { command, ...input } };
  const edit = readFileEdit(input);
  const isDiff = edit !== undefined && editable.every((name) => name in edit.others || !(name in input));
  return { kind: TOOL_CALL, target: { tool }, payload: isDiff ? { ...edit.others, diff: edit.diff } : input };
}

const MAX_OTHER_CALLS = 5;

interface OtherCallsProps {
  readonly session: AgentSessionView;
  readonly requestId: string;
  readonly clock: Clock;
}

/** Lists what else the agent has tried, so that an approver sees a refund that was split in two. */
export function OtherCalls({ session, requestId, clock }: OtherCallsProps): Html {
  const calls = session.calls.filter((call) => call.requestId !== requestId);
  if (calls.length === 0) return <></>;
  return (
    <section>
      <h2>Other calls of this session</h2>
      <CallTable calls={calls.slice(0, MAX_OTHER_CALLS)} clock={clock} />
      {calls.length > MAX_OTHER_CALLS && (
        <p>
          <a href={sessionPagePath(session.sessionId)}>Show all calls</a>
        </p>
      )}
    </section>
  );
}

interface SessionOptionProps {
  readonly item: InboxItem;
  readonly hasSessionEnded?: boolean;
  readonly isChecked?: boolean;
}

/** Offers to allow the same call until its session ends. The form then contains this as an edit of the action. */
export function RepeatCallOption({ item, hasSessionEnded = false, isChecked = false }: SessionOptionProps): Html {
  const edit = createAllowForSessionEdit(item);
  if (edit === undefined || hasSessionEnded) return <></>;
  const { isFromHook, tool = '' } = readCodingAgentCall(item) ?? {};
  return (
    <label class="check">
      <input type="checkbox" name={`edit.${ALLOWED_FOR}`} value={edit[ALLOWED_FOR]} checked={isChecked} data-session />
      {isFromHook === true ? (
        <span>
          Allow the same for the rest of this session
          <small>
            Until the session ends, the agent can repeat exactly this call without asking. Other calls still need an
            approval.
          </small>
        </span>
      ) : (
        <span>
          Allow this tool for the rest of the session
          <small>
            Until the session ends, the agent can call {escapeNonAscii(tool)} with any arguments without asking. Denying
            rules still apply.
          </small>
        </span>
      )}
    </label>
  );
}
