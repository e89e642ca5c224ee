import { z } from 'zod';
import { omitUndefined } from '../values/omit-undefined.ts';
import {
  mapOrders,
  type Order,
  type OrderName,
  type OrderResult,
  type ORDERS,
  type OrderSender,
  type RunOrderResult,
} from '../contract/orders.ts';
import type { IncomingOrder } from '../contract/run/order.ts';
import type { RunState } from '../contract/run/run.ts';
import { newId } from '../lib/new-id.ts';
import { NO_REASON, type Pause, type PartTarget } from '../policy/pause.ts';
import { parseInput } from './error.ts';
import { proveOrder, signOrder } from './prove-order.ts';

/** An order to revoke or reinstate an agent. */
export type AgentOrderRequest = Order<'orderAgent'>;
export type AgentOrderOutcome = OrderResult<'orderAgent'>;

/** An order to stop everything, or to `start` the next step again. */
export type StandstillRequest = Order<'orderAll'>;
export type StandstillOutcome = OrderResult<'orderAll'>;

/** `by` names the person who rejected the action, unless a proof does. */
export type AskAgainRequest = Omit<Order<'askAgain'>, 'requestId'>;
export type AskAgainOutcome = OrderResult<'askAgain'>;

/** A run, an agent, a tool (optionally of one agent), all tools, the executors, or everything. */
export type PauseTarget = PartTarget | { readonly scope: 'everything' };

/** `by` names the operator if the client has no token. */
export type PauseOptions = Pick<IncomingOrder, 'by' | 'reason'>;

export interface PauseOutcome {
  readonly outcome: RunOrderResult['outcome'];
  readonly message: string;
  /** For a run: its status. */
  readonly status?: RunState['status'];
  /** For agents, tools and the executors: the current pause, or the one that was ended. */
  readonly pause?: Pause;
  /** What is still running. For everything, `standstill` tells that. */
  readonly goesOn?: readonly string[];
}

type TableMethods = {
  -readonly [Name in keyof typeof ORDERS]: (order: Order<Name>) => Promise<OrderResult<Name>>;
};

/** The methods that give orders. An order without `by` and `proof` is signed with the client's token. */
export interface Orders extends TableMethods {
  /** Allows an action that was rejected to be proposed again in its run. Only a person who rejected it may do so. */
  askAgain: TableMethods['askAgain'] & ((requestId: string, order: AskAgainRequest) => Promise<AskAgainOutcome>);
  /**
   * Sends an operator's order to a run, and returns what has stopped and what is still running. `pause` holds stages
   * and effects until `resume`. `revoke` ends the run's agents, `cancel` the run. Effects that have started run to
   * their real outcome; everything else is withdrawn. Throws `UnknownRun`.
   */
  operate(runId: string, order: IncomingOrder): Promise<RunOrderResult>;
  /** Pauses a target, for operators only. Effects that have started run to their real outcome. */
  pause(target: PauseTarget, options?: PauseOptions): Promise<PauseOutcome>;
  /** Ends the pause of exactly this target. For everything, resumes the next step: decisions, effects or runs. */
  resume(target: PauseTarget, options?: PauseOptions): Promise<PauseOutcome>;
}

/** The author of orders that name none. */
export interface Signer {
  readonly token?: string | undefined;
  readonly by?: string | undefined;
  /** Signs also orders that have `by`, for the API, which trusts no name. */
  readonly signsAll?: true;
}

export function createOrders(sender: OrderSender, { token, by, signsAll }: Signer = {}): Orders {
  const addAuthor = <Given extends Pick<IncomingOrder, 'by' | 'proof' | 'orderId'>>(
    order: Given,
    sign: (token: string) => Given,
  ): Given => {
    if (order.proof !== undefined || (order.by !== undefined && !signsAll)) return order;
    return token === undefined ? { orderId: newId(), ...omitUndefined({ by }), ...order } : sign(token);
  };
  const send: OrderSender['send'] = async (name, order) =>
    sender.send(
      name,
      addAuthor(order, (key) => signOrder(key, name, order)),
    );
  const operate: Orders['operate'] = async (runId, order) =>
    sender.operate(
      runId,
      addAuthor(order, (key) => proveOrder(key, runId, order)),
    );

  async function change(order: 'pause' | 'resume', given: PauseTarget, options = {}): Promise<PauseOutcome> {
    const { scope, ...names } = parseInput(Target, given);
    const rest = omitUndefined<PauseOptions>(options);
    if ('run' in names) return operate(names.run, { ...rest, order });
    const common = { reason: NO_REASON, ...rest };
    if (scope === 'everything') return send('orderAll', { ...common, order: order === 'pause' ? 'stop' : 'start' });
    return send('orderPause', { ...common, order, ...(scope === 'executors' ? EXECUTORS : omitUndefined(names)) });
  }

  return {
    ...(mapOrders((name) => (order: Order<typeof name>) => send(name, order)) as TableMethods),
    askAgain: (first: string | Order<'askAgain'>, order?: AskAgainRequest) =>
      send('askAgain', typeof first === 'string' ? { ...order, requestId: first } : first),
    operate,
    pause: (target, options) => change('pause', target, options),
    resume: (target, options) => change('resume', target, options),
  };
}

const EXECUTORS = { executors: true } as const;

// A misspelt member must not widen the target to all tools.
const Target = z.discriminatedUnion('scope', [
  z.strictObject({ scope: z.literal('run'), run: z.string() }),
  z.strictObject({ scope: z.literal('agent'), agent: z.string() }),
  z.strictObject({ scope: z.literal('tool'), tool: z.string().optional(), agent: z.string().optional() }),
  z.strictObject({ scope: z.enum(['executors', 'everything']) }),
]);

/** Returns a sender that gives orders to a client. */
export function toSender(orders: Orders): OrderSender {
  const methods: { readonly [Name in OrderName]: (order: Order<Name>) => Promise<OrderResult<Name>> } = orders;
  return { send: (name, order) => methods[name](order), operate: (runId, order) => orders.operate(runId, order) };
}
