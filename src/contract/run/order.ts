import { z } from 'zod';
import { KnownPersonOrGroup } from '../approval/terms.ts';
import { KnownId } from '../approval/principal.ts';
import { summarizeIssues } from '../issues.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { BLANK_TEXT, hasContent, Text, Title } from '../text.ts';
import { INVALID_SCOPE, parseRedirectScope } from './redirect-scope.ts';
import { RunStatus } from './run.ts';
import { explainUndecodable } from '../undecodable.ts';
import { omitNullFields } from '../../values/omit-null-fields.ts';
import { explainExtraArguments } from '../message-arguments.ts';

/** What operators can order for a run. */
export const RunOrder = z.enum(['pause', 'resume', 'revoke', 'cancel', 'redirect']).meta({ id: 'Order' });
export type RunOrder = z.infer<typeof RunOrder>;

/** The people and groups who may give orders. */
export const Operators = z
  .array(KnownPersonOrGroup)
  .min(1, 'a list of operators or auditors must name at least one person or group');
export type Operators = z.infer<typeof Operators>;

const LongText = Text.min(1, { error: BLANK_TEXT, abort: true }).max(10_000).refine(hasContent, BLANK_TEXT);

/** New instructions for an agent, from its next turn. Omitted fields keep their value. */
const Redirection = z.strictObject({
  objective: LongText.exactOptional(),
  /** What to do differently. */
  adjustments: LongText.exactOptional(),
  /** The targets that the agent's actions may have from now on: one `field=pattern[,field=pattern]` on each line. */
  scope: LongText.refine((text) => parseRedirectScope(text) !== undefined, INVALID_SCOPE).exactOptional(),
  /** The agent's stage. Optional if only one agent is working. */
  stage: Text.min(1).max(200).exactOptional(),
});
export type Redirection = z.infer<typeof Redirection>;

/** An order as received. */
export const IncomingOrder = z
  .strictObject({
    order: RunOrder,
    ...Redirection.shape,
    /** Optional if `proof` identifies the operator. */
    by: KnownId.exactOptional(),
    reason: Title.exactOptional(),
    /** Chosen by the sender; the proof covers it. An order that is repeated with its id counts once. */
    orderId: Text.min(1).max(200).exactOptional(),
    /** Signature of the author, made with a personal token. */
    proof: Text.max(1_000).exactOptional(),
  })
  .refine(({ by, proof }) => by !== undefined || proof !== undefined, {
    path: ['by'],
    message: 'a command must name the operator in the field "by", or contain a proof',
  })
  .refine(
    ({ order, ...rest }) => order !== 'redirect' || [rest.objective, rest.adjustments, rest.scope].some(Boolean),
    {
      path: ['objective'],
      message: 'the "redirect" command needs an objective, adjustments or a scope',
    },
  )
  .refine((order) => order.order === 'redirect' || Object.keys(pickRedirectionFields(order)).length === 0, {
    path: ['order'],
    message: 'only the "redirect" command can have an objective, adjustments, a scope or a stage',
  });
export type IncomingOrder = z.infer<typeof IncomingOrder>;

/** The fields of an order that a proof by personal token covers. */
export interface ProvenOrder extends Redirection {
  readonly run: string;
  readonly orderId: string;
  readonly order: RunOrder;
  readonly reason?: string;
}

export function provenRunOrder(run: string, wire: IncomingOrder & { readonly orderId: string }): ProvenOrder {
  const { order, orderId, reason } = wire;
  return { run, orderId, order, ...omitUndefined({ reason }), ...pickRedirectionFields(wire) };
}

/** The answer to an order. */
export const RunOrderAnswer = z
  .object({
    /** `unchanged`: the run was already in that state. */
    outcome: z.enum(['accepted', 'unchanged', 'AlreadyEnded', 'NotAnOperator', 'Invalid']),
    status: RunStatus,
    /** What is stopped now, or why nothing changed and what to do. */
    message: z.string(),
    /** What is still running, one short text each. */
    goesOn: z.array(z.string()).readonly(),
  })
  .meta({ id: 'OrderAnswer' });
export type RunOrderAnswer = Readonly<z.infer<typeof RunOrderAnswer>>;

/** Returns only the instructions of an order. */
export function pickRedirectionFields({ objective, adjustments, scope, stage }: Redirection): Redirection {
  return omitUndefined({ objective, adjustments, scope, stage });
}

type ReadOrder = { readonly ok: true; readonly wire: IncomingOrder } | { readonly ok: false; readonly message: string };

/**
 * Returns the order in the payload of the update `operate`, or of the signal named like `orderFromSignal`, which may be only the
 * text of `by`.
 */
export function parseOrder(payload: unknown, orderFromSignal?: RunOrder): ReadOrder {
  const unread = explainUndecodable(payload) ?? explainExtraArguments(payload);
  if (unread !== undefined) return { ok: false, message: unread };
  const given = typeof payload === 'string' ? { by: payload } : omitNullFields(payload);
  const whole =
    orderFromSignal === undefined || typeof given !== 'object' ? given : { ...given, order: orderFromSignal };
  const { data, error } = IncomingOrder.safeParse(whole);
  return error === undefined ? { ok: true, wire: data } : { ok: false, message: summarizeIssues(error, whole) };
}
