import type { AgentSession } from '../../contract/agent/session.ts';
import { displayNameOfAgent, sessionPagePath, formatShortSessionId } from '../../policy/approval/agent-call-request.ts';
import type { RunCounts } from '../../store/run/run-states.ts';
import { escapeNonAscii } from '../frame/escape-text.tsx';
import { Frame, ShowMoreLink } from '../frame/frame.tsx';
import type { Viewer } from '../frame/frame.tsx';
import { Icon } from '../frame/icon.tsx';
import type { Html } from '../frame/icon.tsx';
import { RunListTabs } from '../run/run-tabs.tsx';

interface SessionsProps {
  readonly viewer: Viewer;
  readonly sessions: readonly AgentSession[];
  readonly counts: RunCounts;
  readonly next: string | undefined;
}

/** Lists sessions of agents beside the runs, the newest first. */
export function CodingAgentSessionListPage({ viewer, sessions, counts, next }: SessionsProps): Html {
  return (
    <Frame title="Sessions" place="Runs" viewer={viewer} top={<h1>Runs</h1>}>
      <RunListTabs currentTab="sessions" counts={counts} />
      {sessions.length === 0 && (
        <section class="empty">
          <h2>No sessions yet</h2>
          <p>
            Apply rules to your coding agents with <code>mandate init</code>, or connect another agent with{' '}
            <code>mandate keys create NAME</code>.
          </p>
        </section>
      )}
      <ul class="rows runs" data-live="sessions">
        {sessions.map((session) => (
          <CodingAgentSessionRow session={session} viewer={viewer} />
        ))}
      </ul>
      <ShowMoreLink next={next} />
    </Frame>
  );
}

function CodingAgentSessionRow({ session, viewer: { clock } }: { session: AgentSession; viewer: Viewer }): Html {
  const { sessionId, lastCallAt, endedAt } = session;
  return (
    <li class="row">
      <Icon name={endedAt === undefined ? 'now' : 'yes'} tone={endedAt === undefined ? 'accent' : ''} />
      <p class="row-title">
        <a href={sessionPagePath(sessionId)}>{escapeNonAscii(formatSessionTitle(session))}</a>
      </p>
      <p class="row-meta small">
        <span>
          {sessionCountsText(session)}, {escapeNonAscii(formatShortSessionId(sessionId))}
        </span>
      </p>
      <span class="deadline">{clock.formatDateTime(endedAt ?? lastCallAt)}</span>
    </li>
  );
}

/** Names the agent and its folder, or else its session. */
export function formatSessionTitle({ sessionId, client, folder }: AgentSession): string {
  const place = folder === '' ? sessionId.slice(client.length + 1) : (/[^/\\]+(?=[/\\]*$)/.exec(folder)?.[0] ?? folder);
  return `${displayNameOfAgent(client)} in ${place}`;
}

function sessionCountsText({ allowed, denied, asked }: AgentSession): string {
  const rest = [denied > 0 && `${denied} denied`, asked > 0 && `${asked} needed approval`].filter(
    (text) => text !== false,
  );
  return [`${allowed} ${allowed === 1 ? 'call' : 'calls'} allowed`, ...rest].join(', ');
}
