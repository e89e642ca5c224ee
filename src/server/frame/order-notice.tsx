import type { Context } from 'hono';
import { MandateError } from '../../client/error.ts';
import { isTaken, type OrderResult, type RunOrderResult } from '../../contract/orders.ts';
import type { RunOrder } from '../../contract/run/order.ts';
import type { PageEnv } from '../routes.ts';
import { explainClientError, explainMissingPermission } from './error-words.ts';
import { RefusalNotice, type PageNotice, type PageRefusal } from './message.tsx';

interface Answer {
  readonly outcome: string;
  readonly message?: string;
}

type Words<Given> = string | ((answer: Given) => PageRefusal);

/** The page's words for every outcome of an order. An answer's own message is written for the terminal. */
export type OrderWords<Given extends Answer> = Readonly<
  Record<Exclude<Given['outcome'], 'NotAnOperator'>, Words<Given>>
>;

/** For orders that need no words of their own. Their pages show the new state. */
export const PLAIN_ORDER_WORDS = {
  accepted: 'Done.',
  unchanged: 'There was nothing to change.',
  Recorded: "Saved, but Mandate hasn't processed it yet. You don't need to do it again.",
  Invalid: ({ message }: Answer): PageRefusal => ({
    text: 'Nothing was changed. Keep the reason to one line of at most 200 characters, and try again.',
    detail: message,
  }),
} as const;

export function wordAgentOrder(order: 'revoke' | 'reinstate'): OrderWords<OrderResult<'orderAgent'>> {
  const unchanged = order === 'revoke' ? 'This agent was already revoked.' : "This agent isn't revoked.";
  return { ...PLAIN_ORDER_WORDS, unchanged };
}

const UNCHANGED_RUN: Readonly<Record<RunOrder, string>> = {
  pause: 'This run was already paused, or is ending.',
  resume: "Nothing was resumed, because this run isn't paused on its own, or is ending.",
  cancel: 'This run is already ending.',
  revoke: 'This run is already ending.',
  redirect: 'This run is ending, so its agent gets no new instructions.',
};

export function wordRunOrder(order: RunOrder): OrderWords<RunOrderResult> {
  return {
    ...PLAIN_ORDER_WORDS,
    unchanged: UNCHANGED_RUN[order],
    AlreadyEnded: 'Nothing was changed, because this run has already ended.',
  };
}

/** Gives an order, and returns its result as a notice. */
export async function giveOrderWithNotice<Given extends Answer>(
  context: Context<PageEnv>,
  order: () => Promise<Given>,
  words: NoInfer<OrderWords<Given>>,
): Promise<PageNotice> {
  const viewer = context.get('viewer');
  try {
    const answer = await order();
    const isGood = isTaken(answer);
    const refusal = answer.outcome === 'NotAnOperator' ? explainMissingPermission(viewer) : pickWords(answer, words);
    return {
      notice: <RefusalNotice refusal={refusal} isBad={!isGood} />,
      status: isGood ? 200 : 409,
      isAccepted: answer.outcome === 'accepted',
    };
  } catch (error) {
    if (!(error instanceof MandateError)) throw error;
    return { notice: <RefusalNotice refusal={explainClientError(error, viewer)} />, status: 400 };
  }
}

function pickWords<Given extends Answer>(answer: Given, words: OrderWords<Given>): PageRefusal {
  const picked: Words<Given> = words[answer.outcome as keyof typeof words];
  return typeof picked === 'string' ? { text: picked } : picked(answer);
}
