import { z } from 'zod';
import { KnownId } from './approval/principal.ts';
import { MAX_RULES_BYTES } from './rules.ts';
import { RunOrderAnswer, type IncomingOrder } from './run/order.ts';
import { Line, PrincipalId, Reason, Text, Title } from './text.ts';

/** One order: a change that a person signs, and that Mandate applies to the database. */
export interface OrderRow {
  /** The route, below `/api`. Parameters in braces are fields. */
  readonly path: `/${string}`;
  /** Summary for the documentation. */
  readonly what: string;
  readonly fields: z.ZodRawShape;
  /** Signed with the fields, so that the proof fits no other order. Signed content needs a member `order`. */
  readonly signed: Readonly<Record<string, string | true>>;
  /** Has at least `outcome` and `message`. Its `id` names it in the API's description. */
  readonly answer: z.ZodObject;
  /** The other members of the answer if the order was not applied. */
  readonly unapplied?: object;
  /** The order waits 24 hours for a worker. Without this, it throws `NoWorker`, and cannot undo a later order. */
  readonly waits?: true;
  /** Over the API, an operator needs no proof of the order itself. */
  readonly operators?: true;
}

const Id = Line.min(1).max(200);

const Answer = z.object({
  /** `unchanged`: it was already in that state. */
  outcome: RunOrderAnswer.shape.outcome.exclude(['AlreadyEnded']),
  message: z.string(),
});

const AgentOrderAnswer = Answer.extend({ goesOn: RunOrderAnswer.shape.goesOn });

const PauseAnswer = AgentOrderAnswer.extend({
  /** False if it was already in that state. */
  changed: z.boolean(),
  /** The current pause, or the one that was ended. */
  pause: z.object({ by: z.string(), reason: z.string(), since: z.string() }).exactOptional(),
});

const ACTIONS = { tool: Id.exactOptional(), agent: Id.exactOptional() };
const NONE: readonly string[] = [];

/**
 * All orders. The name of each is that of its activity, its API operation and its client method. Orders to a run are
 * not here, because the run's workflow applies them.
 */
export const ORDERS = {
  /** Allows an action that was rejected to be proposed again in its run. Only a person who rejected it may do so. */
  askAgain: {
    path: '/requests/{requestId}/ask-again',
    what: 'allow an action that you rejected to be proposed again in its run',
    fields: { requestId: Id, reason: Title.exactOptional() },
    signed: { order: 'ask again' },
    answer: Answer.extend({ outcome: z.enum(['accepted', 'unchanged', 'NotAnApprover', 'Invalid']) }).meta({
      id: 'AskAgainAnswer',
    }),
    waits: true,
  },

  /**
   * Takes back the approval of a tool call that its agent has not claimed. The agent reads a rejection. Only a person
   * who approved it may do so.
   */
  takeBack: {
    path: '/requests/{requestId}/take-back',
    what: 'take back your approval of a tool call that its agent has not claimed yet',
    fields: { requestId: Id, reason: Title.exactOptional() },
    signed: { order: 'take back' },
    answer: Answer.extend({ outcome: z.enum(['accepted', 'unchanged', 'TooLate', 'NotAnApprover', 'Invalid']) }).meta({
      id: 'TakeBackAnswer',
    }),
    waits: true,
  },

  /**
   * Records that a completed action didn't happen after all. `receipt` is the action's `receiptDigest`. The running plans
   * of its run stop, and the next action with its key or its values needs approval.
   */
  correct: {
    path: '/requests/{requestId}/correct',
    what: "record that a completed action didn't happen after all",
    fields: { requestId: Id, receipt: Id, reason: Title },
    signed: { order: 'correct' },
    answer: Answer.meta({ id: 'CorrectionAnswer' }),
    waits: true,
  },

  /**
   * Revokes or reinstates an agent in all runs. When this returns, a revoked agent can start nothing more. Its running
   * work ends shortly after, and effects that have started run to their real outcome.
   */
  orderAgent: {
    path: '/agents/{agent}/orders',
    what: 'revoke or reinstate an agent',
    fields: { agent: PrincipalId, order: z.enum(['revoke', 'reinstate']), reason: Title },
    signed: {},
    answer: AgentOrderAnswer.meta({ id: 'AgentOrderAnswer' }),
    unapplied: { goesOn: NONE },
    waits: true,
  },

  /**
   * Stops everything or resumes the next step. After `stop`, no run or effect starts, people cannot decide, and agents'
   * programs halt. Each `start` resumes one of these.
   */
  orderAll: {
    path: '/standstill/orders',
    what: 'stop everything, or resume the next step after a stop: decisions, then actions, then runs',
    fields: { order: z.enum(['stop', 'start']), reason: Reason },
    signed: { everything: true },
    answer: Answer.meta({ id: 'StandstillAnswer' }),
    waits: true,
  },

  /** Pauses or resumes actions in all runs. With `executors`, `tool` and `agent` are ignored. */
  orderPause: {
    path: '/pauses/orders',
    what: 'pause or resume the executors, an agent, a tool or all tools',
    fields: {
      order: z.enum(['pause', 'resume']),
      reason: Reason,
      executors: z.literal(true).exactOptional(),
      ...ACTIONS,
    },
    signed: { pauses: true },
    answer: PauseAnswer,
    unapplied: { changed: false, goesOn: NONE },
    operators: true,
  },

  /** Resets limits, optionally only those of one kind or agent. `pause` and `resume` are those of `orderPause`. */
  orderLimits: {
    path: '/limits/orders',
    what: 'reset limits, or pause or resume actions (optionally for only one action kind or agent)',
    fields: { order: z.enum(['pause', 'resume', 'reset']), reason: Reason, ...ACTIONS },
    signed: { limits: true },
    answer: PauseAnswer,
    unapplied: { changed: false, goesOn: NONE },
    operators: true,
  },

  /** Stores the `text` of a rules file for one agent or for all, on all servers. `undo` removes it again. */
  orderRules: {
    path: '/rules/orders',
    what: 'apply a rules file to one agent or all agents, or remove the applied rules',
    fields: {
      order: z.enum(['apply', 'undo']),
      reason: Reason.exactOptional(),
      agent: Id.exactOptional(),
      /** The name of the file, for messages. */
      file: Line.min(1).max(1_000).exactOptional(),
      text: Text.max(MAX_RULES_BYTES).exactOptional(),
    },
    signed: { rules: true },
    answer: Answer.extend({ version: z.string().exactOptional() }).meta({ id: 'RulesAnswer' }),
    operators: true,
  },
} as const satisfies Readonly<Record<string, OrderRow>>;

