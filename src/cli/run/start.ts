import type { Mandate, RunReport, RunState } from '../../client.ts';
import { awaitOpening, explainQueuedRun } from '../../client/run/await-opening.ts';
import { isNoServerConfigured, type Config } from '../../config/config.ts';
import type { RunContinuation, RunInput } from '../../contract/run/run.ts';
import { describePipelineChanges } from '../../policy/run/continuation.ts';
import { toEscapedJson, escapeControls, quoteIdForShell } from '../../values/plain-text.ts';
import type { Decider } from '../approval/decider.ts';
import { CommandError, EXIT, usageError } from '../errors.ts';
import { abbreviateNameList, printAnswer, printToStderr } from '../output.ts';
import { warnAboutStop } from '../access/reader.ts';
import { connect, requireTemporalData, withPermanentServer } from '../access/connect.ts';
import { FollowedRun } from './follow.ts';
import { resultText, summaryText } from './report-text.ts';
import { getPipelineName, type NamedStart } from '../../contract/run/named-pipeline.ts';

interface OutputOptions {
  /** Author of decisions at the prompt. Undefined if the command does not ask. */
  readonly decider?: Decider;
  readonly detach: boolean;
  readonly json: boolean;
}

interface NewRun extends OutputOptions {
  readonly who: string;
  readonly request: RunInput | RunContinuation | NamedStart;
  /** Adds lines of the pipeline file to problems that workers find. */
  readonly explain?: (error: unknown) => unknown;
  readonly runId: string;
  /** The first line of a task, which is followed briefly because the user did not write its pipeline. */
  readonly headline?: string;
}

/** An existing run; `true` means the only unfinished one. */
interface OldRun extends OutputOptions {
  readonly resume: string | true;
}

/** The options of `mandate run`. */
export type RunCommand = NewRun | OldRun;

/** Starts or finds the run and follows it until it ends or the user leaves. Sets the exit code. */
export async function attachToRun(config: Config, order: RunCommand): Promise<void> {
  const { decider, json } = order;
  if ('resume' in order && isNoServerConfigured(process.env)) requireTemporalData(config);
  const session = await connect(config, printToStderr);
  const followed = new FollowedRun({ config, session, decider, json });
  try {
    const { runId, isBrief } =
      'resume' in order
        ? await findRunToFollow(session.mandate, order.resume).then((run) => ({ ...run, isBrief: isTask(run) }))
        : { runId: await startDetached(session.mandate, order), isBrief: 'headline' in order };
    const report = await followed.follow(runId, isBrief);
    if (report === undefined) return;
    printAnswer(json, { type: 'report', ...report }, () => (isBrief ? resultText : summaryText)(report));
    process.exitCode = getRunExitCode(report);
  } finally {
    await followed.shutDown();
  }
}

/** Starts the run on a permanent server without following it. */
export async function startRunWithoutFollowing(config: Config, order: NewRun): Promise<void> {
  await withPermanentServer(config, async ({ mandate }) => {
    const started = await startRun(mandate, order);
    if ((await awaitOpening(mandate, started.runId)) === 'queued')
      printToStderr(escapeControls(explainQueuedRun(started.runId)));
    else if ('of' in order.request) await printPipelineChanges(mandate, started.runId);
    if (order.headline !== undefined) printToStderr(order.headline);
    printAnswer(
      order.json,
      started,
      () => `${started.runId}\nFollow the run with: mandate follow ${quoteIdForShell(started.runId)}`,
    );
  });
}

async function printPipelineChanges(mandate: Mandate, runId: string): Promise<void> {
  // The run has started, so its ID has to be printed even if it can't be read.
  const run = await mandate.show(runId).catch(() => undefined);
  if (run?.pipelineChanges !== undefined) printToStderr(escapeControls(describePipelineChanges(run.pipelineChanges)));
}

async function startRun(
  mandate: Mandate,
  { request, runId, explain = (error) => error }: NewRun,
): ReturnType<Mandate['start']> {
  try {
    return await mandate.start(request, { runId });
  } catch (error) {
    throw explain(error);
  }
}

async function startDetached(mandate: Mandate, order: NewRun): Promise<string> {
  const { request, runId, who, json, headline } = order;
  const { workflowId } = await startRun(mandate, order);
  const what = 'of' in request ? `continuing run ${request.of} from stage ${request.from}` : getPipelineName(request);
  printToStderr(
    headline ?? `Run ${escapeControls(runId)} (${escapeControls(what)}) started by ${escapeControls(who)}.`,
  );
  if (json) process.stdout.write(`${toEscapedJson({ type: 'started', runId, workflowId })}\n`);
  return runId;
}

/** Returns whether a run has the form that `mandate do` gives it. */
function isTask({ stages: [first, ...others] }: RunState): boolean {
  return first?.kind === 'agent' && first.name === 'task' && others.length === 0;
}

async function findRunToFollow(mandate: Mandate, idOrOnlyUnfinished: string | true): Promise<RunState> {
  await warnAboutStop(mandate);
  if (idOrOnlyUnfinished !== true) return mandate.show(idOrOnlyUnfinished);
  const open = (await mandate.runs({ limit: Infinity })).filter(
    ({ status }) => status === 'running' || status === 'paused',
  );
  const [only] = open;
  if (only !== undefined && open.length === 1) return only;
  if (only === undefined) throw new CommandError('UnknownRun', 'No unfinished run found. List runs with: mandate runs');
  throw usageError(
    `${open.length} runs are unfinished: ${abbreviateNameList(open.map(({ runId }) => runId))}. Choose one with: mandate run --resume RUN`,
    {
      field: 'resume',
      allowed: open.map(({ runId }) => runId),
    },
  );
}

export function getRunExitCode({ status }: RunReport): number {
  if (status === 'completed') return EXIT.ok;
  return status === 'rejected' ? EXIT.denied : EXIT.failed;
}
