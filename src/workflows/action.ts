import type { DispatchOutcome } from '../contract/dispatch/dispatch.ts';
import { runRequest } from './approval.ts';

/**
 * Takes one action from its proposal to its outcome. People are asked if its rule requires it, and the effect is
 * executed at most once (request/dispatch-once.ts). Any doubt before the claim refuses the action. After the claim, the
 * outcome is unknown until a witness or a person settles it.
 *
 * Takes a `DispatchInput`. Ends with the status of the draft; only malformed input fails (InvalidInput).
 */
export async function action(input: unknown): Promise<DispatchOutcome> {
  return (await runRequest('action', input)) as DispatchOutcome;
}
