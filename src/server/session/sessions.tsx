import type { AgentSession } from '../../contract/agent/session.ts';
import { getSessionState } from '../../policy/agent/session-state.ts';
import { sessionPagePath } from '../../policy/approval/agent-call-request.ts';
import type { ShownSession } from '../../store/agent/timeline.ts';
import type { Clock } from '../frame/clock.ts';
import { Empty, type CommandHint } from '../frame/empty.tsx';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { Frame, ShowMoreLink, type Viewer } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import { ResultIcon } from '../frame/result.tsx';
import { RowAge } from '../frame/row-age.tsx';
import { AgentTabs } from '../record/agents.tsx';
import { listCallCounts, ResultCounts } from '../record/result-counts.tsx';
import { findSessionPlace, titleSession } from './session-name.ts';

interface SessionsProps {
  readonly viewer: Viewer;
  readonly firstSteps: readonly CommandHint[];
  readonly sessions: readonly ShownSession[];
  readonly hasLaptops: boolean;
  readonly next: string | undefined;
}

/** Lists the sessions of all agents, the newest first. */
export function CodingAgentSessionListPage({ viewer, firstSteps, sessions, hasLaptops, next }: SessionsProps): Html {
  return (
    <Frame title="Sessions" place="Agents" viewer={viewer} top={<h1>Agents</h1>}>
      <AgentTabs current="/sessions" hasLaptops={hasLaptops} />
      <div>
        {sessions.length === 0 ? (
          <Empty icon="agent" title="No sessions yet" commands={firstSteps}>
            A session appears here as soon as an agent makes its first call.
          </Empty>
        ) : (
          <SessionRows sessions={sessions} clock={viewer.clock} />
        )}
      </div>
      <ShowMoreLink next={next} />
    </Frame>
  );
}

const STATE_LABELS = { active: 'Active', idle: 'Idle', ended: 'Ended' } as const;

interface SessionRowsProps {
  readonly sessions: readonly ShownSession[];
  readonly clock: Clock;
  /** Leaves out the agent, for its own page. */
  readonly isBrief?: boolean;
}

export function SessionRows({ sessions, clock, isBrief = false }: SessionRowsProps): Html {
  return (
    <ul class="rows">
      {sessions.map((session) => {
        const { sessionId, lastCallAt } = session;
        const state = sessionStateText(session, clock);
        return (
          <li class="row agent-row session-row">
            <ResultIcon kind={state === 'Active' ? 'running' : 'idle'} says={state} />
            <p class="row-title">
              <a href={sessionPagePath(sessionId)}>
                {escapeMisleadingCharacters(isBrief ? (findSessionPlace(session) ?? 'Session') : titleSession(session))}
              </a>{' '}
              <small>{escapeMisleadingCharacters(sessionDetailsText(session, clock))}</small>
            </p>
            <div class="agent-results">
              <ResultCounts of={isBrief ? '' : 'Calls'} counts={listCallCounts(session)} />
            </div>
            <RowAge label="Last active" at={lastCallAt} clock={clock} />
          </li>
        );
      })}
    </ul>
  );
}

export function sessionStateText(session: AgentSession, { nowMs }: Clock): 'Active' | 'Idle' | 'Ended' {
  return STATE_LABELS[getSessionState(session, nowMs)];
}

/** Returns what tells sessions with the same name apart. */
function sessionDetailsText({ server, runName, startedAt }: ShownSession, clock: Clock): string {
  const details = [runName?.project, server && `MCP server ${server}`, `started ${clock.formatDateTime(startedAt)}`];
  return details.filter(Boolean).join(' · ');
}
