import { WorkflowFailedError } from '@temporalio/client';
import { ApplicationFailure } from '@temporalio/common';
import { expandNamedStart, listStartable, requireStartable } from '../activities/run/named-start.ts';
import { createInvalidInputError, MandateError, rejectLargeIntegers } from '../client/error.ts';
import { isRefusal } from '../client/run/refused-start.ts';
import type { AnswerOf } from '../contract/api.ts';
import { runWorkflowId } from '../contract/ids.ts';
import type { Fault } from '../contract/issues.ts';
import type { NamedStart } from '../contract/run/named-pipeline.ts';
import type { Pipeline } from '../contract/run/pipeline.ts';
import { validateRunRequest } from '../policy/run/admission.ts';
import { isSameNamedStart } from '../policy/run/named-start.ts';
import type { RunRecord } from '../policy/run/record.ts';
import { findFinalAnswer } from '../policy/run/report.ts';
import { validateRunWorkflowId } from '../policy/run/run-id.ts';
import { omitUndefined } from '../values/omit-undefined.ts';
import type { ServerOptions } from './routes.ts';

type NamedRun = AnswerOf<'namedRun'>;
type Owner = Pick<NamedStart, 'pipeline' | 'requester'>;

/** A conflict over HTTP. Its type is the one that a Temporal client gets for a used ID. */
export class UsedRunId extends MandateError {
  constructor(runId: string, reason: string) {
    super('InvalidInput', `Run ${runId} already exists. ${reason} To start a new run, use another ID.`);
  }
}

/** Leaves out disabled pipelines. */
export async function listStartablePipelines(starter: string, options: ServerOptions): Promise<Pipeline[]> {
  return (await listStartable(starter, options)).flatMap(({ pipeline }) => pipeline ?? []);
}

/** Starts a run for an authenticated requester, unless they already have. Returns its current status. */
export async function startNamedRun(request: NamedStart, runId: string, options: ServerOptions): Promise<NamedRun> {
  await requireStartable(request, runId, options).catch(rethrowForClient);
  if ((await findRun(request, runId, options)) === undefined) {
    try {
      await startNewRun(request, runId, options);
    } catch (error) {
      // A simultaneous start may have taken the ID, or the last free place.
      if (!(error instanceof MandateError) || (await findRun(request, runId, options)) === undefined) throw error;
    }
  }
  // Waits until a worker has opened the run, and throws the reason if it refuses.
  await options.mandate.show(runId).catch(rethrowRefusal);
  requireSameStart(request, runId, await findRun(request, runId, options));
  return describeRun(runId, options);
}

/** Doesn't reveal whether someone else has a run with this ID. */
export async function readOwnRun(owner: Owner, runId: string, options: ServerOptions): Promise<NamedRun> {
  if (isOwnRun(owner, await findRun(owner, runId, options))) return describeRun(runId, options);
  throw new MandateError(
    'UnknownRun',
    'Mandate has no run of this pipeline from you with this ID. Check both, or send the start again.',
  );
}

async function startNewRun(request: NamedStart, runId: string, options: ServerOptions): Promise<void> {
  const workflowId = runWorkflowId(runId);
  // A start that only its workflow refuses has used up its ID, and a worker may be too busy to check it beforehand.
  const wrongId = validateRunWorkflowId(workflowId);
  if (wrongId !== undefined) throw new MandateError('InvalidInput', wrongId);
  rejectLargeIntegers(request);
  const admitted = validateRunRequest(await expandNamedStart(request, runId, options).catch(rethrowForClient), runId);
  if (!admitted.ok) throw createInvalidInputError(admitted.faults);

  await options.store.requesters.saveRequester({ workflowId, request, person: request.requester });
  try {
    await options.mandate.start(request, { runId });
  } catch (error) {
    // Temporal knows a workflow with other inputs before a worker has stored its run.
    if (error instanceof MandateError && error.type === 'InvalidInput')
      await options.mandate.show(runId).catch(() => undefined);
    throw error;
  }
}

/** Only looks among the pipeline's IDs, so that a starter learns nothing about other runs. */
async function findRun({ pipeline }: Owner, runId: string, { store }: ServerOptions): Promise<RunRecord | undefined> {
  const isPossible = runId.startsWith(`${pipeline}-`) && validateRunWorkflowId(runWorkflowId(runId)) === undefined;
  return isPossible ? store.runs.get(runId) : undefined;
}

function isOwnRun({ pipeline, requester }: Owner, run: RunRecord | undefined): run is RunRecord {
  return run?.isNamed === true && run.request.pipeline.name === pipeline && run.request.requester === requester;
}

function requireSameStart(request: NamedStart, runId: string, run: RunRecord | undefined): void {
  if (!isOwnRun(request, run)) throw new UsedRunId(runId, "You haven't started it from this pipeline.");
  if (run.prunedAt !== undefined)
    throw new UsedRunId(runId, "Retention has removed its inputs, so Mandate can't tell whether yours are the same.");
  if (!isSameNamedStart(request, run)) throw new UsedRunId(runId, 'It has other inputs.');
}

async function describeRun(runId: string, { mandate, store }: ServerOptions): Promise<NamedRun> {
  const { status, endedAt } = await mandate.show(runId);
  const report = endedAt === undefined ? undefined : await mandate.report(runId);
  // If a restore has lost the run, only its record has the answer again.
  const answer = report && (findFinalAnswer(report) ?? findFinalAnswer((await store.runs.get(runId)) ?? report));
  const result = omitUndefined({ answer, warnings: report?.warnings });
  return { runId, workflowId: runWorkflowId(runId), status, ...result };
}

/** A refusal has the same status whether the check before the start gave it, or the workflow. */
function rethrowRefusal(error: unknown): never {
  const failure = error instanceof MandateError && error.cause instanceof WorkflowFailedError && error.cause.cause;
  return rethrowForClient(failure instanceof ApplicationFailure && isRefusal(failure.type) ? failure : error);
}

function rethrowForClient(error: unknown): never {
  if (!(error instanceof ApplicationFailure)) throw error;
  const faults = (error.details?.[0] ?? []) as readonly Fault[];
  throw new MandateError(error.type as MandateError['type'], error.message, { cause: error, faults });
}
