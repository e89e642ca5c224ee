import { z } from 'zod';

/** The decisions of one person about one kind, or of all people about it. Times count from the request. */
const DecisionCounts = z.object({
  approved: z.number(),
  rejected: z.number(),
  medianSeconds: z.number().exactOptional(),
  longestSeconds: z.number().exactOptional(),
});
export type DecisionCounts = z.infer<typeof DecisionCounts>;

const PersonRow = DecisionCounts.extend({ person: z.string(), kind: z.string() });
export type PersonRow = z.infer<typeof PersonRow>;

const KindRow = DecisionCounts.extend({
  kind: z.string(),
  /** Requests whose deadline passed, including those that it approved. */
  expired: z.number(),
  approvedByTimeout: z.number(),
});
export type KindRow = z.infer<typeof KindRow>;

const OpenItem = z.object({
  type: z.enum(['request', 'action', 'unknown outcome', 'run', 'pause', 'standing approval']),
  id: z.string(),
  kind: z.string(),
  title: z.string(),
  since: z.string(),
  /** The reason for the wait, or the remaining uses. */
  detail: z.string(),
});
export type OpenItem = z.infer<typeof OpenItem>;

export const PeriodReport = z.object({
  since: z.string(),
  until: z.string(),
  people: z.array(PersonRow).readonly(),
  kinds: z.array(KindRow).readonly(),
  /** Everything that is open now, whenever it began; the oldest first. */
  open: z.array(OpenItem).readonly(),
});
export type PeriodReport = z.infer<typeof PeriodReport>;
