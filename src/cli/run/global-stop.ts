import { setTimeout as sleep } from 'node:timers/promises';
import type { Command } from 'commander';
import { newId } from '../../lib/new-id.ts';
import { STOPPED } from '../../activities/run/operator-orders.ts';
import type { StandstillOutcome, StandstillView } from '../../client.ts';
import { proveStandstill } from '../../client/prove-order.ts';
import { escapeControls } from '../../policy/plain-text.ts';
import { readConfig } from '../../config/config.ts';
import { NO_REASON } from '../../policy/pause.ts';
import { requireOperator } from '../access/operator.ts';
import { hasAccessToWorkersStore, withExistingStore } from '../access/store.ts';
import { EXIT } from '../errors.ts';
import { attributeOrder } from '../order.ts';
import type { OrderOptions } from '../order.ts';
import { printAnswer } from '../output.ts';
import { withMandate } from '../access/session.ts';

// After this time, people have to stop the rest.
const STOPPED_WITHIN_MS = 3_000;
const LOOK_EVERY_MS = 250;

export function addStopAllCommand(program: Command): void {
  addGlobalOrderCommand(program, 'stop-all', 'stop all runs, agents, actions and decisions', 'stop').addHelpText(
    'after',
    '\nExample:\n  mandate stop-all --reason "refunds go astray"\n\nResume step by step with: mandate start-again\n\nExit codes: 0 everything is stopped, 3 refused or not everything has stopped',
  );
}

export function addResumeAfterStopAllCommand(program: Command): void {
  addGlobalOrderCommand(program, 'start-again', 'resume everything step by step after stop-all', 'start').addHelpText(
    'after',
    '\nExample:\n  mandate start-again --reason "found the cause"\n\nEach call resumes one step: first decisions, then effects, then runs.\n\nExit codes: 0 resumed, 3 refused',
  );
}

function addGlobalOrderCommand(program: Command, name: string, description: string, order: 'stop' | 'start'): Command {
  return program
    .command(name)
    .description(description)
    .option('--reason <text>', 'record this reason in the audit log', NO_REASON)
    .option('--as <user>', 'act as this user if MANDATE_TOKEN is not set (default: your login name)')
    .option('--json', 'print one JSON document: {outcome, message, standstill?, runs}')
    .action((options: OrderOptions) => stopEverythingOrResumeNextStep(order, options));
}

/** Stops everything or resumes the next step, and prints the state. */
export async function stopEverythingOrResumeNextStep(order: 'stop' | 'start', options: OrderOptions): Promise<void> {
  const { json = false } = options;
  const result = order === 'stop' ? await stopEverything(options) : await resumeNextStepAfterStop(options);
  printAnswer(json, result, () =>
    [escapeControls(result.message), ...(order === 'stop' ? result.runs.map(runStopText) : [])].join('\n'),
  );
  const isDone = ['accepted', 'unchanged', 'Recorded'].includes(result.outcome);
  process.exitCode = isDone && (order === 'start' || result.runs.every(hasRunStopped)) ? EXIT.ok : EXIT.denied;
}

type Result = StandstillView & Pick<StandstillOutcome, 'outcome' | 'message'>;

async function stopEverything(options: OrderOptions): Promise<Result> {
  const { reason = NO_REASON, as } = options;
  if (!hasAccessToWorkersStore(readConfig(process.env)))
    return sendGlobalOrder('stop', options, waitBrieflyUntilRunsStopped);
  // A stop in the database affects all processes immediately and needs no worker.
  return withExistingStore(async (store) => {
    const by = await requireOperator(as, 'stop-all', store);
    await store.globalStops.stopEverything({ orderId: newId(), by, reason, time: new Date().toISOString() });
    return {
      outcome: 'accepted',
      message: STOPPED,
      ...(await waitBrieflyUntilRunsStopped(() => store.globalStops.readGlobalStopView())),
    };
  });
}

function resumeNextStepAfterStop(options: OrderOptions): Promise<Result> {
  return sendGlobalOrder('start', options, (look) => look());
}

async function sendGlobalOrder(
  order: 'stop' | 'start',
  { reason = NO_REASON, as }: OrderOptions,
  watch: (look: () => Promise<StandstillView>) => Promise<StandstillView>,
): Promise<Result> {
  const wanted = attributeOrder(as, { order, reason }, proveStandstill);
  return withMandate(async (mandate) => {
    const { outcome, message } = await mandate.orderAll(wanted);
    // Without a worker, the state is unknown.
    return { outcome, message, ...(outcome === 'Recorded' ? { runs: [] } : await watch(() => mandate.standstill())) };
  });
}

async function waitBrieflyUntilRunsStopped(look: () => Promise<StandstillView>): Promise<StandstillView> {
  for (const giveUpAt = Date.now() + STOPPED_WITHIN_MS; ; await sleep(LOOK_EVERY_MS)) {
    const view = await look();
    if (view.runs.every(hasRunStopped) || Date.now() >= giveUpAt) return view;
  }
}

type Run = StandstillView['runs'][number];

function hasRunStopped({ working, begun }: Run): boolean {
  return working.length + begun.length === 0;
}

function runStopText(run: Run): string {
  const { runId, pipeline, working, begun } = run;
  const name = `${pipeline} ${runId}`;
  if (hasRunStopped(run)) return `stopped      ${escapeControls(name)}`;
  const why = [
    ...working.map(
      ({ agent, where }) =>
        `the program of agent ${agent} may still be running (${where}); end the program on that machine`,
    ),
    ...begun.map(({ kind, draftId }) => `${kind} ${draftId} is still running`),
  ];
  return `NOT STOPPED  ${escapeControls(`${name}: ${why.join('; ')}`)}`;
}
