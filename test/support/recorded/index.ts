import { APPROVALS } from './approvals.ts';
import { BUILT_IN_AGENT } from './built-in-agent.ts';
import { CALLS } from './calls.ts';
import { DISPATCHES } from './dispatches.ts';
import { LONG_PLANS } from './long-plans.ts';
import { MANDATES } from './mandates.ts';
import type { Path } from './path.ts';
import { REPLIES } from './replies.ts';
import { RUNS } from './runs.ts';
import { TASKS } from './tasks.ts';
import { WORKFLOW_AGENTS } from './workflow-agents.ts';

/** All recorded paths through the workflows, by name. */
export const PATHS: Readonly<Record<string, Path>> = {
  ...APPROVALS,
  ...BUILT_IN_AGENT,
  ...CALLS,
  ...DISPATCHES,
  ...LONG_PLANS,
  ...MANDATES,
  ...REPLIES,
  ...RUNS,
  ...TASKS,
  ...WORKFLOW_AGENTS,
};
