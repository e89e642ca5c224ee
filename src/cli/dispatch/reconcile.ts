import { Argument } from 'commander';
import type { Command } from 'commander';
import { proveSettlement } from '../../client/prove-order.ts';
import { omitUndefined } from '../../contract/omit-undefined.ts';
import { escapeControls } from '../../policy/plain-text.ts';
import { EXIT } from '../errors.ts';
import { printAnswer } from '../output.ts';
import { withMandate } from '../access/connect.ts';
import { getTokenRejectingAsConflict, currentUser } from '../access/current-user.ts';
import { resolveId } from '../ids.ts';
import { localizeTimes } from '../times.ts';

interface ReconcileOptions {
  readonly url?: string;
  readonly reason?: string;
  readonly as?: string;
  readonly json?: boolean;
}

const OUTCOMES = { happened: 'happened', 'did-not-happen': 'did_not_happen' } as const;

export function addReconcileCommand(program: Command): void {
  program
    .command('reconcile')
    .description('record whether an action with unknown outcome happened')
    .argument('<action>', 'id of the action, from: mandate inbox --unknown')
    .addArgument(
      new Argument('<outcome>', 'outcome that you found at the receiver of the action').choices(Object.keys(OUTCOMES)),
    )
    .option('--url <url>', 'record the address where the effect can be seen (default: none)')
    .option('--reason <text>', 'record in the audit log how you know the outcome (default: none)')
    .option('--as <user>', 'act as this user if MANDATE_TOKEN is not set (default: your login name)')
    .option('--json', 'print one JSON document')
    .addHelpText(
      'after',
      '\nExample:\n  mandate reconcile Q-zCyviofqJKaZ_DDCSiutsH happened --url https://example.com/17\n\nExit codes: 0 outcome recorded, 3 refused',
    )
    .action(reconcileAction);
}

async function reconcileAction(
  given: string,
  outcome: keyof typeof OUTCOMES,
  options: ReconcileOptions,
): Promise<void> {
  const { url, reason, json = false } = options;
  const token = getTokenRejectingAsConflict(options.as);
  const draftId = await resolveId(given, 'request', 'change');
  const found = { outcome: OUTCOMES[outcome], ...omitUndefined({ url, reason }) };
  const settlement =
    token === undefined ? { ...found, by: currentUser(options.as) } : proveSettlement(token, draftId, found);
  const settled = await withMandate((mandate) => mandate.reconcile(draftId, settlement));
  printAnswer(json, { draftId, ...settled }, () => {
    const recorded = `Recorded that action ${draftId} ${outcome.replaceAll('-', ' ')}.`;
    return escapeControls('message' in settled ? `Nothing was recorded. ${localizeTimes(settled.message)}` : recorded);
  });
  process.exitCode = settled.outcome === 'accepted' ? EXIT.ok : EXIT.denied;
}
