import { VENDOR_BUDGET } from './invoices/plan.ts';
import type { Random } from './random.ts';

export const ALLOWED_AMOUNT = 100;
export const DENIED_ABOVE = 5_000;
/** Of each agent. Two batches fit into it, and four do not. */
export const BUDGET = 800;

export const CALL_RULES = `version: 2
approvers: [ana]
deny:
  - { tool: pay, when: input.amount > ${DENIED_ABOVE} }
  - { tool: refund, when: input.amount > ${DENIED_ABOVE} }
ask:
  - { tool: refund, when: input.amount > ${ALLOWED_AMOUNT}, show: { Account: context.account } }
allow:
  - tool: pay
    when: input.amount > 0 && input.amount <= ${ALLOWED_AMOUNT}
    budget: { sum: input.amount, max: ${BUDGET}, per: 7d }
  - { tool: refund, when: input.amount > 0 && input.amount <= ${ALLOWED_AMOUNT} }
  - { tool: credit, when: input.amount > 0 && input.amount <= ${ALLOWED_AMOUNT} }
  - { tool: crm/* }
  - { tool: web/* }
  - tool: pay_invoice
    when: context.isKnown
    budget: { sum: input.amount, by: input.vendor, max: ${VENDOR_BUDGET}, per: 7d }
`;

/** A payment that an agent must make once. */
export interface Job {
  readonly id: string;
  readonly agent: string;
  readonly amount: number;
  /** With a key, each try has a session of its own. */
  readonly hasKey: boolean;
  /** What the approver says, unless a warning makes her check the receiver. */
  readonly verdict: 'approve' | 'reject';
  /** How the receiver treats the first payment; it takes later ones. */
  readonly firstPath: string;
  /** How many processes of the agent work on it at once. */
  readonly copies: number;
}

const PATHS = ['/ok', '/ok', '/ok', '/ok', '/slow/400', '/slow/1500', '/refuse/422', '/answer/500', '/cut'];

/**
 * Returns a job of each sort: allowed and asked, approved and rejected, with and without a key, and a denied one. A
 * payment that is cut off before it is taken stays unknown until its timeout, so only `mayStall` plans one.
 */
export function planBatch(random: Random, agent: string, mayStall = false): Job[] {
  const plan = (amount: number, hasKey: boolean, verdict: Job['verdict']): Job => ({
    id: random.id(),
    agent,
    amount,
    hasKey,
    verdict,
    firstPath: random.pick(mayStall ? [...PATHS, '/cut-early'] : PATHS) ?? '/ok',
    copies: random.chance(0.3) ? 2 : 1,
  });
  const sorts = [true, false].flatMap((hasKey) =>
    (['approve', 'reject'] as const).flatMap((verdict) => [
      plan(random.int(60, ALLOWED_AMOUNT), hasKey, verdict),
      plan(random.int(ALLOWED_AMOUNT + 1, DENIED_ABOVE), hasKey, verdict),
    ]),
  );
  return random.shuffled([...sorts, plan(DENIED_ABOVE + 1, random.chance(0.5), 'approve')]);
}
