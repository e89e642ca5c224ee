import { z } from 'zod';

/** What a global stop halts, in the order in which it resumes. */
export const GlobalStopStep = z.enum(['decisions', 'effects', 'runs']).meta({ id: 'StandstillStep' });
export type GlobalStopStep = z.infer<typeof GlobalStopStep>;

/** The operator who stopped everything, and what is still stopped. */
export const GlobalStop = z.object({
  by: z.string(),
  reason: z.string(),
  since: z.string(),
  still: z.array(GlobalStopStep).readonly(),
});
export type GlobalStop = Readonly<z.infer<typeof GlobalStop>>;

/** The time that neither the database nor Temporal knows about after a restore. */
const Gap = z.object({ from: z.string(), until: z.string() });
export type Gap = Readonly<z.infer<typeof Gap>>;

const RunStopProgress = z.object({
  runId: z.string(),
  pipeline: z.string(),
  /** Agents whose programs may still be running, and on which machine. */
  working: z.array(z.object({ agent: z.string(), where: z.string() })).readonly(),
  /** Effects that had already started and cannot be cancelled. */
  begun: z.array(z.object({ draftId: z.string(), kind: z.string() })).readonly(),
});
export type RunStopProgress = Readonly<z.infer<typeof RunStopProgress>>;

export const GlobalStopView = z
  .object({
    /** Undefined if nothing is stopped. */
    standstill: GlobalStop.exactOptional(),
    /** Set from a restore until an operator closes the gap. */
    gap: Gap.exactOptional(),
    /** Open runs, newest first. Empty if nothing is stopped. */
    runs: z.array(RunStopProgress).readonly(),
  })
  .meta({ id: 'StandstillView' });
export type GlobalStopView = Readonly<z.infer<typeof GlobalStopView>>;
