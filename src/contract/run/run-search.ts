import { z } from 'zod';
import { RequestRowsQuery } from '../request-table.ts';
import { SearchText } from '../search.ts';

const Name = z.string().min(1).max(1_000);

/** Selects runs. A run must match all fields. */
export const RunSearch = z.strictObject({
  /** Words in its name, pipeline, requester, inputs, ID or failure. */
  search: SearchText.optional(),
  pipeline: Name.optional(),
  /** Who started it. */
  requester: Name.optional(),
  /** It started from `since` to before `until`. */
  since: RequestRowsQuery.shape.since.optional(),
  until: RequestRowsQuery.shape.until,
});
export type RunSearch = Readonly<z.infer<typeof RunSearch>>;
