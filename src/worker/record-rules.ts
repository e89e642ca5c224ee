import type { Config } from '../config/config.ts';
import { digestOf } from '../contract/canonical.ts';
import type { JsonObject } from '../contract/json.ts';
import { newId } from '../lib/new-id.ts';
import type { Ledger } from '../store/ledger.ts';
import type { Store } from '../store/open.ts';

type Rules = Partial<Pick<Config, 'approvalRules' | 'standingApprovers' | 'operators' | 'auditors' | 'ruled'>>;

/** Records the rules of a starting worker if they differ from the last recorded ones, or at first from the defaults. */
export async function recordRules(ledger: Ledger, given: Rules): Promise<void> {
  const rules = toJson(given);
  const digest = digestOf(rules);
  const [last] = await ledger.listEntries({ type: 'rules.changed', beforePosition: Number.MAX_SAFE_INTEGER, limit: 1 });
  const before = last?.body['digest'] ?? digestOf(toJson({}));
  if (digest === before) return;
  // Workers that start together add one entry.
  const entryId = `rules/${last?.position ?? 0}/${digest}`;
  const time = new Date().toISOString();
  await ledger.append([
    { entryId, run: 'rules', agent: null, type: 'rules.changed', time, body: { ...rules, digest } },
  ]);
}

/** Records that a starting worker requires proofs and the last one didn't, or the reverse. Call it before saving that. */
export async function recordProofChange(
  { accessSettings, ledger }: Pick<Store, 'accessSettings' | 'ledger'>,
  trustNamespace: boolean,
): Promise<void> {
  const before = await accessSettings.get();
  if (before === undefined || before.trustNamespace === trustNamespace) return;
  const type = trustNamespace ? 'proofs.waived' : 'proofs.required';
  const time = new Date().toISOString();
  await ledger.append([{ entryId: `proofs/${newId()}`, run: 'rules', agent: null, type, time, body: {} }]);
}

/** Null stands for the default. */
function toJson({ approvalRules = {}, standingApprovers, operators, auditors, ruled }: Rules): JsonObject {
  const rules = {
    approvalRules,
    standingApprovers: standingApprovers ?? null,
    operators: operators ?? null,
    auditors: auditors ?? null,
    // Left out if empty, so that an upgrade doesn't look like a change.
    ruledKinds: ruled?.kinds.length ? ruled.kinds.toSorted() : undefined,
  };
  return JSON.parse(JSON.stringify(rules)) as JsonObject;
}
