import { randomUUID } from 'node:crypto';
import path from 'node:path';
import { z } from 'zod';
import type { StartRefusal } from '../activities/check-activities.ts';
import { createMandate } from '../client.ts';
import { createInvalidInputError, MandateError, parseInput } from '../client/error.ts';
import { signRequest } from '../client/sign-request.ts';
import { runWorkflowId, TASK_QUEUES } from '../contract/ids.ts';
import { omitUndefined } from '../values/omit-undefined.ts';
import { newRunId } from '../lib/new-id.ts';
import {
  describeFirstPipelineFaults,
  InvalidPipelineFile,
  parsePipeline,
  readPipelineFile,
} from '../pipeline/pipeline-file.ts';
import { validateRunRequest } from '../policy/run/admission.ts';
import { listPossibleApprovals } from '../policy/run/approvals.ts';
import { isPathOrUrl, toPath } from './paths.ts';
import { createTestRun } from './run.ts';
import type { TestSession } from './session.ts';
import { shortenDeadlines } from './shorten-deadlines.ts';
import { requireTimeLimits } from './time-limits.ts';
import type { TestRun, TestRunOptions } from './types.ts';

const Options = z.strictObject({
  pipeline: z.unknown(),
  inputs: z.unknown().optional(),
  requester: z.string().optional(),
  runId: z.string().optional(),
  baseDirectory: z.custom(isPathOrUrl, 'the folder must be a path or a file URL').optional(),
  shortenDeadlines: z.array(z.string()).optional(),
} satisfies Record<keyof TestRunOptions, z.ZodType>);

/** Starts a run with a copy of the pipeline. Throws `InvalidInput` for what Mandate would refuse in production. */
export async function startTestRun(
  session: TestSession,
  options: TestRunOptions,
  workingFolder: string,
): Promise<TestRun> {
  const { requester = 'tester', runId = newRunId(), shortenDeadlines: names = [] } = parseInput(Options, options);
  const { client, people, requireProofs } = session;
  const file = isPathOrUrl(options.pipeline) ? toPath(options.pipeline) : undefined;
  const pipeline = file === undefined ? options.pipeline : await readPipeline(file);
  const baseDirectory = toPath(options.baseDirectory ?? (file === undefined ? workingFolder : path.dirname(file)));
  const written = omitUndefined({ pipeline, inputs: options.inputs, requester, baseDirectory });
  // The worker reads it as JSON, which drops undefined members.
  const admitted = validateRunRequest(JSON.parse(JSON.stringify(written)), runId);
  if (!admitted.ok) throw createInvalidInputError(admitted.faults);
  const { request } = admitted;
  const shortened = shortenDeadlines(request.pipeline, names);
  if (requireProofs) await people.add(requester);
  const token = requireProofs ? people.getToken(requester) : undefined;
  // An existing run has the shortened deadlines, and the library compares it with those.
  if ((await session.store.runs.get(runId)) === undefined)
    await requireAdmission(session, runId, signRequest(token, runWorkflowId(runId), request));
  requireTimeLimits(session, listPossibleApprovals(request.pipeline, admitted, { id: runId, requester }), shortened);
  const library = createMandate(client, { token });
  const { workflowId } = await library.start({ ...request, pipeline: shortened }, { runId });
  return createTestRun(session, workflowId);
}

/** Has a worker check a run. The library does that too, but on a busy machine it starts the run without an answer. */
async function requireAdmission(
  { client, timeoutSeconds }: TestSession,
  runId: string,
  request: unknown,
): Promise<void> {
  const refusal = (await client.activity.execute('checkRun', {
    id: `check/${randomUUID()}`,
    args: [{ runId, request }],
    taskQueue: TASK_QUEUES.worker,
    scheduleToCloseTimeout: timeoutSeconds * 1_000,
  })) as StartRefusal | null;
  if (refusal !== null)
    throw new MandateError(refusal.type as MandateError['type'], refusal.message, { faults: refusal.faults });
}

async function readPipeline(file: string): Promise<unknown> {
  const source = await readPipelineFile(file).catch((cause: unknown) => {
    throw cause instanceof InvalidPipelineFile ? new MandateError('InvalidInput', cause.message, { cause }) : cause;
  });
  const { faults } = parsePipeline(source);
  if (faults === undefined) return source.value;
  throw new MandateError('InvalidInput', describeFirstPipelineFaults(file, source, faults), { faults });
}
