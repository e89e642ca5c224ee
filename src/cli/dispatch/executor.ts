import { setTimeout as sleep } from 'node:timers/promises';
import { InvalidArgumentError, type Command } from 'commander';
import type { Reader } from '../../client/reader.ts';
import { readConfig } from '../../config/config.ts';
import { DURATION_EXAMPLES, parseDurationToSeconds } from '../../values/duration.ts';
import { isTaken } from '../../contract/orders.ts';
import { escapeControls } from '../../values/plain-text.ts';
import type { ExecutorStatus } from '../../store/dispatch/executors.ts';
import type { Store } from '../../store/open.ts';
import { warnAboutStop, withReader } from '../access/reader.ts';
import { EXIT } from '../errors.ts';
import { printAnswer, colors, printToStderr, formatTable } from '../output.ts';
import { formatLocalTime } from '../times.ts';
import { listRunningActions, runningActionsText, type RunningAction } from './running-actions.ts';
import { readConfigToStop } from '../access/stop-config.ts';
import { withStore } from '../access/store.ts';
import { createAsOption } from '../access/current-user.ts';
import { addOrderOptions, printOrderAnswer, type OrderOptions } from '../order.ts';
import { orderPause } from '../run/pause.ts';
import { pauseTextWithResumeCommand } from './pause-text.ts';

export function addExecutorCommands(program: Command): void {
  const executor = program.command('executor').description('pause, resume or show the executors on all machines');
  executor
    .command('start')
    .description('resume all executors')
    .addOption(createAsOption())
    .option('--json', 'print one JSON document: {outcome, by, reason, since}')
    .addHelpText('after', '\nExample:\n  mandate executor start')
    .action(resumeExecutors);
  addOrderOptions(executor.command('stop'))
    .description('pause all executors and wait for running actions')
    .option(
      '--wait <seconds>',
      'wait at most this long for running actions (default: unlimited)',
      parseWaitOptionToSeconds,
    )
    .option('--json', 'print one JSON document: {outcome, by, reason, since, begun}')
    .addHelpText(
      'after',
      '\nExamples:\n  mandate executor stop --reason "the registry is down"\n  mandate executor stop --wait 60\n\nExit codes: 0 if no action is running, 3 if actions are still running',
    )
    .action(drainExecutors);
  executor
    .command('status')
    .description('show executors, action counts and pauses')
    .option('--json', 'print one JSON document: {alive, counters, pause}')
    .addHelpText(
      'after',
      '\nExample:\n  mandate executor status\n\nExit codes: 0 if actions can be executed, 3 if no executor is running or all actions are paused',
    )
    .action(printExecutorStatus);
}

const EXECUTORS = { scope: 'executors' } as const;

async function resumeExecutors(options: OrderOptions): Promise<void> {
  const answer = await orderPause('executor start', 'resume', EXECUTORS, options, readConfig(process.env));
  const outcome = answer.outcome === 'accepted' ? 'started' : answer.outcome;
  printOrderAnswer(options.json, answer, { outcome, ...answer.pause });
  await withReader(warnAboutHolds, { prefersStore: true });
}

async function warnAboutHolds(reader: Reader): Promise<void> {
  await warnAboutStop(reader);
  const pause = (await reader.pauses()).find(({ scope, tool }) => scope === 'tool' && tool === undefined);
  if (pause !== undefined)
    printToStderr(`Actions are still on hold: all actions are paused ${pauseTextWithResumeCommand(pause)}`);
}

const LOOK_MS = 500;
const TELL_EVERY_MS = 10_000;

async function drainExecutors({ wait = Infinity, ...options }: OrderOptions & { wait?: number }): Promise<void> {
  const config = await readConfigToStop();
  return withStore(async (store) => {
    const answer = await orderPause('executor stop', 'pause', EXECUTORS, options, config);
    if (!isTaken(answer)) return printOrderAnswer(options.json, answer);
    const begun = await waitForRunningActions(store, Date.now() + wait * 1_000);
    const outcome = answer.outcome === 'accepted' ? 'stopped' : answer.outcome;
    printAnswer(options.json ?? false, { outcome, ...answer.pause, begun }, () =>
      [escapeControls(answer.message), ...(begun.length === 0 ? [] : [runningActionsText(begun)])].join('\n'),
    );
    process.exitCode = begun.length === 0 ? EXIT.ok : EXIT.denied;
  }, config);
}

/** Waits until running actions have ended. Returns those that are still running at `giveUpAt`. */
async function waitForRunningActions(store: Store, giveUpAt: number): Promise<RunningAction[]> {
  for (let tellAt = 0; ;) {
    // Waits first, so that a claim made at the same moment is visible.
    await sleep(LOOK_MS);
    const begun = await listRunningActions(store);
    if (begun.length === 0 || Date.now() >= giveUpAt) return begun;
    if (Date.now() < tellAt) continue;
    printToStderr(runningActionsText(begun));
    tellAt = Date.now() + TELL_EVERY_MS;
  }
}

function parseWaitOptionToSeconds(text: string): number {
  const trimmed = text.trim();
  const seconds = /^\d{1,6}$/.test(trimmed) ? Number(trimmed) : parseDurationToSeconds(trimmed);
  if (seconds !== undefined) return seconds;
  throw new InvalidArgumentError(`Use a number of seconds for --wait, or ${DURATION_EXAMPLES}.`);
}

async function printExecutorStatus({ json = false }: { json?: boolean }): Promise<void> {
  const status = await withStore(({ executors }) => executors.readStatus(new Date().toISOString()));
  printAnswer(json, status, () => executorStatusText(status));
  process.exitCode = status.alive.length > 0 && status.pause === null ? EXIT.ok : EXIT.denied;
}

function executorStatusText({ alive, counters, pause }: ExecutorStatus): string {
  const executors = formatTable(
    ['executor', 'process', 'since'],
    alive.map(({ host, pid, startedAt }) => [host, String(pid), formatLocalTime(startedAt)]),
    'No executor is running. Start an executor with: mandate worker --roles executor',
  );
  const drafts = Object.entries(counters).map(([name, count]) => `${count} ${name}`);
  const parts = [executors, `Actions: ${drafts.join(', ')}.`];
  if (pause !== null) parts.push(colors.yellow(`Paused ${pauseTextWithResumeCommand(pause)}`));
  return parts.join('\n\n');
}
