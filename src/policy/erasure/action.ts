import type { Action } from '../../contract/action.ts';
import { AGENT_CALL_KIND } from '../../contract/agent/agent-call.ts';
import { AGENT_PROMOTION } from '../../contract/agent/trust.ts';
import { TOOL_CALL } from '../../contract/call/call.ts';
import { MANDATE_GRANT } from '../../contract/standing-approval.ts';

// Mandate writes the targets of these kinds itself, and they only say where a call or a question comes from.
const CALL_KINDS: readonly string[] = [TOOL_CALL, AGENT_CALL_KIND];
const QUESTION_KINDS: readonly string[] = [
  'gate',
  'plan',
  'clarified_plan',
  'answer',
  'finding',
  'confidence',
  'budget',
  'login',
  AGENT_PROMOTION,
  MANDATE_GRANT,
];
const QUESTION_FIELDS = new Set(['run', 'stage', 'agent', 'round', 'expects', 'mandate']);

/** Removes the payload, and a target that could name a customer. */
export function emptyAction({ kind, target }: Action): Action {
  if (CALL_KINDS.includes(kind)) return { kind, target, payload: {} };
  // Any client can ask for a decision on an action with such a name.
  const kept = Object.entries(target).filter(([name]) => QUESTION_KINDS.includes(kind) && QUESTION_FIELDS.has(name));
  return { kind, target: Object.fromEntries(kept), payload: {} };
}
