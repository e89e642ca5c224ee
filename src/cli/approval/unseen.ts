import type { InboxItem, Mandate } from '../../client.ts';
import { readConfig } from '../../config/config.ts';
import type { JsonObject } from '../../contract/json.ts';
import { isOpen } from '../../policy/approval/request-state.ts';
import { withReader } from '../access/reader.ts';
import { usageError } from '../errors.ts';
import { displayWithFacts, explainMissingFacts } from './request-facts.ts';

interface Approval {
  readonly requestId: string;
  /** The request, if the command has already read it. */
  readonly item: InboxItem | undefined;
  readonly edits: JsonObject | undefined;
}

/** Refuses an approval if `mandate inbox ID` can't show the request's facts in this terminal. */
export async function refuseUnseen(mandate: Mandate, { requestId, item: known, edits }: Approval): Promise<void> {
  // A decision can be recorded while no worker answers, and an unknown ID gets its error from the decision.
  const item =
    known ?? (await withReader((reader) => reader.request(requestId), { prefersStore: true }).catch(() => undefined));
  if (item === undefined || !isOpen(item)) return;

  if (explainMissingFacts({ item }, edits) === undefined) return;
  const problem = explainMissingFacts(await displayWithFacts(mandate, item, readConfig(process.env)), edits);
  if (problem === undefined) return;
  throw usageError(`Nothing was approved. ${problem}`, { field: 'unseen', hint: 'To approve anyway, add --unseen.' });
}
