import { ApplicationFailure } from '@temporalio/common';
import { expandNamedStart, requireStartable } from '../activities/run/named-start.ts';
import { createInvalidInputError, MandateError } from '../client/error.ts';
import type { AnswerOf } from '../contract/api.ts';
import { runWorkflowId } from '../contract/ids.ts';
import type { NamedStart } from '../contract/run/named-pipeline.ts';
import { omitUndefined } from '../values/omit-undefined.ts';
import { validateRunRequest } from '../policy/run/admission.ts';
import { isSameNamedStart } from '../policy/run/named-start.ts';
import { findFinalAnswer } from '../policy/run/report.ts';
import type { ServerOptions } from './routes.ts';

/** Starts a run once for a signed-in requester. A repeated start returns how that run stands. */
export async function startNamedRun(
  request: NamedStart,
  runId: string,
  options: ServerOptions,
): Promise<AnswerOf<'startNamed'>> {
  const { store, mandate } = options;
  const workflowId = runWorkflowId(runId);
  const isNew = (await store.runs.get(runId)) === undefined;
  if (isNew) {
    // Workers check this too, but a start that they refuse has used up its ID.
    const admitted = validateRunRequest(await expandNamedStart(request, runId, options).catch(rethrow), runId);
    if (!admitted.ok) throw createInvalidInputError(admitted.faults);
    await store.requesters.saveRequester({ workflowId, request, person: request.requester });
    await mandate.start(request, { runId });
  } else await requireStartable(request, options).catch(rethrow);
  const { status, endedAt } = await mandate.show(runId);
  const run = await store.runs.get(runId);
  if (run === undefined || !isSameNamedStart(request, run))
    throw new MandateError('InvalidInput', `Run ${runId} already exists with another requester or other inputs.`);
  const report = endedAt === undefined ? undefined : await mandate.report(runId);
  const result = omitUndefined({ answer: report && findFinalAnswer(report), warnings: report?.warnings });
  return { runId, workflowId, status, ...result };
}

function rethrow(error: unknown): never {
  if (!(error instanceof ApplicationFailure)) throw error;
  throw new MandateError(error.type as MandateError['type'], error.message, { cause: error });
}
