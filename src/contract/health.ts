import { z } from 'zod';

/** Open work that waits for something that is down. */
const BlockedWork = z.object({
  /** Later versions may add causes. */
  cause: z.enum([
    'no_worker',
    'task_failing',
    'activity_failing',
    'no_models_worker',
    'model_failing',
    'no_agents_worker',
    'no_session',
    'recheck_waiting',
    'action_worker',
    'action_check',
  ]),
  /** The number of agents or actions that wait. */
  count: z.int(),
  /** The agent's workflow, or for a plan or an action the stored reason, which names the server or the task queue. */
  about: z.string().exactOptional(),
});
export type BlockedWork = Readonly<z.infer<typeof BlockedWork>>;

/** What is running, and what the caller's open work is missing. */
export const HealthFacts = z.object({
  /** The number of processes with each role. A role is missing if that isn't known. */
  running: z.object({
    worker: z.int().exactOptional(),
    executor: z.int().exactOptional(),
    agents: z.int().exactOptional(),
    models: z.int().exactOptional(),
  }),
  /** Whether an agent is at work or an approved action is due, and no pause holds all actions. */
  needsExecutor: z.boolean(),
  blocked: z.array(BlockedWork).readonly(),
});
export type HealthFacts = Readonly<z.infer<typeof HealthFacts>>;
