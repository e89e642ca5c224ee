import type { Action } from '../../contract/action.ts';
import type { JsonObject } from '../../contract/json.ts';
import { hasKey, parseActionWithItsKind } from '../../kinds/table.ts';
import { digestKey } from '../../policy/dispatch/action-key.ts';
import { isRedacted, REDACTED, redactSecretsIn } from '../../values/secrets.ts';
import { adjustNewAction } from './admission.ts';

/** Returns the digest of the key that a proposal will have as an action. */
export function digestProposedKey(action: Action, runInputs: JsonObject): string | undefined {
  const key = readKey(action, runInputs);
  return key === undefined ? undefined : digestKey(action.kind, key);
}

/**
 * Returns the digest of a valid action's key, for readers that lack the kind's module. The ledger is exported, and the
 * digest of a credential would confirm a guess, so such a key becomes `[removed]`.
 */
export function digestKeyForLedger(action: Action, runInputs?: JsonObject): string | undefined {
  const key = readKey(action, runInputs);
  if (key === undefined) return undefined;
  const redacted = redactSecretsIn({ action, runInputs });
  const hasCredential = isRedacted(redacted) && readKey(redacted.action, redacted.runInputs) !== key;
  return hasCredential || isRedacted(key) ? REDACTED : digestKey(action.kind, key);
}

function readKey(action: Action, runInputs: JsonObject | undefined): string | undefined {
  if (!hasKey(action.kind)) return undefined;
  const ready = parseActionWithItsKind(action, adjustNewAction(action, runInputs).adjustments);
  return ready.ok ? ready.key : undefined;
}
