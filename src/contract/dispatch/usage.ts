import { z } from 'zod';
import { DispatchOutcome } from './dispatch.ts';

const StoredCharge = z.object({
  name: z.string(),
  max: z.number(),
  seconds: z.number(),
  text: z.string(),
  amount: z.int().min(0),
  peers: z.array(z.string()).exactOptional(),
  project: z.string().exactOptional(),
  part: z.string().exactOptional(),
});

/** What an action uses up when it starts. Temporal keeps a copy, so it must not contain facts. */
export const ActionUsage = z.object({
  key: z.string().exactOptional(),
  gists: z.array(z.string()).readonly().exactOptional(),
  parsedDigest: z.string().exactOptional(),
  /** Of the run's inputs that the kind adds. Only a recovered action stores it, because it lacks those inputs. */
  inputsDigest: z.string().exactOptional(),
  /** Until the claim, these are the proposed action's. They count if it turns out to have run before a restore. */
  charges: z.array(StoredCharge).readonly().exactOptional(),
  claimedAt: z.iso.datetime().exactOptional(),
});
export type ActionUsage = Readonly<z.infer<typeof ActionUsage>>;

/** Says which step of an exact plan an action is. `approvers` is set if it needed no request of its own. */
const StepCopy = z.object({
  planId: z.string(),
  number: z.int(),
  approvers: z.array(z.string()).readonly().exactOptional(),
  isSetAside: z.literal(true).exactOptional(),
});

/** The result of the workflow `action`. Only a restore reads `usage` and `step`. */
export const RecoverableOutcome = DispatchOutcome.extend({
  usage: ActionUsage.exactOptional(),
  step: StepCopy.exactOptional(),
});
export type RecoverableOutcome = Readonly<z.infer<typeof RecoverableOutcome>>;

/** Temporal's copy of an action's claim. It stands in for the result if the database is lost before there is one. */
export const ActionCopy = z.object({ action: RecoverableOutcome, summary: z.string(), version: z.int() });
export type ActionCopy = Readonly<z.infer<typeof ActionCopy>>;
