import { setTimeout as sleep } from 'node:timers/promises';
import type { Command } from 'commander';
import type { Config } from '../../config/config.ts';
import type { PauseOutcome, PauseTarget } from '../../client/orders.ts';
import type { Reader } from '../../client/reader.ts';
import type { RunStopProgress } from '../../contract/global-stop.ts';
import { isTaken } from '../../contract/orders.ts';
import { findRunningWork, toPauseTarget, toReasonLine } from '../../policy/pause.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { redactSecrets } from '../../values/secrets.ts';
import { withReader } from '../access/reader.ts';
import { readOrderedTarget, type ChoiceOptions } from '../dispatch/limits-show.ts';
import { parseReason } from '../dispatch/pause-text.ts';
import { readConfigForOrder } from '../access/stop-config.ts';
import { EXIT, usageError } from '../errors.ts';
import { addOrderOptions, giveOrder, printOrderAnswer, type OrderOptions } from '../order.ts';
import { printAnswer, printToStderr } from '../output.ts';
import { NOTES } from './operate.ts';
import { resolveId } from '../ids.ts';
import { localizeTimes } from '../times.ts';

type Change = 'pause' | 'resume';

const REACH = "Hooks that can't reach this server, for example on another machine, still let allowed calls run.";

/** Pauses or resumes a target. All commands that do so call this. */
export function orderPause(
  command: string,
  change: Change,
  target: PauseTarget,
  { as, reason }: OrderOptions,
  config: Config,
): Promise<PauseOutcome> {
  // An emergency stop and the pause of a run are never refused for their reason, which may be a pasted alert.
  const isRunPause = change === 'pause' && target.scope === 'run';
  const line = isRunPause ? toReasonLine(reason) : command === 'stop-all' ? toReasonLine(reason, 490) : reason;
  const options = line === undefined ? {} : { reason: parseReason(line) };
  const wholeReason = isRunPause && line !== undefined ? redactSecrets(reason ?? '') : undefined;
  return giveOrder(command, as, (orders) => orders[change](target, options), { config, wholeReason });
}

export function addPauseCommand(program: Command): void {
  addTargetCommand(program, 'pause', 'pause a run, an agent, a tool or everything').addHelpText(
    'after',
    `\nExamples:\n  mandate pause 5062745219882361 --reason "wrong branch"\n  mandate pause --tool social_post --reason "wrong campaign"\n  mandate pause --all\n\nList pauses with: mandate paused\n\n${NOTES}`,
  );
}

export function addResumeCommand(program: Command): void {
  addTargetCommand(program, 'resume', 'resume a run, an agent, a tool or everything').addHelpText(
    'after',
    `\nExamples:\n  mandate resume 5062745219882361\n  mandate resume --tool social_post\n\n${NOTES}`,
  );
}

export function addStopAllCommand(program: Command): void {
  addGlobalCommand(program, 'stop-all', 'pause', 'stop all runs, agents, actions and decisions').addHelpText(
    'after',
    '\nExample:\n  mandate stop-all --reason "refunds go to the wrong accounts"\n\nResume step by step with: mandate start-again\n\nExit codes: 0 everything is stopped, 3 refused or not everything has stopped',
  );
}

export function addStartAgainCommand(program: Command): void {
  addGlobalCommand(program, 'start-again', 'resume', 'resume everything step by step after stop-all').addHelpText(
    'after',
    '\nExample:\n  mandate start-again --reason "found the cause"\n\nRun this once for each step: first decisions, then approved actions, then agents and runs.\nAt any step, stop everything again with: mandate stop-all\n\nExit codes: 0 resumed, 3 refused',
  );
}

function addGlobalCommand(program: Command, name: string, change: Change, description: string): Command {
  return addOrderOptions(program.command(name).description(description))
    .option('--json', 'print one JSON document: {outcome, message, standstill?, runs}')
    .action(async (options: OrderOptions) => changeEverything(name, change, options, await readConfigForOrder(change)));
}

interface TargetOptions extends OrderOptions, ChoiceOptions {
  readonly executors?: true;
  readonly all?: true;
}

