import { z } from 'zod';
import { ApprovalStatus } from '../approval/terms.ts';
import { Grounds } from '../call/grounds.ts';
import { DraftStatus } from '../dispatch/dispatch.ts';

/** A session of a coding agent, such as Claude Code. Times are ISO 8601 in UTC. */
export const AgentSession = z.object({
  /** The client, a slash, and the client's own id. */
  sessionId: z.string(),
  client: z.string(),
  folder: z.string(),
  startedAt: z.string(),
  lastCallAt: z.string(),
  /** Set once the client has reported the end, or the session's run has ended. */
  endedAt: z.string().exactOptional(),
  /** The number of calls that ran without an approval. Updated every few seconds. */
  allowed: z.number(),
  denied: z.number(),
  /** The number of requests for an approval. */
  asked: z.number(),
  /** The number of calls that ran with an approval. */
  approved: z.number(),
});
export type AgentSession = Readonly<z.infer<typeof AgentSession>>;

/** A call that a rule denied, that people were asked about, or that was claimed. Allowed calls of hooks are only counted. */
export const AgentSessionCall = z.object({
  result: z.enum(['denied', 'asked', 'approved', 'allowed']),
  time: z.string(),
  /** One line with the command, or with the tool and its file. */
  call: z.string(),
  rule: z.string(),
  because: z.string(),
  grounds: Grounds.exactOptional(),
  requestId: z.string().exactOptional(),
  status: ApprovalStatus.exactOptional(),
  /** The people whose approval of the call stands. */
  approvedBy: z.array(z.string()).readonly().exactOptional(),
  /** The status of the call's action. */
  draftStatus: DraftStatus.exactOptional(),
  /** Set if the client has asked the person at its terminal. Such a question has no request and no signed decision. */
  askedIn: z.literal('terminal').exactOptional(),
  /** Whether the call ran after that question. Missing while the client has not said so. */
  hasRun: z.boolean().exactOptional(),
  /** Set if a hook has let the call pass. Mandate does not learn whether the client then ran it. */
  isFromHook: z.literal(true).exactOptional(),
  /** The start of the call's result or error. */
  output: z.string().exactOptional(),
});
export type AgentSessionCall = Readonly<z.infer<typeof AgentSessionCall>>;

/** A session with its latest calls, newest first. */
export const AgentSessionView = AgentSession.extend({ calls: z.array(AgentSessionCall).readonly() });
export type AgentSessionView = Readonly<z.infer<typeof AgentSessionView>>;
