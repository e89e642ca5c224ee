import { executeChild } from '@temporalio/workflow';

// Users' histories record each event as one command: the child workflow `mandateEvent`. A change to that command, to the
// limit below or to the number of promises before it would break their running workflows.

// Temporal fails a workflow that sends more than 2 MB, and a character takes up to three bytes.
const MAX_EVENT_CHARACTERS = 500_000;

export interface AgentEvent {
  readonly type: string;
  readonly [field: string]: unknown;
}

export function sendEvent<Answer>(event: AgentEvent, summary = event.type): Promise<Answer> {
  if (isTooLong(event))
    return refuse(`The ${event.type} is longer than ${MAX_EVENT_CHARACTERS} characters. Send a shorter one.`);
  return executeChild('mandateEvent', {
    taskQueue: 'mandate',
    args: [event],
    parentClosePolicy: 'ABANDON',
    staticSummary: summary,
  });
}

export function isTooLong(event: object): boolean {
  return JSON.stringify(event).length > MAX_EVENT_CHARACTERS;
}

export function refuse<Answer>(reason: string): Promise<Answer> {
  return Promise.resolve({ outcome: 'refused', reason, message: `Not done: ${reason}` } as Answer);
}
