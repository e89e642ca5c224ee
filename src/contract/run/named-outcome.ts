import { z } from 'zod';

/** How a run that was started by name has ended. */
export const NamedOutcome = z.object({
  /** The final answer of the last agent that gave one. */
  answer: z.string().exactOptional(),
  /** Why it didn't complete. */
  reason: z.string().exactOptional(),
  /** How many of its actions took effect, whatever its status says. */
  actionsRun: z.int().exactOptional(),
  /** How many more may have taken effect. */
  actionsUnknown: z.int().exactOptional(),
});
export type NamedOutcome = Readonly<z.infer<typeof NamedOutcome>>;
