import { Option, type Command } from 'commander';
import { z } from 'zod';
import { acceptLostWorkflows, type AcceptedWorkflow } from '../worker/accept-lost.ts';
import { guardAgainstLoss } from '../activities/recovery/compare.ts';
import { omitClaimsOfWorkflows } from '../activities/recovery/lost-calls.ts';
import { readRestoredRestrictions, type RestoredRestrictions } from '../activities/recovery/restored-restrictions.ts';
import { readConfig } from '../config/config.ts';
import type { Gap } from '../contract/global-stop.ts';
import { findEnvironment } from '../dev/environment.ts';
import { CLOSE_GAP, describeGap } from '../policy/dispatch/gap.ts';
import { escapeControls } from '../values/plain-text.ts';
import { requireDirectDatabaseAccess } from './access/api.ts';
import { requireOperator } from './access/operator.ts';
import { withStore } from './access/store.ts';
import { createAsOption } from './access/current-user.ts';
import { CommandError, EXIT, usageError } from './errors.ts';
import { joinParagraphs, printAnswer } from './output.ts';
import { formatLocalTime } from './times.ts';
import { fitText } from './wrap-text.ts';

interface Options {
  readonly accept?: boolean;
  readonly closeGap?: boolean;
  readonly setBackTo?: string;
  readonly reason?: string;
  readonly as?: string;
  readonly json?: boolean;
}

export function addRestoredCommand(program: Command): void {
  program
    .command('restored')
    .description('list results that are missing from a restored database')
    .option('--accept', 'copy these results from the Temporal server into the database')
    .option('--close-gap', 'return to the normal rules, once you have checked what happened during the gap')
    .option('--reason <text>', 'record in the ledger what you checked (required with --close-gap)')
    .addOption(
      new Option(
        '--set-back-to <time>',
        'record that another tool restored the database to this time; run this before you start Mandate (default: compare with Temporal)',
      ).conflicts(['accept', 'closeGap']),
    )
    .addOption(createAsOption())
    .option(
      '--json',
      'print one JSON document: {accepted, workflows, restrictions, gap, closedGap}; with --set-back-to: {held}',
    )
    .addHelpText(
      'after',
      '\nExample:\n  mandate restored --accept\n\nThe Temporal server must be running. If results are missing, the command stops all runs, effects and decisions. After --accept, resume decisions, effects and runs step by step with: mandate start-again\n\nPauses, revocations and applied rules are recovered without --accept. The command lists them, along with the time after which some may be missing.\n\nA gap is a period that neither the database nor Temporal has a record of. Until you close it, all calls and actions need approval.\n\nExit codes: 0 the database is complete, or the change was made; 3 results are missing, or a gap is open',
    )
    .action(async (options: Options) =>
      options.setBackTo === undefined ? reportLostResults(options) : recordSetBack(options.setBackTo, options),
    );
}

async function recordSetBack(given: string, { as, json = false }: Options): Promise<void> {
  // A time without its zone could hide hours of the gap.
  const timeMs = z.iso.datetime({ offset: true }).safeParse(given).success ? Date.parse(given) : NaN;
  if (!(timeMs <= Date.now())) {
    const message = `--set-back-to needs a past time with a time zone, such as 2026-01-31T02:00:00Z, but got "${given}".`;
    throw usageError(message, { field: 'setBackTo' });
  }
  const time = new Date(timeMs).toISOString();
  const config = readConfig(process.env);
  requireDirectDatabaseAccess(config);
  const { holdRestoredDatabase } = await import('./operations/restore-backup.ts');
  const held = await holdRestoredDatabase(config, time, () =>
    withStore((store) => requireOperator(as, 'restored --set-back-to', store)),
  );
  printAnswer(json, { held }, () =>
    [
      `Everything is stopped, because the database has no record of what happened after ${time}.`,
      `Open runs: ${held.runs}. Open actions to confirm: ${held.actions}.`,
      'Start Mandate, then recover the missing results from Temporal with: mandate restored --accept',
    ].join('\n'),
  );
}

