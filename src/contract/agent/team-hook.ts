import { z } from 'zod';
import { ApproverGroup, MAX_APPROVERS } from '../approval/terms.ts';
import { KnownId } from '../approval/principal.ts';
import { Grounds } from '../call/grounds.ts';
import { JsonObject } from '../json.ts';
import { PLATFORMS } from '../platform.ts';
import { Text } from '../text.ts';
import { CopyUpdate } from './team-copy.ts';

const Short = Text.max(200);
const Long = Text.max(10_000);
const Count = z.int().min(0);
const DenialId = z.string().regex(/^laptop-[\w-]{1,60}$/);

const HookGrounds = Grounds.extend({
  prefix: Long.exactOptional(),
  assumed: Long.exactOptional(),
  budget: Long.exactOptional(),
  approvedBy: Long.exactOptional(),
});

const HookTerms = z.object({
  approvers: z
    .array(z.union([z.strictObject({ id: KnownId }), ApproverGroup]))
    .min(1)
    .max(MAX_APPROVERS)
    .exactOptional(),
  quorum: z.int().min(1).exactOptional(),
  timeoutSeconds: z.int().min(1).exactOptional(),
});

const HookBudget = z.object({
  name: Long,
  amount: Count,
  max: Count,
  seconds: z
    .int()
    .min(1)
    .max(366 * 86_400),
  text: Long,
  by: Long.exactOptional(),
  peers: z
    .array(z.string().regex(/^[\w-]{1,43}$/))
    .max(10_000)
    .exactOptional(),
});

/** A hook's judgement of a call, by the rules on its machine. */
const HookDecision = z.object({
  verdict: z.enum(['allow', 'ask', 'deny']),
  rule: Long,
  because: Long,
  grounds: HookGrounds.exactOptional(),
  /** The agent's reason for requesting a denied call. */
  reason: Long.exactOptional(),
  isIrreversible: z.literal(true).exactOptional(),
  terms: z.union([HookTerms, z.array(HookTerms).min(1).max(MAX_APPROVERS)]).exactOptional(),
  budget: z.union([HookBudget, z.array(HookBudget).min(1).max(1_000)]).exactOptional(),
});

/** A call that a laptop has refused while the server was unreachable. */
export const LateDenial = z.object({
  id: DenialId,
  sessionId: Long,
  time: z.iso.datetime(),
  folder: Long,
  call: Long,
  rule: Long,
  because: Long,
  grounds: HookGrounds.exactOptional(),
  line: Count.exactOptional(),
  rulesVersion: Short.exactOptional(),
});

/**
 * A message of a coding agent's hook to its team's server. Without `call` and `event`, it only checks the key, or
 * updates the laptop's copy.
 */
export const HookMessage = z.object({
  client: Short,
  session: Short,
  /** The address at which the hook reaches the server, for links if `page.url` is not set. */
  url: Long.default(''),
  event: z.enum(['turn ended', 'session ended']).exactOptional(),
  /** Whether a person sits at the client's terminal. */
  isAttended: z.boolean().default(false),
  /** The version of the applied rules that the laptop has; empty for none. The answer then has `copy`. A call is refused without it. */
  rulesVersion: Short.exactOptional(),
  /** Denials that the server has missed. A repeated id is recorded once. */
  denials: z.array(JsonObject).max(1_000).exactOptional(),
  call: z
    .object({
      tool: Short.min(1),
      /** Whole only for a call that needs a person, and with `isWhole`. */
      input: JsonObject,
      /** Set if an allowed call is sent again with its arguments, after `needsInput`. */
      isWhole: z.literal(true).exactOptional(),
      folder: Long,
      repository: Long,
      /** The platform of the hook's machine. Default: `linux`. */
      platform: z.enum(PLATFORMS).exactOptional(),
      decision: HookDecision,
      /** The decision without the applied rules, if the laptop has any. */
      ofProject: HookDecision.exactOptional(),
      /** The line of the applied rules that has decided. */
      line: Count.exactOptional(),
      /** Names the record of a denial, because the laptop sends it again if the answer is lost. */
      id: DenialId.exactOptional(),
      /** Set if the hook would rather judge again than have a decision by outdated rules count. */
      mayJudgeAgain: z.literal(true).exactOptional(),
      /** The approvers of the hook's rules file. */
      approvers: z.array(KnownId).min(1).max(MAX_APPROVERS).exactOptional(),
      /** Set if an approval by people may spare the client's own question. */
      takesApproval: z.boolean().exactOptional(),
      waitSeconds: z.number().min(0).max(50).default(0),
      /** How long the hook will go on asking. */
      totalWaitSeconds: z.number().min(0).exactOptional(),
    })
    .exactOptional(),
});
export type HookMessage = z.infer<typeof HookMessage>;
export type HookMessageInput = z.input<typeof HookMessage>;

export const HookAnswer = z.object({
  /** The agent of the key. */
  agent: z.string(),
  /** The text that the hook prints for its client. */
  output: z.string(),
  /** Whether the hook may send the message again to wait longer. */
  isWaiting: z.boolean(),
  /** Set if the server restricts the tool of an allowed call, which the hook then sends again with its arguments. */
  needsInput: z.literal(true).exactOptional(),
  notice: z.object({ heading: z.string(), call: z.string(), link: z.string() }).exactOptional(),
  copy: CopyUpdate.exactOptional(),
  /** Set if the server has ignored the call, which the hook must judge again by the rules in `copy`. */
  isOutdated: z.literal(true).exactOptional(),
  /** Set if the `denials` of the message are in the ledger. */
  hasRecorded: z.literal(true).exactOptional(),
});
export type HookAnswer = z.infer<typeof HookAnswer>;