export type OrderName = keyof typeof ORDERS;
type Row<Name extends OrderName> = (typeof ORDERS)[Name];

/** The fields that every order has. */
export const AUTHOR = {
  /** Optional if `proof` identifies the author. */
  by: KnownId.exactOptional(),
  /** Chosen by the sender. The proof covers it. */
  orderId: Id,
  /** Signature of the author, made with a personal token. */
  proof: Text.max(1_000).exactOptional(),
};

/** `by` names the author of an order, unless a proof does. */
export type Author = Partial<z.infer<z.ZodObject<typeof AUTHOR>>>;

export type OrderFields<Name extends OrderName> = z.infer<z.ZodObject<Row<Name>['fields']>>;
export type Order<Name extends OrderName> = OrderFields<Name> & Author;
export type OrderAnswer<Name extends OrderName> = Readonly<z.infer<Row<Name>['answer']>>;

/** No worker answered in time. The order is kept for 24 hours and applied when a worker runs. */
export const Recorded = z.object({ outcome: z.literal('Recorded'), message: z.string() });

export type OrderResult<Name extends OrderName> =
  | OrderAnswer<Name>
  | (Row<Name> extends { readonly waits: true }
      ? Readonly<z.infer<typeof Recorded>> & Omit<OrderAnswer<Name>, 'outcome' | 'message'>
      : never);

/** An order as an activity receives it. */
export type WireOrder = Author & { readonly orderId: string; readonly order?: string };

/** What the proof of an order covers. */
export interface ProvenFields {
  readonly order: string;
  readonly orderId: string;
}

/** Returns an object with a member for each order. */
export function mapOrders<T>(create: (name: OrderName, row: OrderRow) => T): Record<OrderName, T> {
  const entries = Object.entries(ORDERS).map(([name, row]) => [name, create(name as OrderName, row)]);
  return Object.fromEntries(entries) as Record<OrderName, T>;
}

export function orderSchema(name: OrderName): z.ZodType<WireOrder> {
  const { fields }: OrderRow = ORDERS[name];
  return z.strictObject({ ...fields, ...AUTHOR }).refine(({ by, proof }) => by !== undefined || proof !== undefined, {
    path: ['by'],
    message: 'a command must name its author in the field "by", or contain a proof',
  });
}

/** Returns what the proof of an order covers: its fields and its id. */
export function provenFields(name: OrderName, { by: _by, proof: _proof, ...order }: WireOrder): ProvenFields {
  const { signed }: OrderRow = ORDERS[name];
  return { ...order, ...signed } as ProvenFields;
}

/** Completes the answer to an order that was not applied. */
export function unappliedAnswer<Name extends OrderName>(
  name: Name,
  outcome: string,
  message: string,
): OrderAnswer<Name> {
  const { unapplied }: OrderRow = ORDERS[name];
  return { outcome, message, ...unapplied } as OrderAnswer<Name>;
}

/** Returns whether an order of any type was applied, was not necessary, or waits for a worker. */
export function isTaken({ outcome }: { readonly outcome: string }): boolean {
  return outcome === 'accepted' || outcome === 'unchanged' || outcome === 'Recorded';
}

/** Splits an order into the parameters of its route and the body. */
export function splitByPath<Value>(
  { path }: OrderRow,
  order: Readonly<Record<string, Value>>,
): Record<'path' | 'body', Record<string, Value>> {
  const pick = (isInPath: boolean): Record<string, Value> =>
    Object.fromEntries(Object.entries(order).filter(([field]) => path.includes(`{${field}}`) === isInPath));
  return { path: pick(true), body: pick(false) };
}

/** A way to the workers: Temporal or the API. */
export interface OrderSender {
  send<Name extends OrderName>(name: Name, order: Order<Name>): Promise<OrderResult<Name>>;
  operate(runId: string, order: IncomingOrder): Promise<RunOrderResult>;
}

/** The result of an order to a run. `Recorded`: no worker answered in time, and the order is applied when one runs. */
export type RunOrderResult = RunOrderAnswer | Readonly<z.infer<typeof Recorded>>;
