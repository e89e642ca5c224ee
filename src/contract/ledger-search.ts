import { z } from 'zod';
import { JsonObject } from './json.ts';
import { LedgerEntryType } from './ledger.ts';

/** A ledger entry that a search has found. */
export const FoundEntry = z.object({
  position: z.int(),
  time: z.string(),
  type: LedgerEntryType,
  run: z.string(),
  /** What happened, for people. The wording may change. */
  sentence: z.string(),
  body: JsonObject,
});
export type FoundEntry = Readonly<z.infer<typeof FoundEntry>>;
