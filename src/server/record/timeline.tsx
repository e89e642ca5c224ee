import { sessionPagePath } from '../../policy/approval/agent-call-request.ts';
import { formatRunName, type RunName } from '../../policy/display-names.ts';
import { CallTitle } from '../frame/call-name.tsx';
import type { Clock } from '../frame/clock.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { Fold } from '../frame/fold.tsx';
import type { Html } from '../frame/icon.tsx';
import { ResultIcon } from '../frame/result.tsx';
import { runPath } from '../run/run-text.ts';
import { findSessionPlace } from '../session/session-name.ts';
import type { TimelineEvent } from './timeline-event.ts';

export const COUNTED_ONLY = 'Routine calls, such as reading a file, are counted but not listed.';

interface TimelineProps {
  readonly events: readonly TimelineEvent[];
  readonly clock: Clock;
  /** Without them, the rows do not link to their sessions and runs. */
  readonly runs?: ReadonlyMap<string, RunName>;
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

function EventRow({ event, clock, runs }: Omit<TimelineProps, 'events'> & { event: TimelineEvent }): Html {
  const { at, kind, result, subject, href, notes, details, sessionId, folder = '', runId = '', url } = event;
  const what = typeof subject === 'string' ? escapeMisleadingCharacters(subject) : <CallTitle call={subject} />;
  const run = runs?.get(runId);
  return (
    <li class={`row event is-${kind}`}>
      <ResultIcon kind={kind} />
      <p class="row-title">{href === undefined ? what : <a href={href}>{what}</a>}</p>
      <p class="event-result">{result}</p>
      <div class="event-notes small">
        {notes.map((note) => (
          <span>{escapeMisleadingCharacters(note)} </span>
        ))}
        {url !== undefined && (
          <a href={url} rel="noreferrer">
            View result
          </a>
        )}{' '}
        {run !== undefined && (
          <a href={runPath(runId)}>
            {run.isTask ? 'Task:' : 'Run:'} {escapeMisleadingCharacters(formatRunName(run))}
          </a>
        )}{' '}
        {runs !== undefined && sessionId !== undefined && (
          <a href={sessionPagePath(sessionId)}>
            Session
            {run === undefined &&
              escapeMisleadingCharacters(
                ` ${folder === '' ? '' : 'in '}${findSessionPlace({ sessionId, folder }) ?? ''}`,
              )}
          </a>
        )}
        {details.length > 0 && (
          <Fold>
            {details.map((text) => (
              <p>{escapeMisleadingCharacters(text)}</p>
            ))}
          </Fold>
        )}
      </div>
      <time class="deadline" datetime={at}>
        {clock.formatDateTime(at)}
      </time>
    </li>
  );
}
