import { z } from 'zod';
import { JsonObject } from '../json.ts';
import { Line } from '../text.ts';
import { ToolCall, Withdrawal } from './call.ts';

export const WaitingQuery = z.strictObject({ session: ToolCall.shape.session });
export type WaitingQuery = z.infer<typeof WaitingQuery>;

/** A call as the session that made it sees it. */
export const SessionCall = z.object({
  /** Changes when the call is retried, or needs a new approval. Earlier IDs still work for a withdrawal. */
  actionId: z.string(),
  tool: z.string(),
  /** The framework's ID of the call. */
  callId: z.string(),
  /** The session's own arguments, without edits. Missing if they are no longer stored. */
  input: JsonObject.exactOptional(),
});
export type SessionCall = z.infer<typeof SessionCall>;

export const WaitingCall = SessionCall.extend({
  /** `pending` needs approval, `approved` hasn't started, and `retrying` awaits its next attempt. */
  status: z.enum(['pending', 'approved', 'retrying', 'running']),
  since: z.string(),
  /** With `retrying`, for a call with `later`. */
  retryAt: z.string().exactOptional(),
});
export type WaitingCall = z.infer<typeof WaitingCall>;

/** The calls of a session that haven't ended, oldest first. */
export const WaitingList = z.object({ status: z.literal('listed'), calls: z.array(WaitingCall) });
export type WaitingList = z.infer<typeof WaitingList>;

/** Withdraws one call of a session, or all of them. */
export const SessionWithdrawal = z.strictObject({
  session: ToolCall.shape.session,
  actionId: Line.min(1).max(200).optional(),
  reason: Withdrawal.shape.reason,
});
export type SessionWithdrawal = z.infer<typeof SessionWithdrawal>;

const WithdrawnCalls = z.object({
  /** These will never run. */
  withdrawn: z.array(SessionCall),
  /** These have started or run. They get no further attempt. */
  tooLate: z.array(SessionCall),
  /** Another session waits for the same action through its `key`, so only this session's wait has ended. */
  continuing: z.array(SessionCall),
});
export type WithdrawnCalls = z.infer<typeof WithdrawnCalls>;

export const SessionWithdrawalAnswer = z.discriminatedUnion('status', [
  WithdrawnCalls.extend({ status: z.literal('answered'), message: z.string() }),
  z.object({ status: z.literal('refused'), message: z.string() }),
]);
export type SessionWithdrawalAnswer = z.infer<typeof SessionWithdrawalAnswer>;
