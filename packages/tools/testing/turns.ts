import type { CallAnswer, ToolCall } from '../../../src/contract/call/call.ts';
import type { Action } from './actions.ts';
import { describeAction } from './answers.ts';
import { explainBusyTool } from './messages.ts';
import type { State } from './state.ts';
import type { Ruling } from './verdicts.ts';

// Calls of a tool whose verdicts may depend on facts run one at a time, each with facts from after the previous one.

/** Returns the answer that keeps a call from its claim for now, if there is one. */
export function checkTurn(state: State, call: ToolCall, action: Action, ruling: Ruling): CallAnswer | undefined {
  const isRead = call.repeatable === true && ruling.irreversible === false;
  if (!state.readsFacts || call.context === undefined || isRead) return undefined;
  const latest = state.turns.get(call.tool);
  if (latest !== undefined && !latest.knownTo.has(`${action.id}/${call.callId}`))
    return describeReady(state, call, action);
  state.turns.set(call.tool, { action, knownTo: new Set() });
  return undefined;
}

/** Sends a call to look up its facts again, once no other call of its tool is running. */
export function describeReady(state: State, call: ToolCall, action: Action): CallAnswer {
  const { id } = action;
  const latest = state.turns.get(call.tool);
  if (latest?.action.status === 'running')
    return { status: 'waiting', id, waitsFor: 'call', message: explainBusyTool(id) };
  latest?.knownTo.add(`${id}/${call.callId}`);
  return describeAction(action, call);
}
