import { once } from 'node:events';
import type { Mandate } from '../../client/mandate.ts';
import type { Config } from '../../config/config.ts';
import type { Cost } from '../../contract/agent/model-cost.ts';
import type { DryRunPlan } from '../../contract/run/dry-run.ts';
import type { NamedStart } from '../../contract/run/named-pipeline.ts';
import type { RunInput } from '../../contract/run/run.ts';
import { errorMessage } from '../../contract/text.ts';
import { listPlanLines } from '../../display/plan/list-text.ts';
import { WorkEvent } from '../../display/review/activity.ts';
import { costText } from '../../display/run/cost-text.ts';
import {
  describeRealRun,
  describeRefusedProposal,
  describeVerdicts,
  REFUSED_HEADING,
} from '../../display/run/dry-run-text.ts';
import { waitAtMost } from '../../lib/wait.ts';
import { quoteLines } from '../../policy/review/values-text.ts';
import { countText } from '../../values/count-text.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { escapeControls, quoteIdForShell } from '../../values/plain-text.ts';
import { isZone } from '../../values/wall-time.ts';
import { connect } from '../access/connect.ts';
import { withReader } from '../access/reader.ts';
import { hasAccessToWorkersStore } from '../access/store.ts';
import { EXIT } from '../errors.ts';
import { printAnswer, printToStderr } from '../output.ts';

export interface NewDryRun {
  readonly request: RunInput | NamedStart;
  readonly runId: string;
  /** Adds lines of the pipeline file to problems that workers find. */
  readonly explain?: (error: unknown) => unknown;
}

// The exit codes of shells.
const EXIT_BY_SIGNAL = { SIGINT: 130, SIGTERM: 143, SIGHUP: 129 };
const CANCEL_WITHIN_MS = 20_000;

const MISSING_FACTS =
  "This terminal can't show the steps' facts. Read them in the web UI, or connect with MANDATE_URL.";

/** Starts a dry run and prints its plan. Unlike a real run, it's cancelled if the user leaves. */
export async function planAndPrint(config: Config, start: NewDryRun, json: boolean): Promise<void> {
  const { request, runId, explain = (error) => error } = start;
  const session = await connect(config, printToStderr);
  const { mandate } = session;
  const listening = new AbortController();
  const interrupted = waitForInterruption(listening.signal);
  try {
    await mandate.start({ ...request, dryRun: true }, { runId }).catch((error) => Promise.reject(explain(error)));
    printToStderr(`Planning in dry run ${escapeControls(runId)} ...`);
    const ended = mandate.result(runId);
    // If this fails, so does the wait for the result.
    const telling = printStalls(mandate, runId, listening.signal).catch(() => undefined);
    const exitCode = await Promise.race([ended.then(() => undefined), interrupted]);
    // A second Ctrl-C ends the process at once.
    listening.abort();
    await telling;
    if (exitCode !== undefined) {
      process.exitCode = exitCode;
      return await cancelDryRun(mandate, runId, config.token === undefined ? request.requester : undefined, ended);
    }
    const { display, ...plan } = await readPlan(mandate, runId, config);
    printAnswer(json, plan, () => formatPlan({ ...plan, ...(display && { display }) }));
    process.exitCode = plan.error === undefined ? EXIT.ok : EXIT.failed;
  } finally {
    listening.abort();
    await session.close();
  }
}

/** Returns the exit code for the signal, or undefined once `signal` ends the wait. */
function waitForInterruption(signal: AbortSignal): Promise<number | undefined> {
  const waits = Object.entries(EXIT_BY_SIGNAL).map(([name, code]) => once(process, name, { signal }).then(() => code));
  return Promise.race(waits).catch(() => undefined);
}

async function printStalls(mandate: Mandate, runId: string, signal: AbortSignal): Promise<void> {
  for await (const { type, body } of mandate.follow(runId, { signal })) {
    const event = type === 'agent.event' ? WorkEvent.safeParse(body).data : undefined;
    if (event?.event === 'stalled') printToStderr(escapeControls(event.message));
  }
}

/**
 * Waits for the end, because an embedded server stops with this process, and would continue the run next time. An order
 * that names its author isn't signed, so `by` is only for a user without a token.
 */
async function cancelDryRun(
  mandate: Mandate,
  runId: string,
  by: string | undefined,
  ended: Promise<unknown>,
): Promise<void> {
  printToStderr('Cancelling the dry run ...');
  const cancel = async (): Promise<string | undefined> => {
    const order = { order: 'cancel', reason: 'mandate plan was interrupted', ...omitUndefined({ by }) } as const;
    const { outcome, message } = await mandate.operate(runId, order);
    if (outcome === 'Invalid' || outcome === 'NotAnOperator') return message;
    await ended;
    return undefined;
  };
  const problem = await waitAtMost(cancel().catch(errorMessage), CANCEL_WITHIN_MS, 'No worker has confirmed its end.');
  if (problem === undefined) return printToStderr('The dry run was cancelled.');
  printToStderr(escapeControls(`${problem} Cancel it with: mandate cancel ${quoteIdForShell(runId)}`));
}

/** Facts never pass through Temporal, so they may need the database. */
async function readPlan(mandate: Mandate, runId: string, config: Config): Promise<DryRunPlan> {
  const { timeZone } = new Intl.DateTimeFormat().resolvedOptions();
  const options = isZone(timeZone) ? { zone: timeZone } : {};
  const plan = await mandate.dryRunPlan(runId, options);
  if (plan.omitsFacts !== true || !hasAccessToWorkersStore(config)) return plan;
  // The database may be down, or belong to another installation.
  return withReader((reader) => reader.dryRunPlan(runId, options), { prefersStore: true, config }).catch(() => plan);
}

function formatPlan(plan: DryRunPlan): string {
  const { runId, title, error, refused, warnings = [], cost, omitsFacts } = plan;
  const refusals = refused.map((each) => `- ${describeRefusedProposal(each)}`);
  const paragraphs = [
    [escapeControls(title)],
    listAgentLines(plan),
    describeVerdicts(plan),
    refusals.length === 0 ? [] : [`${REFUSED_HEADING}:`, ...refusals].map(escapeControls),
    warnings.map(({ text }) => `Warning: ${escapeControls(text)}`),
    omitsFacts ? [MISSING_FACTS] : [],
    [
      error === undefined ? describeRealRun(plan) : `There is no plan. ${escapeControls(error)}`,
      ...(cost === undefined ? [] : [formatCost(cost)]),
      `Operators and the pipeline's owners can see what the model was told and said with: mandate logs ${quoteIdForShell(runId)}`,
    ],
  ];
  return paragraphs.flatMap((lines) => (lines.length === 0 ? [] : lines.join('\n'))).join('\n\n');
}

function formatCost(cost: Cost): string {
  const tokens = cost.usd === undefined ? '' : ` for ${countText(cost.tokens, 'token')}`;
  return `Cost: ${costText(cost)}${tokens}`;
}

function listAgentLines({ title, display, explanation }: DryRunPlan): string[] {
  // No step is skipped, which is all that the action would tell.
  if (display !== undefined)
    return listPlanLines(display, { title, action: { kind: 'plan', target: {}, payload: {} } });
  return explanation === '' ? [] : ['The agent planned no actions:', quoteLines(explanation)];
}
