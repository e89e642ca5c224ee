import { z } from 'zod';
import { ModelUsage } from '../agent/model-cost.ts';

/** What an agent has used in a stage, in all turns. */
export const StageUsage = z.object({
  /** An estimate for the tokens that have a price. Missing if none has. */
  usd: z.number().exactOptional(),
  /** Input and output, without what was read from a provider's cache. */
  tokens: z.number(),
  /** Set if `usd` leaves some of `tokens` out, because their price is unknown or has yet to come. */
  unpricedTokens: z.number().exactOptional(),
  /** A coding agent's tool calls. */
  calls: z.number(),
  /** Set if Mandate has called a model for the agent. */
  models: z.array(ModelUsage).readonly().exactOptional(),
});
export type StageUsage = Readonly<z.infer<typeof StageUsage>>;

export const RecordedCheck = z.object({ name: z.string(), passed: z.boolean(), detail: z.string() });
export type RecordedCheck = Readonly<z.infer<typeof RecordedCheck>>;

export const EvidenceCall = z.object({
  title: z.string(),
  verdict: z.enum(['allow', 'deny', 'ask']),
  rule: z.string().exactOptional(),
  because: z.string().exactOptional(),
});
export type EvidenceCall = Readonly<z.infer<typeof EvidenceCall>>;

/** A round whose work returned to the agent. */
export const EndedRound = z.object({
  round: z.number(),
  maxRounds: z.number(),
  cause: z.enum(['check', 'review']),
  check: z.string().exactOptional(),
});
export type EndedRound = Readonly<z.infer<typeof EndedRound>>;

/** What Mandate had recorded about an agent's stage when a request opened. */
export const Evidence = z.object({
  stage: z.string(),
  agent: z.string(),
  /** The checks of VERIFY in the latest round. */
  checks: z.array(RecordedCheck).readonly(),
  rounds: z.array(EndedRound).readonly(),
  usage: StageUsage.exactOptional(),
  /** The latest denied calls, oldest first. */
  denied: z.array(EvidenceCall).readonly(),
  deniedCount: z.number(),
  /** Written by the agent. */
  summary: z.string().exactOptional(),
  /** Missing unless the stage made a commit. */
  isSandboxed: z.boolean().exactOptional(),
  /** The message of its commit, and facts such as `signed` or `commit-msg passed`. */
  commit: z.object({ message: z.string(), facts: z.array(z.string()).readonly() }).exactOptional(),
  /** What its sandbox was opened for, as sentences. */
  notes: z.array(z.string()).readonly().exactOptional(),
  /** Which feedback it was given, what it merged and what still conflicts, as sentences. */
  branchNotes: z.array(z.string()).readonly().exactOptional(),
  /** Which of the user's hooks could not run, and why, as sentences. */
  hookNotes: z.array(z.string()).readonly().exactOptional(),
});
export type Evidence = Readonly<z.infer<typeof Evidence>>;

/** The evidence for a request: that of the proposing stage, or of the stages before a gate. */
export const Review = z.object({
  stages: z.array(Evidence).readonly(),
  /** The number of earlier stages whose evidence is not included. */
  leftOut: z.number(),
  /** Whether a rejection whose reason starts with `Request changes:` returns the work to the agent. */
  mayRequestChanges: z.boolean(),
  /** The task of a coding agent. */
  task: z.string().exactOptional(),
  /** A shell command that checks out the agent's commit. */
  command: z.string().exactOptional(),
});
export type Review = Readonly<z.infer<typeof Review>>;

/** What an agent is doing or has used. */
export const StageActivity = z.object({
  /** Its latest call or message, or the reason why it waits. */
  doing: z.string().exactOptional(),
  /** The end of the wait for a provider's usage limit. */
  waitsUntil: z.string().exactOptional(),
  usage: StageUsage.exactOptional(),
  lastRound: EndedRound.exactOptional(),
});
export type StageActivity = Readonly<z.infer<typeof StageActivity>>;
