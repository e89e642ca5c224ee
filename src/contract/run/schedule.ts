import { z } from 'zod';
import type { ProvenRequest } from '../approval/proof.ts';
import { digestOf } from '../canonical.ts';
import { scheduleId } from '../ids.ts';

/** What to do if the previous run has not ended when the next one is due. */
export const WhenBusy = z.enum([
  /** Skips the new run. */
  'skip',
  /** Cancels the previous run with its open requests, then starts the new one. */
  'replace',
  /** Starts the new run in parallel. */
  'beside',
]);
export type WhenBusy = z.infer<typeof WhenBusy>;

export const ScheduleTerms = z.strictObject({
  /** Prefix of the ids of its runs. */
  name: z
    .string()
    .regex(
      /^[A-Za-z0-9][A-Za-z0-9._-]{0,59}$/,
      'a schedule name must be 1 to 60 letters, digits, dots, hyphens or underscores',
    ),
  /** As in crontab(5), `minute hour day-of-month month day-of-week`: `0 2 * * *` is every night at 2:00. */
  cron: z.string().max(200),
  /** An IANA time zone such as `Europe/Berlin`. Default: UTC. */
  timeZone: z.string().max(100).optional(),
  /** Default: `skip`. */
  whenBusy: WhenBusy.optional(),
});
export type ScheduleTerms = Readonly<z.infer<typeof ScheduleTerms>>;

export const Schedule = z.object({
  name: z.string(),
  cron: z.string(),
  timeZone: z.string(),
  /** The reason, while the schedule is paused. */
  paused: z.string().exactOptional(),
  nextAt: z.string().exactOptional(),
  lastRun: z.string().exactOptional(),
});
export type Schedule = Readonly<z.infer<typeof Schedule>>;

export const ScheduleView = Schedule.extend({
  pipeline: z.string(),
  whenBusy: WhenBusy,
  /** Start times of the next runs. */
  nextRuns: z.array(z.string()).readonly(),
  /** Runs that have not ended. */
  running: z.array(z.string()).readonly(),
  /** Number of runs that were skipped because the previous one had not ended. */
  skipped: z.number(),
});
export type ScheduleView = Readonly<z.infer<typeof ScheduleView>>;

/** Returns what an operator signs to change a schedule. No input of a workflow has this digest. */
export function provenScheduleChange(name: string): ProvenRequest {
  return { order: 'request', workflowId: scheduleId(name), digest: digestOf('change the schedule') };
}
