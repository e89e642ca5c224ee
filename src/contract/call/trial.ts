import { z } from 'zod';
import { JsonObject } from '../json.ts';
import { PrincipalId } from '../text.ts';
import { GivenFacts, ToolCall } from './call.ts';
import { Grounds } from './grounds.ts';

/** A call of an agent with a key, or an action or a read of a run, that somebody wants to try. */
export const TrialQuery = z.strictObject({
  via: z.enum(['key', 'run']),
  /** Needed with `key`. For a run, the default is an agent that has done nothing yet. */
  agent: PrincipalId.optional(),
  tool: ToolCall.shape.tool,
  input: JsonObject,
  /** With `run`: the input after the kind's schemas, for a server that hasn't loaded the kind. */
  parsed: JsonObject.optional(),
  context: GivenFacts.optional(),
  /** With `key`. Default: a new conversation. */
  session: ToolCall.shape.session.optional(),
  key: ToolCall.shape.key,
});
export type TrialQuery = z.infer<typeof TrialQuery>;

/** Also a coding agent's call through its hook or a wrapped server, which only their machine can try. */
export const LocalTrialQuery = TrialQuery.extend({
  via: z.enum(['key', 'run', 'hook', 'mcp']),
  folder: z.string().optional(),
});
export type LocalTrialQuery = z.infer<typeof LocalTrialQuery>;

/** What a trial can't know, and on which the real answer may depend. */
const Unchecked = z.enum([
  'server',
  // No agent with a key was named, so nothing but the rules was tried.
  'caller',
  'agent',
  'conversation',
  'facts',
  'pipeline',
  'kind',
  // The person may not see everything that bears on the call.
  'hidden',
]);
export type Unchecked = z.infer<typeof Unchecked>;

const TrialCause = z.enum([
  // `grounds` say whether that includes a budget, an approval rule or a possible duplicate.
  'rules',
  'shadow',
  'standing_approval',
  'approved',
  'open_request',
  'gap',
  'warning',
  'paused',
  'limit',
  'restored',
  'busy',
  'stopped',
  'revoked',
  'no_key',
  'out_of_scope',
  'rejected',
  'key_taken',
  'done',
  'outcome_unknown',
  'cannot_ask',
  // Such as arguments that the kind refuses.
  'other',
]);
export type TrialCause = z.infer<typeof TrialCause>;

/** What would happen to a call now. */
export const TrialAnswer = z.object({
  /** `waits` is for a pause, a limit or another call. A `duplicate` gets the outcome of an earlier call. */
  outcome: z.enum(['runs', 'asks', 'waits', 'refused', 'duplicate']),
  cause: TrialCause,
  /** The details of the cause, such as the reason of a rule or a pause. May be empty. */
  because: z.string(),
  grounds: Grounds.optional(),
  /** With `asks`. */
  approvers: z.array(z.string()).readonly().optional(),
  /** With `limit`: when the call would be tried again. */
  until: z.string().optional(),
  /** The earlier request on which the answer rests. */
  requestId: z.string().optional(),
  unchecked: z.array(Unchecked).readonly(),
});
export type TrialAnswer = z.infer<typeof TrialAnswer>;

export type TrialOutcome = Omit<TrialAnswer, 'unchecked'>;
