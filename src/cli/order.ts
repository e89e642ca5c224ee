import type { AgentOrderOutcome, Mandate, OrderOutcome } from '../client.ts';
import { escapeControls } from '../policy/plain-text.ts';
import { EXIT } from './errors.ts';
import { printAnswer } from './output.ts';
import { withMandate } from './access/session.ts';
import type { Session } from './access/session.ts';
import { getTokenRejectingAsConflict, currentUser } from './access/current-user.ts';

export interface OrderOptions {
  readonly reason?: string;
  readonly as?: string;
  readonly json?: boolean;
}

/** Signs an operator's order with the token, or adds the user's name without one. */
export function attributeOrder<Wanted extends object, Proven>(
  as: string | undefined,
  order: Wanted,
  prove: (token: string, wanted: Wanted) => Proven,
): Proven | (Wanted & { readonly by: string }) {
  const token = getTokenRejectingAsConflict(as);
  return token === undefined ? { ...order, by: currentUser(as) } : prove(token, order);
}

/** Sends an order for a run or an agent, and prints the answer. */
export async function runOrder(
  target: { readonly runId: string } | { readonly agent: string },
  json: boolean,
  sendOrder: (mandate: Mandate, environment: Session['environment']) => Promise<OrderOutcome | AgentOrderOutcome>,
): Promise<void> {
  const outcome = await withMandate(sendOrder);
  printAnswer(json, { ...target, ...outcome }, () => {
    const isStatusMissing =
      'runId' in target && 'status' in outcome && !outcome.message.startsWith(`Run ${target.runId} `);
    const status = isStatusMissing ? `Run ${escapeControls(target.runId)} is ${outcome.status}. ` : '';
    const goesOn = 'goesOn' in outcome ? outcome.goesOn.map((each) => `  ${escapeControls(each)}`) : [];
    return [
      `${status}${escapeControls(outcome.message)}`,
      ...(goesOn.length > 0 ? ['Not stopped yet:', ...goesOn] : []),
    ].join('\n');
  });
  process.exitCode = ['accepted', 'unchanged', 'Recorded'].includes(outcome.outcome) ? EXIT.ok : EXIT.denied;
}
