import { z } from 'zod';
import { BUILT_IN_UNDO } from '../contract/dispatch/kinds.ts';
import type { Draft } from '../contract/dispatch/draft.ts';
import type { JsonObject } from '../contract/json.ts';
import { Name } from '../contract/text.ts';
import type { Store } from '../store/open.ts';
import { createDraftFact } from './draft-fact.ts';
import type { BuiltInDefinition } from './kind.ts';

const Target = z.strictObject({ item: Name });
const Payload = z.strictObject({ note: z.string().max(10_000).optional() });

/** Closes a tracked item of the run. */
export const ledgerDone: BuiltInDefinition<z.infer<typeof Target>, z.infer<typeof Payload>> = {
  description: 'Marks a tracked item as done.',
  undo: BUILT_IN_UNDO.ledger_done,
  target: Target,
  payload: Payload,
  summarize: ({ item }) => `Close the tracked item ${item}`,
  async check({ draft, target, store }) {
    const item = await store.items.getItem({ run: draft.run, item: target.item });
    if (item === undefined) return explainUnknownItem(draft, target.item);
    if (item.closed === undefined || item.closed.draftId === draft.id) return undefined;
    return explainClosedItem(draft, target.item);
  },
  async execute({ draft, target, payload, store }) {
    const closed = await store.items.closeItem({
      run: draft.run,
      item: target.item,
      draftId: draft.id,
      time: new Date().toISOString(),
      ...(payload.note === undefined ? {} : { note: payload.note }),
    });
    switch (closed) {
      case 'closed':
        return { happened: await recordClosedItemInLedger(draft, target.item, store) };
      case 'already_closed':
        return { failed: explainClosedItem(draft, target.item) };
      case 'unknown_item':
        return { failed: explainUnknownItem(draft, target.item) };
    }
  },
  async lookUp({ draft, target, store }) {
    const item = await store.items.getItem({ run: draft.run, item: target.item });
    if (item?.closed?.draftId === draft.id)
      return { happened: await recordClosedItemInLedger(draft, target.item, store) };
    return { unknown: `Action ${draft.id} has not closed the item "${target.item}" of run ${draft.run}.` };
  },
};

function explainUnknownItem({ run }: Draft, item: string): string {
  return `Run ${run} has no item "${item}". Add it to the items of the pipeline.`;
}

function explainClosedItem({ run }: Draft, item: string): string {
  return `Item "${item}" of the pipeline of run ${run} is already done. Continue with another item.`;
}

/** Safe to repeat, so that the lookup can record what an attempt could not. */
async function recordClosedItemInLedger(draft: Draft, item: string, store: Store): Promise<JsonObject> {
  await store.ledger.append([createDraftFact(draft, 'item.closed', { item })]);
  return { item };
}
