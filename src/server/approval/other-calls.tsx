import { viewCodingAgentSession } from '../../agent-runtime/view-agent-session.ts';
import type { AgentSessionView } from '../../contract/agent/session.ts';
import { sessionPagePath } from '../../policy/approval/agent-call-request.ts';
import type { Store } from '../../store/open.ts';
import type { Clock } from '../frame/clock.ts';
import { Icon, type Html } from '../frame/icon.tsx';
import { CallTable } from '../session/call-table.tsx';

// Enough entries for the few calls that a request lists, of which each can have two.
const RECENT_CALLS = 14;

export type RequestSession = AgentSessionView;

export function readOtherCalls(sessionId: string, store: Store, _clock: Clock): Promise<RequestSession | null> {
  return viewCodingAgentSession(sessionId, store, RECENT_CALLS);
}

const MAX_OTHER_CALLS = 5;

interface OtherCallsProps {
  readonly session: RequestSession;
  readonly requestId: string;
  /** Set if the page already lists the calls of the same tool. */
  readonly isFolded: boolean;
  readonly clock: Clock;
}

/** Lists what else the agent has tried, such as a change of the address before a refund. */
export function OtherCalls({ session, requestId, isFolded, clock }: OtherCallsProps): Html {
  const calls = session.calls.filter((call) => call.requestId !== requestId);
  if (calls.length === 0) return <></>;
  const list = (
    <>
      <CallTable calls={calls.slice(0, MAX_OTHER_CALLS)} clock={clock} />
      {calls.length > MAX_OTHER_CALLS && (
        <p>
          <a href={sessionPagePath(session.sessionId)}>Show all calls</a>
        </p>
      )}
    </>
  );
  return isFolded ? (
    <details class="more">
      <summary>
        <Icon name="right" tone="arrow" /> Other calls in this session
      </summary>
      <div>{list}</div>
    </details>
  ) : (
    <section>
      <h2>Other calls in this session</h2>
      {list}
    </section>
  );
}
