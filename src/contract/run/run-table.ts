import { z } from 'zod';
import { Cost } from '../agent/model-cost.ts';
import { GlobalStop } from '../global-stop.ts';
import { RequestRowsQuery } from '../request-table.ts';
import { EndCause, RunCondition, RunStatus } from './run.ts';

/** How many of a run's actions have come to each end. */
const ActionCounts = z.object({
  done: z.int(),
  failed: z.int(),
  /** An operator has to reconcile these. */
  unknown: z.int(),
  /** For example, they were rejected or have expired. */
  notRun: z.int(),
  open: z.int(),
});
export type ActionCounts = z.infer<typeof ActionCounts>;

/** One run in the report of a period. Times are ISO 8601 in UTC. */
export const RunRow = z.object({
  runId: z.string(),
  pipeline: z.string(),
  /** Its title, or else the start of its objective. Retention removes it. */
  title: z.string().exactOptional(),
  dryRun: z.literal(true).exactOptional(),
  /** A paused run is `running`. */
  status: RunStatus.exclude(['paused']),
  /** Set if it has the status `failed` because a person said no, or nobody decided in time. */
  endCause: EndCause.exactOptional(),
  condition: RunCondition,
  /** Set for an open run during a global stop. */
  standstill: GlobalStop.exactOptional(),
  startedAt: z.string(),
  endedAt: z.string().exactOptional(),
  /** Who started it. */
  requester: z.string(),
  /** Who approved any of its plans, actions or gates, once that request has ended. */
  approvers: z.array(z.string()).readonly(),
  actions: ActionCounts,
  /** Missing if no agent has reported its usage. */
  cost: Cost.exactOptional(),
});
export type RunRow = Readonly<z.infer<typeof RunRow>>;

/** Selects the runs that started from `since` to before `until`. */
export const RunRowsQuery = RequestRowsQuery.pick({ since: true, until: true }).extend({
  pipeline: z.string().min(1).max(1_000).optional(),
});
export type RunRowsQuery = z.infer<typeof RunRowsQuery>;
