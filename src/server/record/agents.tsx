import type { AgentActivity } from '../../contract/agent/roster.ts';
import { sessionPlaceText, sortsText } from '../../policy/agent/activity-text.ts';
import { watchText } from '../../policy/call/watch-text.ts';
import { displayNameOfAgent, sessionPagePath } from '../../policy/approval/agent-call-request.ts';
import type { RosterRow } from '../../store/agent/roster.ts';
import { requestPath } from '../approval/request-summary.ts';
import type { Clock } from '../frame/clock.ts';
import { Empty, FIRST_COMMANDS } from '../frame/empty.tsx';
import { escapeMisleadingCharacters, escapeNonAscii } from '../frame/escape-text.tsx';
import { Frame, ShowMoreLink, type Viewer } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import { ResultIcon, type ResultKind } from '../frame/result.tsx';
import { runPath } from '../run/run-text.ts';
import { listCallCounts, ResultCounts } from './result-counts.tsx';

interface AgentsProps {
  readonly viewer: Viewer;
  readonly rows: readonly RosterRow[];
  readonly hasSessions: boolean;
  readonly next: string | undefined;
}

/** Lists the agents of all sorts with what they are doing. */
export function AgentsPage({ viewer, rows, hasSessions, next }: AgentsProps): Html {
  return (
    <Frame title="Agents" place="Agents" viewer={viewer}>
      {hasSessions && <AgentTabs current="/agents" />}
      <div data-live="agents">
        {rows.length === 0 ? (
          <Empty icon="agent" title="No agents yet" commands={FIRST_COMMANDS}>
            An agent appears here with its first task or call. For your own tools, use <code>govern(tool)</code>.
          </Empty>
        ) : (
          <AgentRows rows={rows} viewer={viewer} />
        )}
      </div>
      {rows.length > 0 && <p class="hint small">The counts cover the last 7 days.</p>}
      <ShowMoreLink next={next} />
    </Frame>
  );
}

export function AgentTabs({ current }: { current: '/agents' | '/sessions' }): Html {
  return (
    <nav class="tabs" aria-label="Agents">
      {Object.entries({ '/agents': 'Agents', '/sessions': 'Sessions' }).map(([href, label]) => (
        <a href={href} aria-current={href === current ? 'page' : undefined}>
          {label}
        </a>
      ))}
    </nav>
  );
}

export function AgentRows({ rows, viewer }: { rows: readonly RosterRow[]; viewer: Viewer }): Html {
  return (
    <ul class="rows">
      {rows.map((row) => (
        <AgentRow row={row} viewer={viewer} />
      ))}
    </ul>
  );
}

interface RowProps {
  readonly row: RosterRow;
  readonly viewer: Viewer;
}

function AgentRow({ row, viewer }: RowProps): Html {
  const { sorts, stages, calls, lastActiveAt } = row.activity;
  return (
    <li class="row agent-row">
      <ResultIcon kind={getAgentState({ row, viewer })} />
      <p class="row-title">
        <a href={agentPath(row.agent)}>{escapeNonAscii(displayNameOfAgent(row.agent))}</a>{' '}
        <small>{sortsText(sorts)}</small>
      </p>
      <div class="agent-now">
        <CurrentWork row={row} viewer={viewer} />
      </div>
      <div class="agent-results">
        <ResultCounts
          of="Stages"
          counts={[
            ['done', stages.completed, 'completed'],
            ['failed', stages.failed, 'failed'],
          ]}
        />
        <ResultCounts of="Calls" counts={listCallCounts(calls)} />
      </div>
      {lastActiveAt !== undefined && <LastActive at={lastActiveAt} clock={viewer.clock} />}
    </li>
  );
}

export function LastActive({ at, clock }: { at: string; clock: Clock }): Html {
  return (
    <time class="deadline" datetime={at} title={`Last active ${clock.formatDateTime(at)}`}>
      {clock.nowMs - Date.parse(at) < 60_000 ? 'just now' : `${clock.formatDistance(at).replace(/ h .*/, ' h')} ago`}
    </time>
  );
}

/** Says what an agent is doing now, with links to the request, the run and the session. */
export function CurrentWork({ row: { activity, revocation }, viewer }: RowProps): Html {
  const { request, stage, session, watched, lastActiveAt } = activity;
  if (revocation !== undefined) {
    return (
      <p class="is-failed">
        <b>Revoked</b> {escapeMisleadingCharacters(`by ${revocation.by ?? 'policy'}: ${revocation.reason}`)}
      </p>
    );
  }
  // Only the page of the global stop knows whether a program has halted.
  const [look, label] = viewer.isStopped ? ['is-open', 'Under global stop'] : ['is-running', 'Working'];
  return (
    <>
      {request && (
        <p class="is-open">
          <b>Waits for approval</b>{' '}
          <a href={requestPath(request.requestId)}>{escapeMisleadingCharacters(request.title)}</a>
        </p>
      )}
      {stage && (
        <p class={look}>
          <b>{label}</b> <a href={runPath(stage.runId)}>{escapeNonAscii(`${stage.pipeline}: ${stage.name}`)}</a>
        </p>
      )}
      {session && (
        <p class={look}>
          <b>{label}</b>{' '}
          <a href={sessionPagePath(session.sessionId)}>{escapeNonAscii(`in ${sessionPlaceText(session)}`)}</a>
        </p>
      )}
      {watched && (
        <p class="is-open">
          <b>Watched, not governed</b> {watchText(watched)}
        </p>
      )}
      {!request && !watched && !isWorking(activity) && <p>{lastActiveAt === undefined ? 'No activity yet' : 'Idle'}</p>}
    </>
  );
}

function getAgentState({ row: { activity, revocation }, viewer }: RowProps): ResultKind {
  if (revocation !== undefined) return 'failed';
  if (activity.request !== undefined) return 'open';
  if (!isWorking(activity)) return 'idle';
  return viewer.isStopped ? 'open' : 'running';
}

function isWorking({ stage, session }: AgentActivity): boolean {
  return (stage ?? session) !== undefined;
}

export function agentPath(agent: string): string {
  return `/agents/${encodeURIComponent(agent)}`;
}
