import { Argument, Option, type Command } from 'commander';
import type { Mandate } from '../../client.ts';
import { proveSettlement } from '../../client/prove-order.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { groupUnknowns } from '../../policy/call/unknown-groups.ts';
import { WORKER_DIED_WARNING } from '../../policy/dispatch/unknown-outcome.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { fetchCallNames, type CallNames } from '../displayed-calls.ts';
import { EXIT, usageError } from '../errors.ts';
import { printAnswer } from '../output.ts';
import { withMandate } from '../access/connect.ts';
import { createAsOption, getTokenRejectingAsConflict, currentUser } from '../access/current-user.ts';
import { resolveId } from '../ids.ts';
import { localizeTimes } from '../times.ts';

interface ReconcileOptions {
  readonly alike?: string;
  readonly url?: string;
  readonly reason?: string;
  readonly workerDied?: true;
  readonly as?: string;
  readonly json?: boolean;
}

const OUTCOMES = { happened: 'happened', 'did-not-happen': 'did_not_happen' } as const;

export function addReconcileCommand(program: Command): void {
  program
    .command('reconcile')
    .description('record whether an action with an unknown outcome happened')
    .argument('<action>', 'ID of the action, from: mandate inbox --unknown')
    .addArgument(
      new Argument('<outcome>', 'what you found in the system that the action was sent to').choices(
        Object.keys(OUTCOMES),
      ),
    )
    .addOption(
      new Option(
        '--alike <count>',
        'reconcile all unknown outcomes with the same agent, tool and error; the count must match their number (default: only this one)',
      ).conflicts('url'),
    )
    .option('--url <url>', 'record a URL where the effect can be seen (default: none)')
    .option('--reason <text>', 'record in the ledger how you determined the outcome (default: none)')
    .option(
      '--worker-died',
      "with did-not-happen, end the action's open Temporal activity; this doesn't stop code that is still running",
    )
    .addOption(createAsOption())
    .option('--json', 'print one JSON document; with --alike, a list')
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
  const { url, reason, workerDied, alike, json = false } = options;
  if (workerDied && outcome === 'happened')
    throw usageError('--worker-died only applies to did-not-happen.', { field: 'worker-died', hint: 'Leave it out.' });
  const token = getTokenRejectingAsConflict(options.as);
  const first = await resolveId(given, 'request', 'change');
  const found = { outcome: OUTCOMES[outcome], ...omitUndefined({ url, reason, workerDied }) };
  const { answers, names } = await withMandate(async (mandate) => {
    const all = [];
    for (const draftId of alike === undefined ? [first] : await requireAlike(first, alike, mandate)) {
      const settlement =
        token === undefined ? { ...found, by: currentUser(options.as) } : proveSettlement(token, draftId, found);
      all.push({ draftId, ...(await mandate.reconcile(draftId, settlement)) });
    }
    const recorded = json ? [] : all.filter((each) => each.outcome === 'accepted');
    const ids = recorded.map(({ draftId }) => draftId);
    return { answers: all, names: await fetchNames(ids, mandate) };
  });
  const nameAction = (id: string): string => (names.has(id) ? `“${names.get(id)}”` : `action ${id}`);
  const lines = answers.map((settled) =>
    'message' in settled
      ? `Nothing was recorded${alike === undefined ? '' : ` for ${settled.draftId}`}. ${localizeTimes(settled.message)}`
      : `Recorded that ${nameAction(settled.draftId)} ${outcome.replaceAll('-', ' ')}.`,
  );
  if (!workerDied && answers.some((each) => 'isActivityOpen' in each))
    lines.push(`To confirm that, add --worker-died. ${WORKER_DIED_WARNING}`);
  if (workerDied && answers.some((each) => each.outcome === 'accepted')) lines.push(WORKER_DIED_WARNING);
  printAnswer(json, alike === undefined ? answers[0] : answers, () => lines.map(escapeControls).join('\n'));
  process.exitCode = answers.every((each) => each.outcome === 'accepted') ? EXIT.ok : EXIT.denied;
}

/** A step without a request of its own only has a title. */
async function fetchNames(ids: readonly string[], mandate: Mandate): Promise<CallNames> {
  const names = new Map(await fetchCallNames(mandate, ids));
  for (const id of ids.filter((each) => !names.has(each))) {
    // The outcome is recorded even if the action can't be read.
    const action = await mandate.draft(id).catch(() => undefined);
    if (action?.title !== undefined) names.set(id, action.title);
  }
  return names;
}

/** Returns the group of an action. The count keeps an outcome that the person has not seen from being settled. */
async function requireAlike(id: string, count: string, mandate: Pick<Mandate, 'unknowns'>): Promise<readonly string[]> {
  const ids = groupUnknowns(await mandate.unknowns()).find((group) => group.ids.includes(id))?.ids ?? [id];
  if (String(ids.length) === count) return ids;
  throw usageError(
    `The number of matching unknown outcomes is ${ids.length}, not ${escapeControls(count)}. Nothing was recorded.`,
    {
      field: 'alike',
      given: count,
      hint: 'List them with: mandate inbox --unknown',
    },
  );
}
