import { z } from 'zod';
import { Action } from '../action.ts';
import { DraftStatus } from '../dispatch/dispatch.ts';
import { NonDelegable } from '../dispatch/non-delegable.ts';
import { JsonObject, JsonValue } from '../json.ts';
import { Tier } from '../run/pipeline.ts';
import { Name, Title } from '../text.ts';
import { ClarifiedPlan, Plan } from './plan.ts';

/** Changes only when an existing agent would break. */
const AGENT_PROTOCOL = 1;

export const ApproverComment = z.strictObject({
  by: z.string().describe("the approver's ID"),
  verdict: z.enum(['approve', 'reject']),
  text: z.string(),
});
export type ApproverComment = z.infer<typeof ApproverComment>;

/** A comment on a request that the agent waited for between two turns. */
export const TurnComment = ApproverComment.extend({
  about: z.string().describe('the kind of the request, such as plan or finding'),
  title: z.string().optional().describe("the finding's title"),
  planNumber: z.int().optional().describe("the plan's number, in a stage with replan"),
});
export type TurnComment = z.infer<typeof TurnComment>;

/**
 * The first line on an agent's standard input: the task of this turn and the actions it may propose. Fields with text
 * from other agents come last, so that a shell script can find the others by their first occurrence.
 */
export const AgentPacket = z.strictObject({
  protocol: z.literal(AGENT_PROTOCOL),
  runId: z.string().min(1).max(200),
  stage: z.string().min(1),
  agentId: z.string().min(1).max(200),
  phase: z.enum(['PLAN', 'EXECUTE']),
  objective: z.string().min(1),
  workspace: z.string().min(1).describe("absolute path of the agent's folder"),
  tier: Tier.optional(),
  actions: z
    .array(z.strictObject({ kind: z.string(), needsApproval: z.boolean() }))
    .describe('the action kinds that the agent may propose; other kinds are refused'),
  turn: z.strictObject({
    attempt: z.int().min(1),
    deferred: z.string().optional().describe('why the previous turn was interrupted and has to be repeated'),
    round: z
      .int()
      .min(2)
      .optional()
      .describe('how many times the agent has entered EXECUTE; omitted in the first round'),
  }),
  inputs: z.record(z.string(), JsonValue),
  artifacts: z.array(
    z.strictObject({
      name: z.string(),
      path: z.string().describe('absolute path of the artifact, which is a read-only file'),
      digest: z.string().describe('digest of the artifact, as sha256: and 64 lower-case hex digits'),
      size: z.int().min(0).describe('size in bytes'),
    }),
  ),
  plan: JsonObject.optional().describe("the agent's plan as it was approved; only in EXECUTE, if the stage has a plan"),
  question: z
    .strictObject({
      agentId: z.string(),
      reason: z.string(),
      errors: z.array(z.string()),
      outputs: z.array(z.string()),
      objective: z.string(),
      adjustments: z.string(),
    })
    .optional()
    .describe(
      'another agent that repeated the same error; answer with a plan whose objective and adjustments tell that agent how to continue',
    ),
  feedback: z
    .strictObject({
      cause: z.enum(['check', 'review']),
      check: z.string().optional().describe('the name of the check that failed'),
      message: z.string().describe("the end of the check's output, or the reviewer's text"),
      plan: JsonObject.optional().describe('the plan that was sent back; answer with a new one'),
    })
    .optional()
    .describe('why a plan was sent back to the agent, or the work in a stage with maxRounds'),
  comments: z
    .array(TurnComment)
    .optional()
    .describe("what approvers wrote about the stage's plans and findings, oldest first"),
  clarifiedPlans: z
    .array(ClarifiedPlan)
    .optional()
    .describe('new instructions for agents that repeated the same error, or that an operator redirected'),
});
export type AgentPacket = z.infer<typeof AgentPacket>;

const Note = z.string().max(1_000);
const Text = z.string().max(10_000);

/** A path below the workspace. Symbolic links are checked when the file is opened. */
const RelativePath = z
  .string()
  .min(1)
  .max(1_000)
  .regex(/^[^/\0][^\0]*$/, 'the path must be relative to the workspace, without null characters')
  .refine((path) => !path.split('/').includes('..'), 'the path must not contain ".."');

/** Changes nothing: the process itself shows whether the program is alive. */
const HeartbeatEvent = z.strictObject({ type: z.literal('heartbeat'), note: Note.optional() });

