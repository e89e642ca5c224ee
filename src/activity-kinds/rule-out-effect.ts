import type { Client } from '@temporalio/client';
import type { Draft } from '../contract/dispatch/draft.ts';
import { getKindScope } from '../contract/dispatch/kinds.ts';
import type { AskedAction } from '../../packages/tools/shared/guessed-error.ts';
import { findDecisiveAttempt, type AttemptState } from './attempt-state.ts';

/** An operator's statement that an action didn't happen. */
export interface NoEffectReport extends Pick<Draft, 'id' | 'digest'>, AskedAction {
  readonly by: string;
  readonly workerDied: boolean;
}

export interface PossibleEffect {
  readonly message: string;
  readonly isActivityOpen?: true;
  readonly hasSucceeded?: true;
}

const TERMINATE_MS = 5_000;

/**
 * Returns why nobody can say that an action didn't happen, going by its activities in Temporal. With `workerDied`, it
 * first ends an open one. It also works if the kind has since been removed.
 */
export async function ruleOutEffect(client: Client, report: NoEffectReport): Promise<PossibleEffect | undefined> {
  let attempt = await findDecisiveAttempt(client, report);
  if (attempt?.is === 'open' && report.workerDied) {
    const handle = client.activity.getHandle(attempt.id);
    const reason = `${report.by} confirmed that its worker has died`;
    // This fails if the result has just arrived, so only the second read counts.
    await client.withDeadline(Date.now() + TERMINATE_MS, () => handle.terminate(reason)).catch(() => undefined);
    attempt = await findDecisiveAttempt(client, report);
  }

  if (attempt === undefined) return undefined;
  if (hasSucceeded(attempt, report.kind))
    return { message: `The action happened: its Temporal activity ${attempt.id} has completed.`, hasSucceeded: true };
  if (attempt.is !== 'open') return undefined;
  const next = report.workerDied
    ? "Mandate couldn't end it, so try again."
    : 'Wait for its result, or confirm that its worker has died.';
  return {
    message: `The action may still happen, because its Temporal activity ${attempt.id} hasn't ended. ${next}`,
    isActivityOpen: true,
  };
}

function hasSucceeded(attempt: AttemptState, kind: string): boolean {
  if (attempt.is !== 'completed' && attempt.is !== 'unreadable') return false;
  if (attempt.is === 'completed' && attempt.returnedError === undefined) return true;
  return getKindScope().activities?.get(kind)?.returnedError === 'success';
}
