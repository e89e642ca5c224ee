import type { Command } from 'commander';
import { newId } from '../../lib/new-id.ts';
import { isAnswerLate, pauseActiveRun, waitBrieflyForRunningWork } from '../../activities/run/pause-without-worker.ts';
import { proveOrder } from '../../client/prove-order.ts';
import { readConfig } from '../../config/config.ts';
import { runWorkflowId } from '../../contract/ids.ts';
import { omitUndefined } from '../../contract/omit-undefined.ts';
import type { IncomingOrder, RunOrderAnswer } from '../../contract/run/order.ts';
import { findEnvironment } from '../../dev/environment.ts';
import { toPauseTarget, describeTarget, NO_REASON, resumeCommand } from '../../policy/pause.ts';
import type { CallsTarget } from '../../policy/pause.ts';
import { escapeControls } from '../../policy/plain-text.ts';
import { runAsOperator, verifyOperatorOnDatabase } from '../access/operator.ts';
import { hasAccessToWorkersStore, withExistingStore } from '../access/store.ts';
import { parseLimitTarget } from '../dispatch/limits-show.ts';
import type { ChoiceOptions } from '../dispatch/limits-show.ts';
import { pauseText, parseReason } from '../dispatch/pause-text.ts';
import { usageError } from '../errors.ts';
import { runOrder, attributeOrder } from '../order.ts';
import type { OrderOptions } from '../order.ts';
import { printAnswer } from '../output.ts';
import { stopEverythingOrResumeNextStep } from './global-stop.ts';

export const NOTES =
  'The personal token in MANDATE_TOKEN or MANDATE_TOKEN_FILE proves who you are. Without a token, the command is accepted only if Mandate trusts all its users: with "mandate dev" or MANDATE_TRUST_NAMESPACE=yes.\n\nExit codes: 0 done, 3 refused';

export function addPauseCommand(program: Command): void {
  addControlCommand(program, 'pause', 'pause a run, or with options an agent or everything').addHelpText(
    'after',
    `\nExamples:\n  mandate pause 5062745219882361 --reason "wrong branch"\n  mandate pause --tool social_post --reason "wrong campaign"\n  mandate pause --all\n\nList pauses with: mandate paused\n\n${NOTES}`,
  );
}

export function addResumeCommand(program: Command): void {
  addControlCommand(program, 'resume', 'resume a paused run, agent, kind or everything').addHelpText(
    'after',
    `\nExamples:\n  mandate resume 5062745219882361\n  mandate resume --tool social_post\n\n${NOTES}`,
  );
}

export function addRevokeRunCommand(program: Command): void {
  addRunOrderCommand(program, 'revoke', "stop a run's agents immediately");
}

export function addCancelRunCommand(program: Command): void {
  addRunOrderCommand(program, 'cancel', 'cancel a run; running actions are completed');
}

export function addOrderOptions(command: Command): Command {
  return command
    .option('--reason <text>', 'record this reason in the audit log (default: none)')
    .option('--as <user>', 'act as this user if MANDATE_TOKEN is not set (default: your login name)');
}

function addRunOrderCommand(program: Command, order: 'revoke' | 'cancel', description: string): void {
  addOrderOptions(
    program.command(order).description(description).argument('<run>', 'id of the run, from: mandate runs'),
  )
    .option('--json', 'print one JSON document: {runId, outcome, status, message, goesOn}')
    .addHelpText('after', `\nExample:\n  mandate ${order} 5062745219882361 --reason "wrong branch"\n\n${NOTES}`)
    .action((runId: string, options: OrderOptions) => orderRun(order, runId, options));
}

interface ScopeOptions extends OrderOptions, ChoiceOptions {
  readonly executors?: true;
  readonly all?: true;
}

function addControlCommand(program: Command, order: 'pause' | 'resume', description: string): Command {
  const command = program.command(order).description(description);
  return addOrderOptions(command.argument('[run]', 'id of the run, from: mandate runs'))
    .option(
      '--tool <kind>',
      `${order} actions of this kind; with --agent, only the actions of that agent (default: none)`,
    )
    .option('--agent <id>', `${order} the programs and actions of this agent in all runs (default: none)`)
    .option('--executors', `${order} all executors, which execute approved actions`)
    .option(
      '--all',
      order === 'pause'
        ? 'pause all runs, agents, actions and decisions'
        : 'resume the next step after "pause --all": decisions, effects or runs',
    )
    .option('--json', 'print one JSON document; for a run: {runId, outcome, status, message, goesOn}')
    .action(async (runId: string | undefined, options: ScopeOptions) => {
      const { tool, agent, executors, all } = options;
      const scopes = [runId, tool ?? agent, executors, all].filter((each) => each !== undefined);
      if (scopes.length !== 1) {
        const message = `"mandate ${order}" needs exactly one target: a run, --tool or --agent or both, --executors, or --all.`;
        throw usageError(message, {
          field: 'run',
          hint: 'List runs with "mandate runs", and everything that is paused with: mandate paused',
        });
      }
      if (all) return stopEverythingOrResumeNextStep(order === 'pause' ? 'stop' : 'start', options);
      if (runId !== undefined) return orderRun(order, runId, options);
      return changePause(order, executors ? { scope: 'executors' } : toPauseTarget(parseLimitTarget(options)), options);
    });
}

