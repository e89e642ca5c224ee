import { formatShortSessionId, sessionPagePath } from '../../policy/approval/agent-call-request.ts';
import type { Clock } from '../frame/clock.ts';
import { escapeMisleadingCharacters, escapeNonAscii } from '../frame/escape-text.tsx';
import type { Html } from '../frame/icon.tsx';
import { ResultIcon } from '../frame/result.tsx';
import { runPath } from '../run/run-text.ts';
import type { TimelineEvent } from './timeline-event.ts';

export const COUNTED_ONLY =
  'Outside runs, allowed calls of coding agents and reading calls of MCP servers are only counted, not listed.';

interface TimelineProps {
  readonly events: readonly TimelineEvent[];
  readonly clock: Clock;
  /** Names of pipelines, by run id. Without it, the rows do not link to their sessions and runs. */
  readonly pipelines?: ReadonlyMap<string, string>;
}

/** Lists calls and actions with their results. */
export function Timeline({ events, ...shown }: TimelineProps): Html {
  return (
    <ol class="rows events">
      {events.map((event) => (
        <EventRow event={event} {...shown} />
      ))}
    </ol>
  );
}

function EventRow({ event, clock, pipelines }: Omit<TimelineProps, 'events'> & { event: TimelineEvent }): Html {
  const { at, kind, result, title, isCall, href, notes, sessionId, runId = '', url } = event;
  const what = isCall ? <Command text={title} /> : escapeMisleadingCharacters(title);
  const pipeline = pipelines?.get(runId);
  return (
    <li class={`row event is-${kind}`}>
      <ResultIcon kind={kind} />
      <p class="row-title">{href === undefined ? what : <a href={href}>{what}</a>}</p>
      <p class="event-result">{result}</p>
      <p class="event-notes small">
        {notes.map((note) => (
          <span>{escapeMisleadingCharacters(note)} </span>
        ))}
        {url !== undefined && (
          <a href={url} rel="noreferrer">
            See it
          </a>
        )}{' '}
        {pipeline !== undefined && <a href={runPath(runId)}>Run {escapeNonAscii(pipeline)}</a>}{' '}
        {pipelines !== undefined && sessionId !== undefined && (
          <a href={sessionPagePath(sessionId)}>
            Session {escapeNonAscii(formatShortSessionId(sessionId).slice(sessionId.indexOf('/') + 1))}
          </a>
        )}
      </p>
      <time class="deadline" datetime={at}>
        {clock.formatDateTime(at)}
      </time>
    </li>
  );
}

/** Lets a long path or address wrap after its slashes, instead of inside its words. */
function Command({ text }: { text: string }): Html {
  const parts = text.split(/(?<=\S{12}\/)(?=[^\s/])/);
  return (
    <code>
      {parts.map((part, index) => (
        <>
          {index > 0 && <wbr />}
          {escapeNonAscii(part)}
        </>
      ))}
    </code>
  );
}
