import { ALLOWED_AMOUNT, DENIED_ABOVE } from '../jobs.ts';
import type { Random } from '../random.ts';

export const REFUND = 'refund';

/** The moment at which the poller of a chat's call is killed, once. */
export type CrashPoint = 'before effect' | 'after effect' | 'before delivery' | 'after delivery';

/** A chat in which a model asks for a refund with `later`. */
export interface Chat {
  readonly id: string;
  readonly amount: number;
  /** The model makes one call for each, and they differ in nothing else. */
  readonly reasons: readonly string[];
  readonly isParallel: boolean;
  /** What the approver says to the call with the first reason, and to a rewording. */
  readonly verdict: 'approve' | 'reject';
  readonly repeatVerdict: 'approve' | 'reject';
  /** Whether the approver waits until the model has its answer. Otherwise the answer may already contain the verdict. */
  readonly isDecidedLater: boolean;
  /** Whether the customer names another account while the approver reads the request. */
  readonly changesAccount: boolean;
  /** Whether the pollers lack the tool, as after a renaming. */
  readonly isToolMissing: boolean;
  readonly crashesAt?: CrashPoint;
  /** How many attempts the bank refuses temporarily. */
  readonly refusals: number;
  /**
   * The status at which the customer withdraws the call. With `pending` the approver waits for that, and with `retrying`
   * the bank refuses until then. With `approved`, the customer races against the pollers.
   */
  readonly withdrawsWhen?: 'pending' | 'approved' | 'retrying';
}

const REWORDED = ['wet box', 'damaged items'];

/** Without disturbances, this chat is always paid at its second attempt. */
export const RETRIED_CHAT: Partial<Chat> = { amount: ALLOWED_AMOUNT, refusals: 1 };

/** Without disturbances, this chat's withdrawal is never too late. */
export const WITHDRAWN_CHAT: Partial<Chat> = { withdrawsWhen: 'pending' };

/** Returns a chat of each sort. */
export function planChats(random: Random): Chat[] {
  const small = random.int(1, ALLOWED_AMOUNT);
  const sorts: Partial<Chat>[] = [
    { verdict: 'reject', isDecidedLater: true },
    { amount: DENIED_ABOVE + 1 },
    { isToolMissing: true },
    { changesAccount: true },
    { amount: small, reasons: REWORDED },
    { amount: small, reasons: REWORDED, isParallel: true },
    { reasons: REWORDED, repeatVerdict: 'approve', isParallel: random.chance(0.5) },
    { reasons: REWORDED, changesAccount: true },
    { crashesAt: 'before effect' },
    { crashesAt: 'after effect' },
    { crashesAt: 'before delivery', verdict: random.chance(0.5) ? 'approve' : 'reject' },
    { crashesAt: 'after delivery' },
    RETRIED_CHAT,
    { refusals: random.int(1, 2) },
    WITHDRAWN_CHAT,
    { withdrawsWhen: 'approved', isDecidedLater: true },
    { withdrawsWhen: 'retrying' },
  ];
  return random.shuffled(sorts).map((sort) => planChat(sort, random));
}

export function planChat(sort: Partial<Chat>, random: Random): Chat {
  return {
    id: random.id(),
    amount: random.int(ALLOWED_AMOUNT + 1, DENIED_ABOVE),
    reasons: REWORDED.slice(0, 1),
    isParallel: false,
    verdict: 'approve',
    repeatVerdict: 'reject',
    isDecidedLater: false,
    changesAccount: false,
    isToolMissing: false,
    refusals: 0,
    ...sort,
  };
}