function addTargetCommand(program: Command, change: Change, description: string): Command {
  const command = program.command(change).description(description);
  return addOrderOptions(command.argument('[run]', 'ID of the run, from: mandate runs'))
    .option('--tool <name>', `${change} this tool or action kind; with --agent, only for that agent (default: none)`)
    .option('--agent <id>', `${change} this agent's processes and actions in all runs (default: none)`)
    .option('--executors', `${change} all executors, which execute approved actions`)
    .option(
      '--all',
      change === 'pause'
        ? 'pause all runs, agents, actions and decisions'
        : 'resume the next step after "pause --all": decisions, actions or runs',
    )
    .option('--json', 'print one JSON document; for a run: {runId, outcome, status, message, goesOn}')
    .action(async (given: string | undefined, options: TargetOptions) => {
      const config = await readConfigForOrder(change);
      const typed = await parseTarget(change, given, options, config);
      const run = given && (await resolveId(given, 'run', 'change', config));
      const target = run === undefined ? typed : ({ scope: 'run', run } as const);
      if (target.scope === 'everything') return changeEverything(change, change, options, config);
      const {
        pause: _pause,
        changed: _changed,
        ...answer
      }: PauseOutcome & { changed?: boolean } = await orderPause(change, change, target, options, config);
      const isStopping = change === 'pause' && (answer.goesOn?.length ?? 0) > 0;
      const rest = isStopping && {
        goesOn: await waitBriefly(
          async (reader) => findRunningWork(target, await reader.pauses()),
          (running) => running.length === 0,
          config,
        ),
      };
      const document = { ...(run === undefined ? target : { runId: run }), ...answer, ...rest };
      // After a resume, running work is expected, so only the JSON lists it.
      printOrderAnswer(options.json, change === 'resume' ? { ...document, goesOn: [] } : document, document);
      if (change === 'pause' && run === undefined && isTaken(answer) && !options.json) {
        printToStderr(REACH);
        await printWarnings(options, config);
      }
    });
}

async function printWarnings(options: ChoiceOptions, config: Config): Promise<void> {
  const { warnAboutPause } = await import('./pause-warnings.ts');
  await warnAboutPause(options, config);
}

async function parseTarget(
  change: Change,
  run: string | undefined,
  options: TargetOptions,
  config: Config,
): Promise<PauseTarget> {
  const { tool, agent, executors, all } = options;
  if ([run, tool ?? agent, executors, all].filter((each) => each !== undefined).length !== 1) {
    const message = `"mandate ${change}" needs exactly one target: a run, --tool or --agent or both, --executors, or --all.`;
    throw usageError(message, {
      field: 'run',
      hint: 'List runs with "mandate runs", and everything that is paused with: mandate paused',
    });
  }
  if (run !== undefined) return { scope: 'run', run };
  if (all) return { scope: 'everything' };
  return executors ? { scope: 'executors' } : toPauseTarget(await readOrderedTarget(change, options, config));
}

/** Stops everything or resumes the next step, and prints how far each run has stopped. */
async function changeEverything(command: string, change: Change, options: OrderOptions, config: Config): Promise<void> {
  const { outcome, message } = await orderPause(command, change, { scope: 'everything' }, options, config);
  const isDone = (runs: readonly RunStopProgress[]): boolean => change === 'resume' || runs.every(hasStopped);
  // Without a worker, the state is unknown.
  const view =
    outcome === 'Recorded'
      ? { runs: [] }
      : await waitBriefly(
          (reader) => reader.standstill(),
          ({ runs }) => isDone(runs),
          config,
        );
  printAnswer(options.json ?? false, { outcome, message, ...view }, () =>
    [escapeControls(localizeTimes(message)), ...(change === 'pause' ? view.runs.map(runStopText) : [])].join('\n'),
  );
  if (change === 'pause' && isTaken({ outcome }) && !options.json) await printWarnings({}, config);
  process.exitCode = isTaken({ outcome }) && isDone(view.runs) ? EXIT.ok : EXIT.denied;
}

// Programs are halted within two seconds. After this time, people have to stop the rest.
const STOPPED_WITHIN_MS = 3_000;
const LOOK_EVERY_MS = 250;

/** Returns what `look` finds once it is final, or after a few seconds. */
function waitBriefly<T>(
  look: (reader: Reader) => Promise<T>,
  isFinal: (found: T) => boolean,
  config: Config,
): Promise<T> {
  return withReader(
    async (reader) => {
      for (const giveUpAt = Date.now() + STOPPED_WITHIN_MS; ; await sleep(LOOK_EVERY_MS)) {
        const found = await look(reader);
        if (isFinal(found) || Date.now() >= giveUpAt) return found;
      }
    },
    { prefersStore: true, config },
  );
}

function hasStopped({ working, begun }: RunStopProgress): boolean {
  return working.length + begun.length === 0;
}

function runStopText(run: RunStopProgress): string {
  const { runId, pipeline, working, begun } = run;
  const name = `${pipeline} ${runId}`;
  if (hasStopped(run)) return `stopped      ${escapeControls(name)}`;
  const why = [
    ...working.map(
      ({ agent, where }) => `agent ${agent} may still be running (${where}); stop its process on that machine`,
    ),
    ...begun.map(({ kind, draftId }) => `${kind} ${draftId} is still running`),
  ];
  return `NOT STOPPED  ${escapeControls(`${name}: ${why.join('; ')}`)}`;
}
