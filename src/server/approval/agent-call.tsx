import { ALLOWED_FOR } from '../../contract/agent/agent-call.ts';
import type { InboxItem } from '../../contract/approval/request.ts';
import type { JsonObject } from '../../contract/json.ts';
import {
  createAllowForSessionEdit,
  sessionPagePath,
  formatShortSessionId,
} from '../../policy/approval/agent-call-request.ts';
import type { CodingAgentCallRequest } from '../../policy/approval/agent-call-request.ts';
import { escapeNonAscii, escapeMisleadingCharacters, Paragraphs, Quote } from '../frame/escape-text.tsx';
import type { Clock } from '../frame/clock.ts';
import type { Html } from '../frame/icon.tsx';
import { ActionView } from './action-view.tsx';
import { Pairs } from './values.tsx';
import type { Pair } from './values.tsx';

interface AgentCallProps {
  readonly call: CodingAgentCallRequest;
  readonly isOpen: boolean;
  /** When the session ended. */
  readonly endedAt: string | undefined;
  readonly clock: Clock;
}

/** Shows a call of a coding agent, why a rule asks, and where it runs. */
export function RequestedCall({ call, isOpen, endedAt, clock }: AgentCallProps): Html {
  const { client, session, folder, why, reason, isForSession } = call;
  const pairs: readonly (Pair | false)[] = [
    ['Why', escapeMisleadingCharacters(why)],
    ['Folder', escapeNonAscii(folder)],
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
      <ActionView action={{ kind: 'agent_call', target: {}, payload: renderCallInput(call) }} who={client} />
      <Pairs pairs={pairs.filter((pair) => pair !== false)} />
    </section>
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

/** Shows a changed or new file as a diff, and other calls with their arguments. */
function renderCallInput({ tool, command, input }: CodingAgentCallRequest): JsonObject {
  if (command !== undefined) return { command, ...input };
  const { file_path: file, old_string: before, new_string: after, content, ...others } = input;
  const written = after ?? content;
  if (typeof file !== 'string' || typeof written !== 'string') return { tool, ...input };
  const texts = [before, written].map((text) => (typeof text === 'string' ? text : ''));
  // The line break at the end of a file is no further line.
  const areWholeLines = texts.every((text) => text === '' || text.endsWith('\n'));
  const diff = texts.flatMap((text, index) => {
    const lines = text === '' ? [] : (areWholeLines ? text.slice(0, -1) : text).split('\n');
    return lines.map((line) => (index === 0 ? '-' : '+') + line);
  });
  return { file, ...others, diff: diff.join('\n') };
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
  return (
    <label class="check">
      <input type="checkbox" name={`edit.${ALLOWED_FOR}`} value={edit[ALLOWED_FOR]} checked={isChecked} data-session />
      <span>
        Allow the same for the rest of this session
        <small>
          Until the session ends, the agent can repeat exactly this call without asking. Other calls still need an
          approval.
        </small>
      </span>
    </label>
  );
}
