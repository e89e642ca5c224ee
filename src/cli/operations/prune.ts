import type { Command } from 'commander';
import { readConfig } from '../../config/config.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { prune, type Pruned } from '../../worker/retention/prune.ts';
import { requireOperator } from '../access/operator.ts';
import { withStore } from '../access/store.ts';
import { createAsOption } from '../access/current-user.ts';
import { EXIT } from '../errors.ts';
import { formatTable, printAnswer, printToStderr } from '../output.ts';
import { formatBytes } from './bytes.ts';
import { describeEarlierData } from './earlier-data.ts';

interface Options {
  readonly dryRun?: boolean;
  readonly as?: string;
  readonly json?: boolean;
}

const NAMES: Readonly<Record<keyof Pruned['counts'], string>> = {
  workspaces: 'workspaces',
  artifacts: 'artifacts',
  runs: 'content of runs',
  requests: 'content of requests',
  entries: 'content of other ledger entries',
  sessions: 'sessions',
  notifications: 'delivered notifications',
  proofs: 'used proofs',
};

export function addPruneCommand(program: Command): void {
  program
    .command('prune')
    .description('delete data that is past its retention period')
    .option('--dry-run', 'show what would be removed, and change nothing')
    .addOption(createAsOption())
    .option('--json', 'print one JSON document: {dryRun, counts, bytes, kept, errors}')
    .addHelpText(
      'after',
      '\nExample:\n  mandate prune --dry-run\n\nWorkers prune every hour. Set the periods under "retention" in the configuration file; the defaults are workspaces: 7d, sessions: 30d, content: 400d.',
    )
    .action(runPrune);
}

async function runPrune({ dryRun = false, as, json = false }: Options): Promise<void> {
  const config = readConfig(process.env);
  await withStore(async (store) => {
    const by = dryRun ? '' : await requireOperator(as, 'prune', store);
    const pruned = await prune(store, config, { parts: ['rows', 'files'], isDryRun: dryRun, nowMs: Date.now(), by });
    printAnswer(json, { dryRun, ...pruned }, () => describePruned(pruned, dryRun));
    const earlier = json ? undefined : await describeEarlierData(store, config);
    if (earlier !== undefined) printToStderr(`${earlier.detail}; ${earlier.todo}`);
    process.exitCode = pruned.errors.length === 0 ? EXIT.ok : EXIT.failed;
  });
}

function describePruned({ counts, bytes, kept, errors }: Pruned, isDryRun: boolean): string {
  const sizes: Partial<Record<string, number>> = bytes;
  const rows = Object.entries(NAMES).flatMap(([part, name]) => {
    const [count, size] = [counts[part as keyof typeof NAMES], sizes[part]];
    return count === 0 ? [] : [[name, String(count), size === undefined ? '' : formatBytes(size)]];
  });
  const table = formatTable([isDryRun ? 'would remove' : 'removed', 'count', 'size'], rows, 'Nothing to remove.');
  const why = `Workspaces with undelivered work or an open action are kept (${kept.count}). Delete those that you do not need:`;
  const notes = [
    ...(kept.count === 0 ? [] : [why, ...kept.folders]),
    ...errors.map((error) => `Not removed: ${error}`),
  ];
  return [table, ...notes.map(escapeControls)].join('\n');
}
