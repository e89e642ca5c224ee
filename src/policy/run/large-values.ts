import type { JsonObject } from '../../contract/json.ts';
import { countJsonBytes } from '../../values/json-bytes.ts';
import { quoteIdForShell } from '../../values/plain-text.ts';

/** Replaces the largest items with their shorter forms, until that has saved `excess` bytes or nothing is left to save. */
export function shrinkLargest<Item>(
  items: readonly Item[],
  excess: number,
  shrink: (item: Item) => Item,
): readonly Item[] {
  if (excess <= 0) return items;
  const options = items.map((item, index) => {
    const short = shrink(item);
    return { index, short, saved: countJsonBytes(item) - countJsonBytes(short) };
  });
  const shrunk = [...items];
  let left = excess;
  for (const { index, short, saved } of options.sort((a, b) => b.saved - a.saved)) {
    if (left <= 0 || saved <= 0) break;
    shrunk[index] = short;
    left -= saved;
  }
  return shrunk;
}

/** Has the same form as the note for a receipt that is too large for the database. */
export function noteLargeValue(name: string, value: JsonObject, actionId: string): JsonObject {
  const note = `The ${name} is too large to show here. Print it with: mandate show ${quoteIdForShell(actionId)} --json`;
  return { size: countJsonBytes(value), note };
}

/** That an action ran matters more than its receipt, so receipts go first when a list is too long. */
export function fitReceipts<Effect extends { readonly draftId: string; readonly receipt?: JsonObject | undefined }>(
  effects: readonly Effect[],
  maxBytes: number,
): readonly Effect[] {
  return shrinkLargest(effects, countJsonBytes(effects) - maxBytes, (effect) => {
    const { receipt, draftId } = effect;
    return receipt === undefined ? effect : { ...effect, receipt: noteLargeValue('receipt', receipt, draftId) };
  });
}
