import { sessionPagePath } from '../../policy/approval/agent-call-request.ts';
import { nameTool, nameWorkplace, type RunName } from '../../policy/display-names.ts';
import type { Clock } from '../frame/clock.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import type { Html } from '../frame/icon.tsx';
import { ResultIcon } from '../frame/result.tsx';
import { runPath } from '../run/run-text.ts';
import type { TimelineEvent } from './timeline-event.ts';

export const COUNTED_ONLY = 'Routine calls, such as ls or an MCP tool that only reads, are counted but not listed.';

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
  const { at, kind, result, title, isCall, href, notes, sessionId, folder = '', runId = '', url } = event;
  const what = isCall ? <Command text={nameTool(title)} /> : escapeMisleadingCharacters(title);
  const run = runs?.get(runId);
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
        {run !== undefined && (
          <a href={runPath(runId)}>
            {run.isTask ? 'Task:' : 'Run:'} {escapeMisleadingCharacters(run.title)}
          </a>
        )}{' '}
        {runs !== undefined && sessionId !== undefined && (
          <a href={sessionPagePath(sessionId)}>
            Session
            {run === undefined &&
              escapeMisleadingCharacters(` ${folder === '' ? '' : 'in '}${nameWorkplace({ sessionId, folder })}`)}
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
          {escapeMisleadingCharacters(part)}
        </>
      ))}
    </code>
  );
}
