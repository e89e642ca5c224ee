import type { WorkflowClient } from '@temporalio/client';
import { readOpeningPayloads } from '../activities/recovery/workflow-history.ts';
import { BadConfiguration } from '../config/configuration-errors.ts';
import { MissingKey } from '../../packages/tools/shared/encrypted.ts';
import { TASK_QUEUES } from '../contract/ids.ts';
import { readPayload } from '../lib/read-payload.ts';
import { listWorkflows, type WorkflowInfo } from '../lib/read-workflows.ts';

const OPEN = `TaskQueue = "${TASK_QUEUES.worker}" AND ExecutionStatus = "Running"`;

const MAX_LISTED = 1_000;
// Each history costs a call before the worker can start.
const MAX_HISTORIES = 20;
const SAMPLES = 2;

/**
 * Throws if this process cannot decrypt what workers wrote into the newest open workflows. Its work would wait, and
 * other processes could not read what it writes. Only warns about the others, and about a key that only a client has
 * used, because one workflow must not stop all workers.
 */
export async function requirePayloadKeys(workflows: WorkflowClient, warn: (message: string) => void): Promise<void> {
  // The errors are those of the server, which workers outlast.
  const checks = await checkOpenWorkflows(workflows).catch(() => []);
  const samples = checks.filter(({ isOpened }) => isOpened).slice(0, SAMPLES);
  const [first] = samples;
  if (first?.ofWorkers !== undefined && samples.every(({ ofWorkers }) => ofWorkers !== undefined)) {
    const cause = first.ofWorkers;
    throw new BadConfiguration(`The workflow ${first.workflowId} cannot be read. ${cause.message}`, { cause });
  }
  for (const { workflowId, ofWorkers, ofClient = ofWorkers } of checks) {
    if (ofClient === undefined) continue;
    warn(
      `The workflow ${workflowId} cannot be read, so it's stuck until you fix that or terminate it. ${ofClient.message}`,
    );
  }
}

/** The missing keys of a workflow's input, and of the result of its first activity. */
interface KeyCheck {
  readonly workflowId: string;
  readonly isOpened: boolean;
  readonly ofClient: MissingKey | undefined;
  readonly ofWorkers: MissingKey | undefined;
}

/** Checks the newest workflows until enough were opened by a worker, and then the oldest one. */
async function checkOpenWorkflows(workflows: WorkflowClient): Promise<KeyCheck[]> {
  const listed: WorkflowInfo[] = [];
  for await (const each of listWorkflows(workflows, OPEN)) if (listed.push(each) === MAX_LISTED) break;
  const checks: KeyCheck[] = [];
  for (const each of listed.slice(0, MAX_HISTORIES)) {
    checks.push(await checkKeys(each, workflows));
    if (checks.filter(({ isOpened }) => isOpened).length === SAMPLES) break;
  }
  const oldest = listed.slice(checks.length).at(-1);
  return oldest === undefined ? checks : [...checks, await checkKeys(oldest, workflows)];
}

async function checkKeys({ workflowId, runId }: WorkflowInfo, workflows: WorkflowClient): Promise<KeyCheck> {
  const { input, result } = await readOpeningPayloads(workflows, workflowId, runId);
  const findMissingKey = (payload: typeof input): Promise<MissingKey | undefined> =>
    readPayload(workflows, payload).then(
      () => undefined,
      // A workflow with another unknown encoding fails by itself.
      (error: unknown) => (error instanceof MissingKey ? error : undefined),
    );
  const isOpened = result !== undefined;
  return { workflowId, isOpened, ofClient: await findMissingKey(input), ofWorkers: await findMissingKey(result) };
}
