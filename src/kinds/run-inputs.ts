import type { Action } from '../contract/action.ts';
import type { Draft } from '../contract/dispatch/draft.ts';
import { getKindInputs } from '../contract/dispatch/kinds.ts';
import type { JsonObject } from '../contract/json.ts';
import { withRunInputs } from '../policy/dispatch/adjustments.ts';
import type { Store } from '../store/open.ts';
import type { ProposingRun } from './define-kind.ts';
import type { ReadResult } from './read-with.ts';

/** Returns those of a run's inputs that a kind adds to its actions, or undefined if it adds none. */
export function pickKindInputs(kind: string, runInputs: JsonObject = {}): ReadResult<JsonObject | undefined> {
  const names = getKindInputs(kind);
  if (names.length === 0) return { ok: true, value: undefined };
  const missing = names.find((name) => !Object.hasOwn(runInputs, name));
  if (missing !== undefined)
    return { ok: false, reason: `${kind} can only be proposed in a run that has the input ${missing}.` };
  return { ok: true, value: Object.fromEntries(names.map((name) => [name, runInputs[name] ?? null])) };
}

/** Returns a proposed action with the target that tiers and scopes apply to. */
export function addKindInputs(action: Action, runInputs: JsonObject): Action {
  const picked = pickKindInputs(action.kind, runInputs);
  return picked.ok ? withRunInputs(action, picked.value && { inputs: picked.value }) : action;
}

/** An action must neither lack an input that its kind now needs, nor pass one that it no longer expects. */
export function explainChangedInputs(kind: string, adjustments: Draft['adjustments']): string | undefined {
  const stored = Object.keys(adjustments?.inputs ?? {});
  const current = getKindInputs(kind);
  if (stored.length === current.length && current.every((name) => stored.includes(name))) return undefined;
  return `The "inputs" of ${kind} have changed since the action was proposed. Propose the action again.`;
}

/** This doesn't use `draft.run`, because a client that dispatches an action can name any run. */
export async function readProposingRun({ id, plannedBy }: Draft, store: Store): Promise<ProposingRun | undefined> {
  const agent = await (plannedBy === undefined ? store.agents.findProposingAgent(id) : store.agents.get(plannedBy));
  if (agent === undefined) return undefined;
  const { runId, requester, inputs } = agent.spec;
  return { requester, isRequesterTrusted: (await store.runs.get(runId))?.isRequesterProven === true, inputs };
}
