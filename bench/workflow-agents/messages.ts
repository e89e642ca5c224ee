import { defineSignal, type SignalDefinition } from '@temporalio/workflow';

/** One webhook for each of `count` customers, whose numbers start at `first`. */
export interface Notices {
  readonly first: number;
  readonly count: number;
  readonly url: string;
}

export const planSignal: SignalDefinition<[Notices]> = defineSignal('plan');
