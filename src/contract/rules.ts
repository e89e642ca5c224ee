import { z } from 'zod';

/** The owner of a source that is for all agents. No agent can have this name. */
export const ALL_AGENTS = '*';

/** The largest rules file, in bytes. */
export const MAX_RULES_BYTES = 200_000;

/** Where rules come from, and their current version. */
export const RuleSource = z.object({
  /** An agent, `*` for all agents, or the rules file of a project. */
  owner: z.string(),
  /**
   * `applied`: by an operator. `setting`: MANDATE_RULES of a server. `file`: remembered with the agent's key; for `*`,
   * the file for agents that have none. `project`: of hooks, tasks and MCP servers.
   */
  kind: z.enum(['applied', 'setting', 'file', 'project']),
  file: z.string().nullable(),
  /** Set while the folder in which the key was created has no rules file. */
  folder: z.string().nullable(),
  /** The digest of the last text without mistakes. */
  version: z.string().nullable(),
  /** The mistakes of the file. While it has any, all calls are denied. */
  faults: z.string().nullable(),
  /** Null if a server has seen the file change. */
  by: z.string().nullable(),
  since: z.string(),
  /** Counts the changes of this source. */
  revision: z.number(),
});
export type RuleSource = z.infer<typeof RuleSource>;

/** The rules of all agents with a key. */
export const RulesView = z.object({
  agents: z.array(z.string()).readonly(),
  /** As the next call will find them. `isGone`: this machine does not have the file. */
  sources: z.array(RuleSource.extend({ isGone: z.boolean() })).readonly(),
  /** The text of each version. */
  texts: z.record(z.string(), z.string()),
});
export type RulesView = z.infer<typeof RulesView>;

/** The names against which rules are checked for typing errors. */
export const SeenNames = z.object({
  /** The tools of recent calls, with the names of their arguments. */
  tools: z.array(z.object({ tool: z.string(), arguments: z.array(z.string()).readonly() })).readonly(),
  people: z.array(z.string()).readonly(),
  groups: z.array(z.string()).readonly(),
});
export type SeenNames = z.infer<typeof SeenNames>;
