import type { ChatModel } from '../../workflows/built-in-agent/chat-model.ts';
import type { Mandate } from '../open-mandate.ts';
import type { Receiver } from '../receiver.ts';

/** The environment of a path. `continuesAt` is the number of events after which the server asks for a new history. */
export interface Surroundings {
  readonly mandate: Mandate;
  readonly receiver: Receiver;
  readonly model: ChatModel;
  readonly continuesAt: number;
}

/** Drives workflows along one path to their end, and returns those to record. */
export type Path = (surroundings: Surroundings) => Promise<readonly Recorded[]>;

export interface Recorded {
  readonly workflowId: string;
  readonly runId?: string;
}
