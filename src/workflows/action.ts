// An action is one side effect, such as a payment, and this workflow takes it from its proposal to its outcome. Mandate
// promises that the effect happens at most once. It may not happen at all, and Mandate may not know whether it did.
//
// Temporal alone can't keep that promise. It runs an activity again if an operator resets the activity or its workflow,
// and it can't tell a worker that died before a payment from one that died after it. So the truth about an action is
// its row in the database, and the workflow only waits and asks activities what to do next:
//
// 1. `open` stores the row, and asks approvers if the action needs them (approval.ts).
// 2. `carryOut` checks the approved action, stores a claim on it, and only then starts the effect
//    (request/dispatch-once.ts).
// 3. If no result comes back, the outcome is unknown. Lookups or an operator settle it, and nothing runs it again.
//
// The workflow's ID is `action/<draftId>`, and `draftId` is the row's key. For an agent's action, it's a keyed hash of
// the agent's stage and its name for the proposal. An agent that restarts and repeats a proposal gets the same ID, so
// it finds this action instead of creating another. Two different actions with the same content are another problem,
// which a kind's `key` solves (store/dispatch/claims.ts).

import type { DispatchOutcome } from '../contract/dispatch/dispatch.ts';
import { runRequest } from './approval.ts';

/** Takes a `DispatchInput`, and returns the action's final status. Only malformed input fails it (InvalidInput). */
export async function action(input: unknown): Promise<DispatchOutcome> {
  return (await runRequest('action', input)) as DispatchOutcome;
}
