import type { ModelOutcome, ModelRequest } from '../../../contract/agent/model-call.ts';
import type { TranscriptEntry } from '../../../contract/agent/transcript.ts';
import { describeOutcome, describeRequest, fitIntoTranscript } from '../../../policy/agent/transcript.ts';
import { changeTurn } from '../../../policy/agent/workflow-turn.ts';
import type { Store } from '../../../store/open.ts';
import { countJsonBytes } from '../../../values/json-bytes.ts';
import type { ModelCall } from './model-call.ts';

export function recordModelRequest(call: ModelCall, request: ModelRequest, store: Store): Promise<void> {
  return saveEntry(call, call.eventKey, describeRequest(request), store);
}

export function recordModelReply(call: ModelCall, outcome: ModelOutcome, ms: number, store: Store): Promise<void> {
  const { eventKey, attempt } = call;
  return saveEntry(call, `${eventKey}/${attempt}`, { attempt, ms, ...describeOutcome(outcome) }, store);
}

async function saveEntry(call: ModelCall, name: string, part: Partial<TranscriptEntry>, store: Store): Promise<void> {
  const { id, agent, turnNumber } = call;
  const { runId, stage } = agent.spec;
  const whole = { stage: stage.name, turn: turnNumber, time: new Date().toISOString(), ...part };
  const entry = fitIntoTranscript(whole, agent.workflowTurn?.transcriptBytes ?? 0);
  await store.keptReads.saveTranscriptEntry({ requestId: agent.requestId, name }, runId, entry);
  await store.agents.update(id, (changing) => {
    const { number, transcriptBytes = 0 } = changing.agent.workflowTurn ?? {};
    if (number === turnNumber)
      changing.agent = changeTurn(changing.agent, { transcriptBytes: transcriptBytes + countJsonBytes(entry) });
  });
}
