import { WorkflowFailedError } from '@temporalio/client';
import { MandateError } from '../client/error.ts';
import { rejectUnknownRun } from '../client/run/read-run.ts';
import { findClosestName } from '../values/closest-name.ts';
import { runIdOf } from '../contract/ids.ts';
import type { RunReport } from '../contract/run/run.ts';
import { toInboxItem } from '../policy/approval/inbox-item.ts';
import { isOpen, type RequestState } from '../policy/approval/request-state.ts';
import { listAllStages } from '../policy/run/stage-paths.ts';
import { saveHistories } from './histories.ts';
import { toPath } from './paths.ts';
import { readTestRequest } from './request.ts';
import { poll, type TestSession } from './session.ts';
import type { RequestFilter, TestRun } from './types.ts';

const MAX_REQUESTS = 10_000;

export function createTestRun(session: TestSession, workflowId: string): TestRun {
  const { client, library, store } = session;
  const runId = runIdOf(workflowId);
  const handle = client.workflow.getHandle(workflowId);
  const returned = new Set<string>();

  const listRequests = async (): Promise<RequestState[]> => {
    const states = await store.requests.listStates({ run: runId, limit: MAX_REQUESTS });
    return states.toSorted((a, b) => a.createdAtMs - b.createdAtMs);
  };
  const listItems = async () =>
    (await listRequests()).flatMap((state) => (state.question ? [toInboxItem(state, state.question)] : []));

  /** Returns the report of an ended run. Throws if the run was refused or terminated. */
  const findReport = async (): Promise<RunReport | undefined> => {
    const { status } = await rejectUnknownRun(runId, handle.describe());
    if (status.name === 'RUNNING' || status.name === 'CONTINUED_AS_NEW') return undefined;
    return handle.result().catch((cause: unknown) => {
      if (!(cause instanceof WorkflowFailedError)) throw cause;
      throw new MandateError('RunFailed', cause.cause?.message ?? cause.message, { cause });
    });
  };

  const describeWait = async (): Promise<string> => {
    if ((await store.runs.get(runId)) === undefined) return 'No worker has opened it.';
    const { stages, effects } = await library.show(runId);
    const open = (await listItems()).filter(isOpen);
    return [
      ...stages.filter(({ status }) => status === 'running').map(({ name }) => `Stage ${name} is running.`),
      ...open.map(({ title, approvers }) => `The request "${title}" is waiting for ${approvers.join(', ')}.`),
      ...effects.flatMap(({ kind, status, error, deferred }) => {
        const obstacle =
          status === 'needs_reconciliation'
            ? `has an unknown outcome: ${error}`
            : deferred && `is waiting: ${deferred.reason}`;
        return obstacle === undefined ? [] : [`The action ${kind} ${obstacle}`];
      }),
    ].join(' ');
  };

  /** Waits for something that can only happen while the run has not ended. */
  const waitFor = <Found>(subject: string, find: () => Promise<Found | undefined>): Promise<Found> =>
    poll(
      session,
      async () => {
        // Read first, so that `find` sees everything that happened before the end.
        const report = await findReport();
        const found = await find();
        if (found !== undefined || report === undefined) return found;
        throw new MandateError(
          'RunFailed',
          `Run ${runId} ended (${report.status}) without ${subject}.${describeErrors(report)}`,
        );
      },
      async () => `Run ${runId} still hasn't reached ${subject}. ${await describeWait()}`,
    );

  const requireKnownStage = async (name: string): Promise<void> => {
    const pipeline = (await store.runs.get(runId))?.request.pipeline;
    if (pipeline === undefined) return;
    const stages = listAllStages(pipeline, 1).filter(({ stage }) => stage.kind === 'gate' || stage.kind === 'agent');
    const names = stages.map(({ stage }) => stage.name);
    if (names.includes(stripEntries(name))) return;
    const meant = findClosestName(name, names);
    const advice = meant === undefined ? `choose from ${names.join(', ')}` : `did you mean ${meant}?`;
    throw new MandateError('InvalidInput', `stage: "${name}" is not a gate or agent stage of run ${runId}; ${advice}`);
  };

  return {
    runId,
    workflowId,

    async waitForRequest(filter = {}) {
      const { stage, kind } = filter;
      const requestId = await waitFor(describeFilter(filter, returned.size > 0), async () => {
        if (stage !== undefined) await requireKnownStage(stage);
        const next = (await listItems()).find(
          (item) =>
            !returned.has(item.requestId) &&
            (kind === undefined || item.kind === kind) &&
            (stage === undefined || item.stage === stage || stripEntries(item.stage ?? '') === stage),
        );
        if (next !== undefined) returned.add(next.requestId);
        return next?.requestId;
      });
      return readTestRequest(session, requestId);
    },

    waitUntil: (condition) =>
      waitFor('the expected state', async () => {
        if ((await store.runs.get(runId)) === undefined) return undefined;
        const view = await library.show(runId);
        return condition(view) ? view : undefined;
      }),

    result: () => poll(session, findReport, async () => `Run ${runId} has not ended. ${await describeWait()}`),

    async effects() {
      const actions = (await listRequests()).filter(({ draft }) => draft !== undefined);
      return Promise.all(actions.map(({ requestId }) => library.draft(requestId)));
    },

    async saveHistories(folder) {
      const requests = (await listRequests()).map((request) => request.workflowId);
      return saveHistories(client, [workflowId, ...requests], toPath(folder), runId);
    },
  };
}

/** Returns `review` for `review[2]`, the name of a stage in a `forEach`. */
function stripEntries(stage: string): string {
  return stage.replace(/(?:\[\d+\])+$/, '');
}

function describeFilter({ stage, kind }: RequestFilter, isFurther: boolean): string {
  const ofKind = kind === undefined ? '' : ` of the kind ${kind}`;
  const inStage = stage === undefined ? '' : ` in stage ${stage}`;
  return `${isFurther ? 'another' : 'a'} request${ofKind}${inStage}`;
}

function describeErrors({ stages, effects }: RunReport): string {
  return [
    ...stages.flatMap(({ name, error }) => (error === undefined ? [] : [`\nStage ${name}: ${error}`])),
    ...effects.flatMap(({ kind, error }) => (error === undefined ? [] : [`\nAction ${kind}: ${error}`])),
  ].join('');
}
