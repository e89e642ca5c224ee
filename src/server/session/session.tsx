import type { AgentTrust } from '../../contract/agent/trust.ts';
import { codingAgentSessionLedgerRun } from '../../contract/ids.ts';
import { nameAgent } from '../../policy/display-names.ts';
import type { SessionStage, ShownSession } from '../../store/agent/timeline.ts';
import { escapeNonAscii, escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { Fold } from '../frame/fold.tsx';
import { BackLink, Frame, ShowMoreButton, type Viewer } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import { NoDefaultButton } from '../frame/no-default-button.tsx';
import { ResultBadge } from '../frame/result.tsx';
import { agentPath } from '../record/agents.tsx';
import { listCallCounts, ResultCounts } from '../record/result-counts.tsx';
import type { TimelineEvent } from '../record/timeline-event.ts';
import { COUNTED_ONLY, Timeline } from '../record/timeline.tsx';
import { runPath } from '../run/run-text.ts';
import { titleSession } from './session-name.ts';
import { sessionStateText } from './sessions.tsx';

type Revocation = AgentTrust['revocation'];

/** The run of a session, with the calls that the run has recorded instead of the session. */
export interface SessionRun extends SessionStage {
  readonly allowed: number;
  readonly denied: number;
}

interface SessionProps {
  readonly viewer: Viewer;
  readonly session: ShownSession;
  readonly inRun: SessionRun | undefined;
  readonly events: readonly TimelineEvent[];
  readonly next: string | undefined;
  /** The revocation of this session, and that of all sessions of its client. */
  readonly revocations: { readonly session: Revocation; readonly client: Revocation };
  readonly notice?: Html | undefined;
  /** What an operator typed into a form that was refused. */
  readonly typedReason: string | undefined;
}

/** Shows a session of an agent with its calls, and forms to revoke or reinstate it. */
export function CodingAgentSessionPage(props: SessionProps): Html {
  const { viewer, session, inRun, revocations, notice } = props;
  const name = nameAgent(session.client);
  const title = titleSession(session);
  const state = sessionStateText(session, viewer.clock);
  const back = <BackLink href={agentPath(session.client)}>{escapeNonAscii(name)}</BackLink>;
  return (
    <Frame title={title} place="Agents" viewer={viewer} top={back} notice={notice}>
      <header class="head">
        <h1>
          {escapeMisleadingCharacters(title)}{' '}
          {(revocations.session ?? revocations.client) !== undefined && (
            <ResultBadge kind="failed">Revoked</ResultBadge>
          )}
        </h1>
        {inRun === undefined ? (
          <p>
            <ResultBadge kind={state === 'Active' ? 'running' : 'idle'}>{state}</ResultBadge>
          </p>
        ) : (
          <p>
            {session.runName?.isTask === true ? (
              <a href={runPath(inRun.run)}>Open the task</a>
            ) : (
              <>
                Stage {escapeNonAscii(inRun.stage)} of the run{' '}
                <a href={runPath(inRun.run)}>{escapeNonAscii(session.runName?.title ?? inRun.run)}</a>
              </>
            )}
          </p>
        )}
        <RevocationNotice what="This session" revocation={revocations.session} viewer={viewer} />
        <RevocationNotice what={name} revocation={revocations.client} viewer={viewer} />
      </header>
      <div class="agent-page">
        <SessionCalls {...props} />
        <div class="agent-side">
          <SessionFacts {...props} />
          {viewer.isOperator && <SessionTrustForm name={name} {...props} />}
        </div>
      </div>
    </Frame>
  );
}

function SessionCalls({ viewer, session, inRun, events, next }: SessionProps): Html {
  const { sessionId, asked, approved } = session;
  const [allowed, denied] = [session.allowed + (inRun?.allowed ?? 0), session.denied + (inRun?.denied ?? 0)];
  const ledger = new URLSearchParams({ run: inRun?.run ?? codingAgentSessionLedgerRun(sessionId) });
  return (
    <section aria-labelledby="calls">
      <h2 id="calls">Calls</h2>
      <div class="agent-timeline">
        <ResultCounts of="" counts={[...listCallCounts({ allowed, asked, denied }), ['done', approved, 'approved']]} />
        {events.length === 0 ? (
          <p class="card small">No calls were denied or needed approval.</p>
        ) : (
          <Timeline events={events} clock={viewer.clock} />
        )}
        {session.folder !== '' && session.allowed > 0 && <p class="small">{COUNTED_ONLY}</p>}
      </div>
      <p class="hint buttons">
        <ShowMoreButton next={next} />
        <a class="button" href={`/ledger?${ledger.toString()}`}>
          Open the ledger
        </a>
      </p>
    </section>
  );
}

function SessionFacts({ session, inRun, viewer: { clock } }: SessionProps): Html {
  const { sessionId, folder, server = '', startedAt, lastCallAt, endedAt } = session;
  const facts = Object.entries({
    // The session of a run knows only the times of its requests.
    ...(!inRun && { Started: clock.formatDateTime(startedAt), 'Last call': clock.formatDateTime(lastCallAt) }),
    Ended: endedAt === undefined ? '' : clock.formatDateTime(endedAt),
    'MCP server': server,
    Folder: folder,
  });
  return (
    <section>
      <h2>Session</h2>
      <dl class="card">
        {facts
          .filter(([, value]) => value !== '')
          .map(([label, value]) => (
            <div>
              <dt>{label}</dt>
              <dd>{escapeMisleadingCharacters(value)}</dd>
            </div>
          ))}
      </dl>
      <Fold>
        <p class="small">
          Session ID: <code>{escapeMisleadingCharacters(sessionId)}</code>
        </p>
      </Fold>
    </section>
  );
}

function RevocationNotice({
  what,
  revocation,
  viewer,
}: {
  what: string;
  revocation: Revocation;
  viewer: Viewer;
}): Html {
  if (revocation === undefined) return <></>;
  const { since, by, reason } = revocation;
  return (
    <p class="danger">
      {what} was revoked by {escapeMisleadingCharacters(by ?? 'Mandate')} ({viewer.clock.formatDateTime(since)}):{' '}
      {escapeMisleadingCharacters(reason)}
    </p>
  );
}

/** Revokes or reinstates the session, or all sessions of its client. */
function SessionTrustForm({
  name: clientName,
  revocations,
  viewer,
  typedReason,
}: { name: string } & SessionProps): Html {
  const orders = [
    ['session', 'this session'],
    ['client', `${clientName} everywhere`],
  ] as const;
  return (
    <form class="card revoke" method="post">
      <input type="hidden" name="form" value={viewer.formToken} />
      <NoDefaultButton />
      <label class="field">
        Your reason
        <input name="reason" value={typedReason} maxlength={200} required autocomplete="off" />
      </label>
      <p class="small">
        Once revoked, the agent is told to stop, and all its calls are denied. A command that is already running will
        finish.
      </p>
      {orders.map(([scope, what]) => (
        <button
          class="button"
          name="order"
          value={`${revocations[scope] === undefined ? 'revoke' : 'reinstate'} ${scope}`}
        >
          {revocations[scope] === undefined ? 'Revoke' : 'Reinstate'} {what}
        </button>
      ))}
    </form>
  );
}
