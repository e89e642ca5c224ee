// Everything here is safe to repeat. An event adds its entries once, and a repetition only reads.
import { ApplicationFailure } from '@temporalio/activity';
import type { ModelOutcome, ModelRequest } from '../../../contract/agent/model-call.ts';
import type { AgentRecord } from '../../../policy/agent/record.ts';
import { describeEnding } from '../../../policy/transcript/ending.ts';
import { describeReply } from '../../../policy/transcript/reply.ts';
import { describeRequest, keepsResultInStage, type ReadServer } from '../../../policy/transcript/request.ts';
import type { TranscriptEvent } from '../../../store/agent/transcripts.ts';
import type { Store } from '../../../store/open.ts';
import { redactSecrets } from '../../../values/secrets.ts';
import type { ModelCall } from './model-call.ts';

type RecordedCall = Pick<ModelCall, 'agent' | 'turnNumber' | 'eventKey' | 'attempt'>;
type TranscriptStore = Pick<Store, 'transcripts'>;

// More than the calls of any ordinary reply.
const MAX_LAST_EVENTS = 200;

/** Keeps the results of a server's reads only if it's among the `servers`, and they allow it. */
export async function recordModelRequest(
  { agent, turnNumber, eventKey, attempt }: RecordedCall,
  request: ModelRequest,
  { transcripts }: TranscriptStore,
  servers: readonly ReadServer[],
): Promise<void> {
  const event = toEvent(agent, turnNumber, eventKey);
  if (attempt > 1 && (await transcripts.hasEvent(event))) return;
  const keepsResultOf = (tool: string): boolean => keepsResultInStage(tool, agent.spec.stage, servers);
  await transcripts.append(event, (before) => describeRequest(request, keepsResultOf, before));
}

export async function recordModelReply(
  { agent, turnNumber, eventKey, attempt }: RecordedCall,
  outcome: ModelOutcome,
  ms: number,
  { transcripts }: TranscriptStore,
): Promise<void> {
  const figures = { model: outcome.model, ms: Math.round(ms), ...(outcome.tokens && { tokens: outcome.tokens }) };
  if ('reply' in outcome) {
    const event = toEvent(agent, turnNumber, `${eventKey}/${attempt}`);
    const current = { eventKey, attempt, time: event.time };
    return transcripts.append(event, (before) => describeReply(outcome.reply, figures, current, before));
  }

  // An outage or a rate limit fails the same call over and over, so each type of failure is only recorded once.
  const { failure } = outcome;
  const { type, nonRetryable } = failure instanceof ApplicationFailure ? failure : { type: '', nonRetryable: false };
  const event = toEvent(agent, turnNumber, `${eventKey}/${nonRetryable ? 'final' : `temporary/${type ?? ''}`}`);
  if (attempt > 1 && (await transcripts.hasEvent(event))) return;
  const text = redactSecrets(failure.message);
  const content = { type: 'failure', ...figures, text, isTemporary: !nonRetryable } as const;
  await transcripts.append(event, (progress) => ({ contents: [content], progress }));
}

/** Call this after the agent's latest turn has been closed. */
export async function closeTranscript(agent: AgentRecord, store: Pick<Store, 'transcripts' | 'ledger'>): Promise<void> {
  if (agent.workflowTurn === undefined) return;
  const { number } = agent.workflowTurn;
  const event = toEvent(agent, number, `${agent.spec.stage.name}/${number}/end`);
  const { open = [] } = (await store.transcripts.findProgress(event)) ?? {};
  if (open.length === 0) return;

  const { run, stage } = event;
  const latest = { run, beforePosition: Number.MAX_SAFE_INTEGER, limit: MAX_LAST_EVENTS };
  const found = await Promise.all([
    store.ledger.listEntries({ ...latest, type: 'proposal.refused', fields: { stage } }),
    store.ledger.listEntries({ ...latest, type: 'agent.event', fields: { stage, event: 'read' } }),
  ]);
  await store.transcripts.append(event, (before) => describeEnding(found.flat(), before));
}

function toEvent({ spec, requestId }: AgentRecord, turn: number, eventKey: string): TranscriptEvent {
  return { run: spec.runId, stage: spec.stage.name, turn, requestId, eventKey, time: new Date().toISOString() };
}
