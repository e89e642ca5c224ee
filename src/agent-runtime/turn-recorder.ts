import type { DecisionLine } from '../contract/agent/protocol.ts';
import type { JsonObject } from '../contract/json.ts';
import type { LedgerEntryType } from '../contract/ledger.ts';
import type { AgentLifecycle } from '../policy/agent/agent-lifecycle.ts';
import type { AgentRecord } from '../policy/agent/record.ts';
import type { TurnEvent } from './command/turn-reader.ts';

/** Retries a database operation until it succeeds or the turn is cancelled. */
export type RetryIfUnavailable = <T>(step: () => Promise<T>) => Promise<T>;

/** Records what an agent does in a turn. The activity that runs the turn provides it. */
export interface TurnRecorder {
  handleEvent(event: TurnEvent): Promise<DecisionLine | undefined>;
  updateAgent(change: (changing: AgentLifecycle) => void): Promise<AgentRecord>;
  recordFact(type: LedgerEntryType, body: JsonObject): Promise<void>;
}