/** A result: either a workspace file (`path`) or JSON data (`content`). */
export const OutputEvent = z
  .strictObject({
    type: z.literal('output'),
    name: Name,
    path: RelativePath.optional(),
    content: JsonValue.optional(),
    mediaType: z
      .string()
      .max(200)
      .regex(/^[!#$&^_.+\-A-Za-z0-9]+\/[!#$&^_.+\-A-Za-z0-9]+$/, 'the media type must have a form such as text/plain')
      .optional(),
  })
  .refine(
    (output) => (output.path === undefined) !== (output.content === undefined),
    'an output must have either a path or content, not both',
  );
export type OutputEvent = z.infer<typeof OutputEvent>;

const PlanEvent = z.strictObject({ type: z.literal('plan'), plan: Plan });

/** Proposes an action. The agent chooses `id`, unique within the turn; the decision repeats it. */
export const ProposalEvent = z.strictObject({
  type: z.literal('proposal'),
  id: z.string().min(1).max(200),
  action: Action,
  title: Title.optional(),
  reason: Text.optional(),
  declared: z
    .array(NonDelegable)
    .max(10)
    .optional()
    .describe('restricted effects that the agent declares; Mandate may detect more'),
});
export type ProposalEvent = z.infer<typeof ProposalEvent>;

/** Reports an error. The turn continues until the agent's error budget is used up. */
const ErrorEvent = z.strictObject({
  type: z.literal('error'),
  errorType: z.string().min(1).max(100),
  message: Text,
});

const ConfidenceEvent = z.strictObject({
  type: z.literal('confidence'),
  value: z.number().min(0).max(1),
  about: Note.optional(),
});

/** Reports something that people must judge. It ends the turn; if they let the agent continue, another turn follows. */
export const FindingEvent = z.strictObject({
  type: z.literal('finding'),
  title: Title,
  details: z.union([Text, JsonObject]).optional(),
  category: Name.optional().describe('category of the finding; the stage configures the approvers for each category'),
  recommendation: Text.optional().describe('what the agent recommends'),
});
export type FindingEvent = z.infer<typeof FindingEvent>;

/** Ends the turn; later lines are ignored. */
export const DoneEvent = z.strictObject({ type: z.literal('done'), summary: Text.optional() });
export type DoneEvent = z.infer<typeof DoneEvent>;

const EVENTS = [
  HeartbeatEvent,
  OutputEvent,
  PlanEvent,
  ProposalEvent,
  ErrorEvent,
  ConfidenceEvent,
  FindingEvent,
  DoneEvent,
] as const;

/** One line on an agent's standard output. */
export const AgentEvent = z.discriminatedUnion('type', EVENTS, {
  error: (issue) =>
    issue.code === 'invalid_union'
      ? `the type of an event must be one of ${EVENTS.map((event) => event.shape.type.value).join(', ')}`
      : undefined,
});
export type AgentEvent = z.infer<typeof AgentEvent>;

/** How a proposal ended: `refused` before a draft existed, otherwise the final status of the draft. */
export const ProposalOutcome = z.enum([
  'refused',
  ...DraftStatus.exclude(['pending', 'approved', 'executing']).options,
]);
export type ProposalOutcome = z.infer<typeof ProposalOutcome>;

/** An action that the agent proposed before it was restarted. */
export const EarlierAction = z.strictObject({
  actionId: z.string(),
  action: Action.describe("includes an approver's edits"),
  status: DraftStatus,
  receipt: JsonObject.optional(),
  reason: z.string().optional(),
  comments: z.array(ApproverComment).optional(),
});
export type EarlierAction = z.infer<typeof EarlierAction>;

/** The answer to a proposal. */
export const DecisionLine = z.strictObject({
  type: z.literal('decision'),
  proposal: z.string(),
  outcome: ProposalOutcome,
  reason: z.string().optional(),
  receipt: JsonObject.optional(),
  edited: Action.optional().describe('the action as edited by an approver; the outcome refers to this version'),
  earlier: EarlierAction.optional().describe('the action that already has the ID of this refused proposal'),
  note: z.string().optional().describe('a concern about the action, which was executed anyway'),
  correction: JsonObject.optional().describe(
    'sent in place of a result when nothing was executed: the reason and what to do',
  ),
  clarifiedPlans: z.array(ClarifiedPlan).optional().describe('new instructions that an operator gave during this turn'),
  requestedChanges: z.string().optional().describe('what approvers want changed; propose a corrected action'),
  comments: z.array(ApproverComment).optional().describe("what approvers wrote, which didn't change the action"),
  duplicateOf: z
    .array(z.string())
    .optional()
    .describe("the IDs of the run's identical actions that ran or may still run"),
  message: z.string().optional().describe('what happened and what to do next, as text for a model'),
});
export type DecisionLine = z.infer<typeof DecisionLine>;

/** The answer to an invalid line. Lines are counted from 1. */
const RefusedLine = z.strictObject({
  type: z.literal('refused'),
  line: z.int().min(1),
  reason: z.string(),
});

/** One line on an agent's standard input after the packet. */
export const AgentAnswer = z.discriminatedUnion('type', [DecisionLine, RefusedLine]);
export type AgentAnswer = z.infer<typeof AgentAnswer>;
