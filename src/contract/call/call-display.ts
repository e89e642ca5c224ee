import { z } from 'zod';
import { AgentSessionCall } from '../agent/session.ts';
import { DisplayedCorrection, DisplayedPlan, DisplayedRun } from '../approval/request-display.ts';

export const MAX_DISPLAYED_IDS = 100;

/** Selects the calls to put into words. */
export interface CallDisplayQuery {
  /** Up to 100 requests or actions to name. */
  readonly ids?: readonly string[] | undefined;
  /** A request or action to describe in full. */
  readonly request?: string | undefined;
  /** A session whose latest calls to list. */
  readonly session?: string | undefined;
  /** A time zone such as `Europe/Berlin`. Default: UTC. */
  readonly zone?: string | undefined;
}

const Value = z.object({ path: z.string(), label: z.string(), text: z.string() });

export const DisplayedCall = z.object({
  name: z.string(),
  values: z.array(Value).readonly(),
  /** The facts that the rule's `show` lists. */
  facts: z.array(Value).readonly(),
  warnings: z.array(z.object({ text: z.string(), diff: z.string().exactOptional() })).readonly(),
  /** Missing if the call needed no approval. */
  why: z.string().exactOptional(),
});
export type DisplayedCall = Readonly<z.infer<typeof DisplayedCall>>;

export const DisplayedSessionCall = AgentSessionCall.extend({
  /** Set if the call didn't run, because it was answered with an earlier call's result. */
  isDuplicate: z.literal(true).exactOptional(),
});
export type DisplayedSessionCall = Readonly<z.infer<typeof DisplayedSessionCall>>;

const Names = z.array(z.object({ id: z.string(), name: z.string() })).readonly();

/** Calls as people read them. The wording can change in any release, and agents supply parts of it. */
export const CallDisplay = z.object({
  names: Names,
  /** The names of the requests' runs, by request ID, unless the request's title already says it. */
  runNames: Names.exactOptional(),
  request: DisplayedCall.exactOptional(),
  /** The redacted values of an action that Mandate has executed, while its outcome is unknown. */
  unknownValues: z.array(Value).readonly().exactOptional(),
  plan: DisplayedPlan.exactOptional(),
  /** How the plan stands now and what can be done next, as lines. Also for a plan in words. */
  planStanding: z.array(z.string()).readonly().exactOptional(),
  /** Set if the plan was read through Temporal, so that its steps lack any facts that they have. */
  omitsFacts: z.literal(true).exactOptional(),
  run: DisplayedRun.exactOptional(),
  correction: DisplayedCorrection.exactOptional(),
  sessionCalls: z.array(DisplayedSessionCall).readonly().exactOptional(),
});
export type CallDisplay = Readonly<z.infer<typeof CallDisplay>>;
