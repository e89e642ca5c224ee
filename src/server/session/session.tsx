import type { AgentTrust } from '../../contract/agent/trust.ts';
import type { AgentSessionView } from '../../contract/agent/session.ts';
import { codingAgentSessionLedgerRun } from '../../contract/ids.ts';
import { displayNameOfAgent } from '../../policy/approval/agent-call-request.ts';
import { escapeNonAscii, escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { BackLink, Frame } from '../frame/frame.tsx';
import type { Viewer } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';
import { CallTable } from './call-table.tsx';
import { formatSessionTitle } from './sessions.tsx';

type Revocation = AgentTrust['revocation'];

interface SessionProps {
  readonly viewer: Viewer;
  readonly session: AgentSessionView;
  /** The revocation of this session, and that of all sessions of its client. */
  readonly revocations: { readonly session: Revocation; readonly client: Revocation };
  readonly notice?: Html | undefined;
}

/** Shows a session of an agent with its calls, and forms to revoke or reinstate it. */
export function CodingAgentSessionPage({ viewer, session, revocations, notice }: SessionProps): Html {
  const { sessionId, client, folder, startedAt, lastCallAt, endedAt, allowed, denied, asked, approved, calls } =
    session;
  const { clock } = viewer;
  const name = displayNameOfAgent(client);
  const title = formatSessionTitle(session);
  const counts = [
    ['Allowed', allowed],
    ['Denied', denied],
    ['Needed approval', asked],
    ['Approved', approved],
  ] as const;
  return (
    <Frame
      title={title}
      place="Runs"
      viewer={viewer}
      top={<BackLink href="/sessions">Sessions</BackLink>}
      notice={notice}
    >
      <header class="head">
        <h1>
          {escapeNonAscii(title)}{' '}
          {(revocations.session ?? revocations.client) !== undefined && <span class="badge badge-final">Revoked</span>}
        </h1>
        <p>
          Started {clock.formatDateTime(startedAt)}, last call {clock.formatDateTime(lastCallAt)}
          {endedAt !== undefined && `, ended ${clock.formatDateTime(endedAt)}`}.
        </p>
        <p class="small">
          {escapeNonAscii(folder === '' ? `Session ${sessionId}` : `${folder}, session ${sessionId}`)}
        </p>
        <RevocationNotice what="This session" revocation={revocations.session} viewer={viewer} />
        <RevocationNotice what={`All of ${name}`} revocation={revocations.client} viewer={viewer} />
      </header>
      <section aria-labelledby="calls">
        <dl class="totals" data-live="totals">
          {counts.map(([label, count]) => (
            <div>
              <dt>{label}</dt>
              <dd>{count.toLocaleString('en')}</dd>
            </div>
          ))}
        </dl>
        <h2 id="calls">Calls</h2>
        {calls.length === 0 ? (
          <p class="none">No call was denied or needed an approval.</p>
        ) : (
          <CallTable calls={calls} clock={clock} />
        )}
        <p class="hint">
          <a
            class="button"
            href={`/ledger?${new URLSearchParams({ run: codingAgentSessionLedgerRun(sessionId) }).toString()}`}
          >
            Open the ledger
          </a>
        </p>
      </section>
      {viewer.isOperator && <SessionTrustForm name={name} revocations={revocations} viewer={viewer} />}
    </Frame>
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
      {what} was revoked {viewer.clock.formatDateTime(since)} by {escapeMisleadingCharacters(by ?? 'policy')}:{' '}
      {escapeMisleadingCharacters(reason)}
    </p>
  );
}

/** Revokes or reinstates the session, or all sessions of its client. */
function SessionTrustForm({
  name: clientName,
  revocations,
  viewer,
}: { name: string } & Pick<SessionProps, 'revocations' | 'viewer'>): Html {
  const orders = [
    ['session', 'this session'],
    ['client', `all of ${clientName}`],
  ] as const;
  return (
    <form class="confirm revoke" method="post">
      <input type="hidden" name="form" value={viewer.formToken} />
      <label class="field">
        Reason to revoke or reinstate
        <input name="reason" maxlength={200} required autocomplete="off" />
      </label>
      <p class="small">
        All further calls of a revoked agent are denied, and it is told to stop. A command that is running finishes.
      </p>
      <p class="buttons">
        {orders.map(([scope, what]) => (
          <button
            class="button"
            name="order"
            value={`${revocations[scope] === undefined ? 'revoke' : 'reinstate'} ${scope}`}
          >
            {revocations[scope] === undefined ? 'Revoke' : 'Reinstate'} {what}
          </button>
        ))}
      </p>
    </form>
  );
}
