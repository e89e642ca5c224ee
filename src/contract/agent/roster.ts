import { z } from 'zod';
import { AgentTrust } from './trust.ts';

/** How an agent reaches Mandate: in tasks and pipelines, through the hooks of a coding agent, or with its own tools. */
export const AgentSort = z.enum(['pipeline', 'coding', 'own']);
export type AgentSort = z.infer<typeof AgentSort>;

/** The watched calls of an agent in the last seven days, by what Mandate would have done. */
export const Watching = z.object({
  lastAt: z.string(),
  would: z.object({ allow: z.number(), ask: z.number(), deny: z.number(), repeat: z.number(), fail: z.number() }),
});
export type Watching = Readonly<z.infer<typeof Watching>>;

/** What an agent is doing now, and its recent results. */
export const AgentActivity = z.object({
  /** Empty if the agent was only promoted or revoked. */
  sorts: z.array(AgentSort).readonly(),
  lastActiveAt: z.string().exactOptional(),
  /** Its newest request that people have not decided. */
  request: z.object({ requestId: z.string(), title: z.string(), runId: z.string().exactOptional() }).exactOptional(),
  /** Its newest running stage that does not wait for people. */
  stage: z.object({ runId: z.string(), pipeline: z.string(), name: z.string() }).exactOptional(),
  /** Its latest session outside runs, if that made a call in the last five minutes and does not wait for people. */
  session: z.object({ sessionId: z.string(), folder: z.string() }).exactOptional(),
  /** The stages that started in the last seven days and have ended. A rejected or cancelled one is in neither count. */
  stages: z.object({ completed: z.number(), failed: z.number() }),
  /** The calls of the sessions that were active in the last seven days. */
  calls: z.object({ allowed: z.number(), asked: z.number(), denied: z.number() }),
  /** Set if its latest call was only watched, so that the rules do not restrict it. */
  watched: Watching.exactOptional(),
});
export type AgentActivity = Readonly<z.infer<typeof AgentActivity>>;

/** An agent in a list. */
export const ListedAgent = AgentTrust.extend({ activity: AgentActivity }).meta({ id: 'AgentTrust' });
export type ListedAgent = Readonly<z.infer<typeof ListedAgent>>;

/** A session without a call for this long counts as idle, because most clients never report its end. */
export const IDLE_AFTER_MS = 5 * 60_000;
