import type { Command } from 'commander';
import { acceptLostWorkflows } from '../activities/recovery/accept-lost.ts';
import type { AcceptedWorkflow } from '../activities/recovery/accept-lost.ts';
import { guardAgainstLoss } from '../activities/recovery/compare.ts';
import { readConfig } from '../config/config.ts';
import { findEnvironment } from '../dev/environment.ts';
import { escapeControls } from '../policy/plain-text.ts';
import { requireOperator } from './access/operator.ts';
import { withStore } from './access/store.ts';
import { CommandError, EXIT } from './errors.ts';
import { printAnswer } from './output.ts';
import { formatLocalTime } from './times.ts';

interface Options {
  readonly accept?: boolean;
  readonly as?: string;
  readonly json?: boolean;
}

export function addRestoredCommand(program: Command): void {
  program
    .command('restored')
    .description('list results that a restored database lacks')
    .option('--accept', 'copy these results from the Temporal server into the database')
    .option('--as <user>', 'act as this user if MANDATE_TOKEN is not set (default: your login name)')
    .option('--json', 'print one JSON document: {accepted, workflows}')
    .addHelpText(
      'after',
      '\nExample:\n  mandate restored --accept\n\nThe Temporal server must be running. If results are missing, the command stops all runs, effects and decisions. After --accept, resume decisions, effects and runs step by step with: mandate start-again\n\nExit codes: 0 the database is complete, 3 results are missing',
    )
    .action(reportLostResults);
}

async function reportLostResults({ accept = false, as, json = false }: Options): Promise<void> {
  const config = readConfig(process.env);
  if (accept) await withStore((store) => requireOperator(as, 'restored --accept', store));
  const environment = await findEnvironment(config, process.env);
  if (environment === undefined) {
    throw new CommandError('NothingHere', 'No Temporal server is running to compare the database with.', {
      hint: 'Set TEMPORAL_ADDRESS, or start a server with: mandate dev',
    });
  }
  try {
    const workflows = environment.client.workflow;
    const limits = { limits: config.hardening, perAgent: config.hardening?.perAgent };
    const found = await withStore(async (store): Promise<AcceptedWorkflow[]> => {
      await guardAgainstLoss({ workflows, store });
      if (accept) return acceptLostWorkflows({ workflows, store, limits });
      return store.recovery.listUnacceptedLostWorkflows();
    });
    printAnswer(json, { accepted: accept, workflows: found }, () => missingResultsText(found, accept));
    process.exitCode = accept || found.length === 0 ? EXIT.ok : EXIT.denied;
  } finally {
    await environment.close();
  }
}

function missingResultsText(missingResults: readonly AcceptedWorkflow[], isAccepted: boolean): string {
  if (missingResults.length === 0)
    return 'No results are missing: the database has the results of all workflows in Temporal.';
  const lines = missingResults.map(({ id, closedAt, error }) => {
    const why = error === undefined ? '' : `  NOT STORED: ${error}`;
    return escapeControls(`${formatLocalTime(closedAt)}  ${id}${why}`);
  });
  const next = isAccepted
    ? 'The database now has the results of these workflows, except those marked NOT STORED, which Temporal does not have. Resume decisions, effects and runs step by step with: mandate start-again'
    : 'The database lacks the results of the workflows listed above. Store the results with: mandate restored --accept';
  return [...lines, next].join('\n');
}
