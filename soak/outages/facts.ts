import { toSessionKey } from '../../src/integrations/calls/waiting.ts';
import { codingAgentSessionLedgerRun } from '../../src/contract/ids.ts';
import { identifyCall } from '../../src/policy/call/call-request.ts';
import { getCallStatus, type CallStatus } from '../../src/policy/call/call-status.ts';
import type { Store } from '../../src/store/open.ts';
import type { CreditCall } from './call.ts';
import { CREDIT, CREDIT_AGENT as agent } from './plan.ts';

type Seen = Pick<CreditCall, 'session' | 'sort' | 'firstAnswer' | 'repeatAnswer' | 'executions' | 'delivered'>;

/** What the application has seen of a call, and what the database has. */
export interface OutageFacts extends Seen {
  /** The status of each of its actions. */
  readonly recorded: readonly CallStatus[];
  /** Whether a poller has yet to run it, or to deliver its outcome. */
  readonly awaitsPoller: boolean;
}

export async function readFacts(store: Store, call: CreditCall): Promise<OutageFacts> {
  const { session, sort, firstAnswer, repeatAnswer, executions, delivered } = call;
  const recorded = await (sort.mode === 'watch' ? readWatched(store, call) : readActions(store, call));
  const awaitsPoller = (await store.laterCalls.listOfSession(agent, session)).length > 0;
  return { session, sort, firstAnswer, repeatAnswer, executions, delivered, recorded, awaitsPoller };
}

async function readActions(store: Store, { session }: CreditCall): Promise<CallStatus[]> {
  const run = codingAgentSessionLedgerRun(toSessionKey({ agent, session }));
  return (await store.toolCalls.listLatest(run, { limit: 1_000 })).map(getCallStatus);
}

async function readWatched(store: Store, { session, input }: CreditCall): Promise<CallStatus[]> {
  const watched = await store.watchedCalls.findRun(identifyCall(agent, { session, tool: CREDIT, input }));
  return watched?.outcome === 'happened' ? ['done'] : [];
}
