import type { ModelSettings } from '../../../contract/agent/model.ts';
import type { AgentRecord } from '../../../policy/agent/record.ts';
import type { IdentifiedSender } from './sender.ts';

/** One attempt to call a model. Its `eventKey` is the same for each attempt. */
export interface ModelCall extends Pick<IdentifiedSender, 'id' | 'turnNumber' | 'eventKey'> {
  /** The record from before the call. */
  readonly agent: AgentRecord;
  readonly attempt: number;
  readonly settings: ModelSettings;
}
