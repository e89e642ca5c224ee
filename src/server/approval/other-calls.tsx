import type { AgentSession } from '../../contract/agent/session.ts';
import { sessionPagePath } from '../../policy/approval/agent-call-request.ts';
import type { Store } from '../../store/open.ts';
import type { Clock } from '../frame/clock.ts';
import { Fold } from '../frame/fold.tsx';
import type { Html } from '../frame/icon.tsx';
import { readTimelineEvents, type TimelineEvent } from '../record/timeline-event.ts';
import { Timeline } from '../record/timeline.tsx';
import { getContextStore } from '../../activities/approval/context-store.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { withholdOthersCalls } from './withheld-calls.ts';

const MAX_OTHER_CALLS = 5;

export interface RequestSession extends AgentSession {
  /** Its latest calls, newest first. */
  readonly events: readonly TimelineEvent[];
}

export async function readOtherCalls(
  sessionId: string,
  state: RequestState,
  reader: Store,
  clock: Clock,
): Promise<RequestSession | undefined> {
  const store = getContextStore(state, reader);
  const session = await store.agentSessions.get(sessionId);
  if (session === undefined) return undefined;
  // One may be the request's own call, and another shows that there are more.
  const items = await store.timelines.listOfSession({ sessionId, stage: undefined, limit: MAX_OTHER_CALLS + 2 });
  return { ...session, events: await withholdOthersCalls(await readTimelineEvents(items, store, clock), reader) };
}

interface OtherCallsProps {
  readonly session: RequestSession;
  readonly requestId: string;
  /** Set if the page already lists the calls of the same tool. */
  readonly isFolded: boolean;
  readonly clock: Clock;
}

/** Lists what else the agent has tried, such as a change of the address before a refund. */
export function OtherCalls({ session, requestId, isFolded, clock }: OtherCallsProps): Html {
  const calls = session.events.filter((call) => call.requestId !== requestId);
  if (calls.length === 0) return <></>;
  const list = (
    <>
      <div>
        <Timeline events={calls.slice(0, MAX_OTHER_CALLS)} clock={clock} />
      </div>
      {calls.length > MAX_OTHER_CALLS && (
        <p>
          <a href={sessionPagePath(session.sessionId)}>Show all calls</a>
        </p>
      )}
    </>
  );
  return isFolded ? (
    <Fold label="Other calls in this session">{list}</Fold>
  ) : (
    <section>
      <h2>Other calls in this session</h2>
      {list}
    </section>
  );
}