async function reportLostResults(options: Options): Promise<void> {
  const { accept = false, closeGap = false, reason = '', as, json = false } = options;
  if (closeGap && reason.trim() === '')
    throw usageError('--close-gap needs a reason. Say what you have checked with: --reason TEXT', { field: 'reason' });
  const config = readConfig(process.env);
  const command = `restored ${closeGap ? '--close-gap' : '--accept'}`;
  const by = accept || closeGap ? await withStore((store) => requireOperator(as, command, store)) : '';
  const environment = await findEnvironment(config, process.env);
  if (environment === undefined) {
    throw new CommandError('NothingHere', 'No Temporal server is running to compare the database with.', {
      hint: 'Set TEMPORAL_ADDRESS, or start a server with: mandate dev',
    });
  }
  try {
    const workflows = environment.client.workflow;
    const { found, restrictions, gap, closedGap } = await withStore(async (store) => {
      await guardAgainstLoss({ workflows, store });
      const { hardening } = (await store.accessSettings.getLimits()) ?? config;
      const limits = { limits: hardening, perAgent: hardening?.perAgent };
      const lost: AcceptedWorkflow[] = await (accept
        ? acceptLostWorkflows({ workflows, store, limits })
        : store.recovery.listUnacceptedLostWorkflows());
      return {
        found: omitClaimsOfWorkflows(lost),
        restrictions: await readRestoredRestrictions(store),
        closedGap: closeGap ? await store.gaps.close({ by, reason }) : undefined,
        gap: await store.gaps.get(),
      };
    });
    printAnswer(json, { accepted: accept, workflows: found, restrictions, gap, closedGap }, () =>
      joinParagraphs(
        [missingResultsText(found, accept, gap ?? closedGap)],
        listRestrictionLines(restrictions),
        listGapLines(gap, closedGap, closeGap),
        listNextStep(found, accept),
        listFailureLines(found),
      ),
    );
    process.exitCode = accept || closeGap || (found.length === 0 && gap === undefined) ? EXIT.ok : EXIT.denied;
  } finally {
    await environment.close();
  }
}

function missingResultsText(
  missingResults: readonly AcceptedWorkflow[],
  isAccepted: boolean,
  gap: Gap | undefined,
): string {
  if (missingResults.length === 0 && gap !== undefined) return 'There are no results to recover from Temporal.';
  if (missingResults.length === 0) return 'No results are missing: the database is up to date with Temporal.';
  const lines = missingResults.filter(({ error }) => error === undefined).map(formatResult);
  if (lines.length === 0) return 'No results were recovered.';
  const heading = isAccepted
    ? 'Recovered these results from Temporal:'
    : 'These results are missing from the database:';
  return [heading, ...lines].join('\n');
}

function formatResult({ id, closedAt, error }: AcceptedWorkflow): string {
  return fitText(`${formatLocalTime(closedAt)}  `, escapeControls(error === undefined ? id : `${id}: ${error}`));
}

function listNextStep(results: readonly AcceptedWorkflow[], isAccepted: boolean): string[] {
  if (results.length === 0) return [];
  return isAccepted
    ? ['Resume decisions, effects and runs, one step at a time, with: mandate start-again']
    : ['Recover the missing results with: mandate restored --accept'];
}

function listFailureLines(results: readonly AcceptedWorkflow[]): string[] {
  const lines = results.filter(({ error }) => error !== undefined).map(formatResult);
  return lines.length === 0 ? [] : ["These results couldn't be recovered:", ...lines];
}

function listRestrictionLines(restrictions: RestoredRestrictions | undefined): string[] {
  if (restrictions === undefined) return [];
  const lines = restrictions.restored.map(({ restriction, by, madeAt, reason }) => {
    const why = reason === undefined ? '' : `: ${reason}`;
    return fitText(`${formatLocalTime(madeAt)}  `, escapeControls(`${restriction} (${by ?? 'mandate'}${why})`));
  });
  return [
    ...(lines.length === 0 ? [] : ['Recovered these access and rule changes from Temporal:', ...lines]),
    `Access and rule changes made after ${restrictions.unknownSince} may be missing.`,
    'Before you resume, redo any missing pauses, revocations, withdrawals, changes to people and applied rules.',
  ];
}

function listGapLines(gap: Gap | undefined, closed: Gap | undefined, wasToClose: boolean): string[] {
  if (gap !== undefined) {
    return [
      `${describeGap(gap)}.`,
      "Until you close this gap, all calls and actions need approval. Budgets don't include what was used during it.",
      `Check what your agents did during the gap, for example in the systems that they call. Then close the gap with: ${CLOSE_GAP}`,
    ];
  }
  if (closed !== undefined)
    return [`Closed the gap from ${closed.from} to ${closed.until}. Rules and standing approvals apply again.`];
  return wasToClose ? ['No gap is open.'] : [];
}
