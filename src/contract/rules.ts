import { z } from 'zod';
import { ownValue } from '../values/own-value.ts';
import { KindFields } from './field-shape.ts';
import { JsonObject } from './json.ts';
import type { ServerTool } from './mcp.ts';
import { RowDecision } from './request-table.ts';

/** The owner of a source that is for all agents. No agent can have this name. */
export const ALL_AGENTS = '*';

/** Owns the rules and budgets of all actions. Whoever starts a run chooses its agent's ID, so that selects neither. */
export const ACTIONS_OWNER = '(actions)';

/** The largest rules file, in bytes. */
export const MAX_RULES_BYTES = 200_000;

/** Where rules come from, and their current version. */
export const RuleSource = z.object({
  /** An agent, `*` for all agents, `(actions)` for the actions of runs, or the rules file of a project. */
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

/** What the built-in rules need to know about a run's MCP server, as in {@link ServerTool}. */
const ServerPlace = z.object({
  folder: z.string(),
  dataFolder: z.string().exactOptional(),
  variables: z.record(z.string(), z.string()).exactOptional(),
  ownFiles: z.array(z.string()).readonly().exactOptional(),
  loadedFiles: z.array(z.string()).readonly().exactOptional(),
  roots: z.array(z.string()).readonly().exactOptional(),
});
export type ServerPlace = z.infer<typeof ServerPlace>;

/** The kinds that aren't built in, by whether the rules judge them. */
export const ConfiguredKinds = z.object({
  ruled: z.array(z.string()).readonly(),
  unlisted: z.array(z.string()).readonly(),
  /** Your own kinds, if `rules.kinds` isn't set. The rules in force decide which of them are `ruled`. */
  implied: z.array(z.string()).readonly().exactOptional(),
  /** The fields of the kinds in `ruled` and `implied`. */
  fields: z.record(z.string(), KindFields).exactOptional(),
  /** The names in `ruled` that are the `read` tools of MCP servers, and not kinds. */
  reads: z.array(z.string()).readonly().exactOptional(),
  /** The Temporal activity of each activity kind. */
  activities: z.record(z.string(), z.string()).exactOptional(),
  /** The MCP servers by their names, so that a trial elsewhere protects the same files as the workers. */
  servers: z.record(z.string(), ServerPlace).exactOptional(),
});
export type ConfiguredKinds = z.infer<typeof ConfiguredKinds>;

export const NO_KINDS: ConfiguredKinds = { ruled: [], unlisted: [] };

/** Returns the kinds that the rules govern, without the reads. */
export function listRuledActions({ ruled, reads = [] }: ConfiguredKinds): string[] {
  return ruled.filter((name) => !reads.includes(name));
}

/** Returns the kinds and reads that a rules file can govern without a change to the configuration. */
export function listGovernable({ ruled, implied = [] }: ConfiguredKinds): string[] {
  return [...new Set([...ruled, ...implied])];
}

/** An MCP tool that runs may use. */
export interface RunTool extends ServerTool {
  /** The tools under its server's `read`. */
  readonly reads: readonly string[];
}

/** Returns undefined unless the name is that of an MCP tool which runs may use. */
export function findConfiguredTool(fullName: string, kinds: ConfiguredKinds): RunTool | undefined {
  const [server = '', name] = fullName.split('/');
  if (name === undefined || !kinds.ruled.includes(fullName)) return undefined;
  const place = ownValue(kinds.servers ?? {}, server) ?? { folder: '/' };
  const reads = listServerReads(server, kinds);
  return { ...place, server, name, isReading: reads.includes(name), reads };
}

/** Returns the tools under a server's `read`, without its name. */
export function listServerReads(server: string, { reads = [] }: ConfiguredKinds): string[] {
  return reads.flatMap((name) => (name.startsWith(`${server}/`) ? name.slice(server.length + 1) : []));
}

/** What the rules read of an input that somebody has written in a test, a command or a form. */
export interface TrialInput {
  readonly input: JsonObject;
  /** Set if a real action might be judged differently. */
  readonly caveat?: string;
  /** Set for an MCP tool of the runs, to which the built-in rules apply too. */
  readonly runTool?: RunTool;
}

export type TrialReader = (tool: string, input: JsonObject) => TrialInput;

/** The rules of all agents with a key, and those for actions. */
export const RulesView = z.object({
  agents: z.array(z.string()).readonly(),
  /** As the next call will find them. `isGone`: this machine does not have the file. */
  sources: z.array(RuleSource.extend({ isGone: z.boolean() })).readonly(),
  /** The text of each version. */
  texts: z.record(z.string(), z.string()),
  /** Set if the hooks of a laptop use one of the keys. */
  hasLaptops: z.literal(true).exactOptional(),
  /** Missing if the workers only have the built-in kinds. */
  kinds: ConfiguredKinds.exactOptional(),
});
export type RulesView = z.infer<typeof RulesView>;

/** A person or an agent that a line could name as an approver. */
export const KnownAccount = z.object({
  id: z.string(),
  groups: z.array(z.string()).readonly(),
  /** Only an `active` one can decide. */
  state: z.enum(['active', 'disabled', 'auditor', 'agent']),
});
export type KnownAccount = z.infer<typeof KnownAccount>;

/** The names against which rules are checked for typing errors. */
export const SeenNames = z.object({
  /** The tools of recent calls, with the names of their arguments. */
  tools: z.array(z.object({ tool: z.string(), arguments: z.array(z.string()).readonly() })).readonly(),
  /** The paths of the facts of recent calls by tool, such as `order.status`. */
  facts: z.record(z.string(), z.array(z.string()).readonly()).exactOptional(),
  people: z.array(z.string()).readonly(),
  groups: z.array(z.string()).readonly(),
  /** All people and agents. Commands leave them out if a rule may mean people of another database. */
  accounts: z.array(KnownAccount).readonly().exactOptional(),
});
export type SeenNames = z.infer<typeof SeenNames>;

/** What people answered about a recorded call. */
export const PastAnswer = RowDecision.pick({ reason: true, edits: true }).extend({
  result: z.enum(['approved', 'edited', 'rejected', 'expired']),
  /** The person who rejected or edited the call, or who approved it last. */
  by: z.string().exactOptional(),
  /** Set if the rejection has replaced an approval. */
  isTakenBack: z.boolean().exactOptional(),
  /** Set if people were asked because the budget of a line was spent. */
  isOverBudget: z.boolean().exactOptional(),
  /** Set if only a pipeline's own approvers were asked about an action. */
  isFromPipeline: z.boolean().exactOptional(),
});
export type PastAnswer = z.infer<typeof PastAnswer>;

/** A recorded call of a governed tool or an MCP server, with the verdict of its rules. */
export const PastToolCall = z.object({
  id: z.string(),
  time: z.string(),
  agent: z.string(),
  /** Missing for denied and watched calls. */
  requestId: z.string().optional(),
  session: z.string(),
  tool: z.string(),
  input: JsonObject,
  context: JsonObject.optional(),
  serverTool: z
    .object({
      server: z.string(),
      name: z.string(),
      isReading: z.boolean(),
      folder: z.string(),
      dataFolder: z.string().exactOptional(),
      variables: z.record(z.string(), z.string()).exactOptional(),
    })
    .optional(),
  folder: z.string(),
  /** Whether applied rules have added their restrictions to those of the project. */
  followsApplied: z.boolean().optional(),
  /** Before budgets and approval rules. */
  verdict: z.enum(['allow', 'ask', 'deny']),
  rule: z.string(),
  line: z.number().optional(),
  rulesVersion: z.string().optional(),
  isWatched: z.boolean(),
  /** Set for an action of a run. Its `tool` is the kind, and its `agent` selects neither rules nor budgets. */
  isAction: z.boolean().optional(),
  /** Set for a watched call that would not have run, because it duplicates one that had. */
  isRepeat: z.boolean().optional(),
  /** Missing if people were not asked or have not answered yet. */
  answer: PastAnswer.optional(),
});
export type PastToolCall = z.infer<typeof PastToolCall>;

export const PastCallsQuery = z.strictObject({
  since: z.iso.datetime({ offset: true, error: 'must be a time such as 2026-01-31T00:00:00Z' }),
  agent: z.string().max(200).optional(),
  /** `hooks` lists the calls of coding agents that people have answered instead, the latest first. */
  source: z.enum(['tools', 'hooks']).optional(),
  limit: z.coerce.number().int().min(1).max(200).default(50),
  after: z.string().max(2_000).optional(),
});
export type PastCallsQuery = z.infer<typeof PastCallsQuery>;

export const PastCallsPage = z.object({
  rows: z.array(PastToolCall).readonly(),
  next: z.string().exactOptional(),
  /** On the first page, the number of calls that retention has removed from the list. */
  pruned: z.number(),
  /** On the first page, the number of watched calls that are missing because the look-up of their facts has failed. */
  failedLookUps: z.number().exactOptional(),
  /** The text of each version that the rows name. */
  texts: z.record(z.string(), z.string()),
});
export type PastCallsPage = z.infer<typeof PastCallsPage>;