async function changePause(
  order: 'pause' | 'resume',
  target: CallsTarget,
  { as, json = false, ...options }: OrderOptions,
): Promise<void> {
  const reason = parseReason(options.reason);
  const name = describeTarget(target);
  const result = await runAsOperator(as, order, async ({ pauses }, by) => {
    const its = { by, reason, time: new Date().toISOString() };
    if (order === 'resume') {
      const ended = await pauses.resume(target, its);
      const message = ended === undefined ? `Not paused: ${name}.` : `Resumed ${name}; paused ${pauseText(ended)}.`;
      return { outcome: ended === undefined ? 'unchanged' : 'accepted', message, goesOn: [] };
    }
    const { first, pause } = await pauses.pause(target, its);
    const message = `Paused ${name}${first ? '' : ` already, ${pauseText(pause)}`}. Resume with: ${resumeCommand(target)}`;
    return {
      outcome: first ? 'accepted' : 'unchanged',
      message,
      goesOn: await waitBrieflyForRunningWork(target, pauses),
    };
  });
  printPauseResult(json, { ...target, ...result }, result.message);
}

async function orderRun(order: RunOrderName, runId: string, options: OrderOptions): Promise<void> {
  const { reason, as, json = false } = options;
  const wanted = { order, ...omitUndefined({ reason }) };
  const request = { orderId: newId(), ...attributeOrder(as, wanted, (token) => proveOrder(token, runId, wanted)) };
  const hasDatabase = hasAccessToWorkersStore(readConfig(process.env));

  const paused = order === 'pause' && hasDatabase ? await pauseRunInDatabase(runId, options) : undefined;
  if (paused !== undefined) {
    printPauseResult(json, { runId, ...paused }, `Run ${runId} is paused. ${paused.message}`);
    return trySignalPause(runId, request);
  }
  await runOrder({ runId }, json, async (mandate, environment) => {
    const end = ENDED[order];
    if (end === undefined || !hasDatabase || environment.source === 'api') return mandate.operate(runId, request);
    const { sendRunOrder } = await import('../../client/run/operate.ts');
    const answer = sendRunOrder(environment.client, runId, request, ANSWERED_WITHIN_MS);
    // Without a worker, the run is revoked or cancelled later. Until then it must not continue.
    const stopped = (await isAnswerLate(answer)) ? await pauseRunInDatabase(runId, options) : undefined;
    const outcome = await answer;
    if (outcome.outcome !== 'Recorded' || stopped === undefined) return outcome;
    const message = `The run will be ${end} when a worker runs. Start a worker with: mandate worker`;
    return { ...stopped, ...outcome, message };
  });
}

type RunOrderName = 'pause' | 'resume' | 'revoke' | 'cancel';
const ENDED: Partial<Record<RunOrderName, string>> = { revoke: 'revoked', cancel: 'cancelled' };

/**
 * Pauses a run without a worker. Returns undefined if only its workflow can answer: the run has not started, has ended
 * or is being cancelled, or the order is refused.
 */
async function pauseRunInDatabase(
  runId: string,
  { as, reason = NO_REASON }: OrderOptions,
): Promise<RunOrderAnswer | undefined> {
  return withExistingStore(async (store) => {
    const operator = await verifyOperatorOnDatabase(as, store);
    return operator.ok ? pauseActiveRun(runId, { by: operator.by, reason }, store) : undefined;
  });
}

/**
 * Also sends the pause to the workflow. Otherwise, an earlier order to resume that no worker has read yet would end it.
 */
async function trySignalPause(runId: string, { order: _order, ...request }: IncomingOrder): Promise<void> {
  const environment = await findEnvironment(readConfig(process.env), process.env).catch(() => undefined);
  if (environment === undefined) return;
  try {
    await environment.client.workflow.getHandle(runWorkflowId(runId)).signal('pause', request);
  } catch {
    // The pause in the database is sufficient.
  } finally {
    await environment.close();
  }
}

const ANSWERED_WITHIN_MS = 2_000;

/** The scope of a pause and everything that is still running. */
interface PauseResult {
  readonly [name: string]: unknown;
  readonly goesOn: readonly string[];
}

function printPauseResult(json: boolean, result: PauseResult, text: string): void {
  const goesOn = result.goesOn.map((each) => `  ${escapeControls(each)}`);
  printAnswer(json, result, () =>
    [escapeControls(text), ...(goesOn.length === 0 ? [] : ['Not stopped yet:', ...goesOn])].join('\n'),
  );
}
