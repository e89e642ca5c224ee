import type { Json } from '../contract/json.ts';
import type { RequestRow, RowDecision } from '../contract/request-table.ts';
import { formatMoney } from '../values/money.ts';
import { REMOVED } from './retention.ts';

const VERBS = { approve: 'approved', reject: 'rejected', take_back: 'took the approval back' } as const;

/** Returns, for example, `ana edited and approved at 14:02 ("too much")`. */
export function rowDecisionText(
  decision: RowDecision,
  formatTime: (iso: string) => string,
  answer?: RequestRow['answer'],
): string {
  const { by, verdict, at, reason, counts, edits, isForSession } = decision;
  return [
    by,
    edits && 'edited and',
    answer === 'answered' && verdict === 'approve' ? 'answered' : VERBS[verdict],
    isForSession && 'for the session',
    `at ${formatTime(at)}`,
    // Quoted, so that a reason cannot pass for a further decision.
    reason !== undefined && `(${JSON.stringify(reason)})`,
    !counts && '[no longer counts]',
  ]
    .filter((part) => typeof part === 'string')
    .join(' ');
}

/** Returns, for example, `ana: cents 12990 → 9990`. */
export function rowEditsText({ decisions }: RequestRow): string {
  const toText = (value: Json | undefined): string => (value === undefined ? 'none' : JSON.stringify(value));
  return decisions
    .flatMap(({ by, edits }) => {
      const changes = edits?.map(({ field, before, after }) => `${field} ${toText(before)} → ${toText(after)}`);
      return changes === undefined ? [] : [`${by}: ${changes.join(', ') || REMOVED}`];
    })
    .join('; ');
}

/** Returns the people whose decisions of one sort count. A take-back is a rejection. */
export function listVoters({ answer, decisions }: RequestRow, verdict: 'approve' | 'reject'): string[] {
  if (answer === 'answered' && verdict === 'approve') return [];
  const counted = decisions.filter((each) => each.counts && (each.verdict === 'approve') === (verdict === 'approve'));
  return counted.map(({ by }) => by);
}

/** Returns, for example, `1,061.50 EUR`, or an empty text without an amount. */
export function rowAmountText(amount: string | undefined, currency: string | undefined): string {
  return amount === undefined ? '' : (formatMoney(amount, { currency }) ?? amount);
}

/** Returns, for example, `3 of 12 rows have no amount.` */
export function missingAmountsText(missing: number, rows: number): string {
  const [count, total] = [missing.toLocaleString('en'), rows.toLocaleString('en')];
  return `${count} of ${total} ${rows === 1 ? 'row' : 'rows'} ${missing === 1 ? 'has' : 'have'} no amount.`;
}
