import { Context } from '@temporalio/activity';
import { WorkflowFailedError } from '@temporalio/client';
import { ApplicationFailure } from '@temporalio/common';
import { runIdOf } from '../../contract/ids.ts';
import { isNamedStart } from '../../contract/run/named-pipeline.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { isRecord } from '../../values/own-value.ts';
import type {
  JudgedRunMessages,
  PassInput,
  PassResult,
  RunJudgeInput,
  RunProgress,
  StageOutcome,
} from '../../contract/run/run-progress.ts';
import { requireCallFromWorkflow } from '../approval/activity-call.ts';
import { findRunWarning } from '../approval/requester.ts';
import { isWorkflowOpen } from '../../lib/workflow-status.ts';
import { newId } from '../../lib/new-id.ts';
import { tryAdvanceRun, type RunDeps } from './judge-run.ts';
import { openRun } from './open-run.ts';
import { passDecisions } from './pass-decisions.ts';
import { readCheckedResult } from '../../lib/payload-guard.ts';

export interface RunActivities {
  /** `execution` is the id of the workflow's first execution. */
  openRun(input: { readonly given: unknown; readonly execution: string }): Promise<RunProgress>;
  judgeRun(input: RunJudgeInput): Promise<JudgedRunMessages>;
  passDecisions(input: PassInput): Promise<PassResult>;
  /** Returns the result of a child workflow that an earlier execution started. Fails while the child is running. */
  endOfChild(input: { readonly workflowId: string }): Promise<StageOutcome>;
  drawRequestId(): Promise<string>;
}

export function createRunActivities(deps: RunDeps): RunActivities {
  return {
    async openRun({ given, execution }) {
      const call = requireCallFromWorkflow();
      const runId = runIdOf(call.workflowId);
      const progress = await openRun(given, { runId, execution }, call, deps);
      // If a restore loses the run, only its history can say what the name stood for.
      const mayBeNamed = isNamedStart(given) || (isRecord(given) && 'of' in given);
      const run = mayBeNamed ? await deps.store.runs.get(runId) : undefined;
      const expandedInput = isNamedStart(given) ? run?.request : undefined;
      const continuedInput = run?.continuesNamed && run.request;
      const warning = await findRunWarning(runId, deps);
      return { ...progress, ...omitUndefined({ warning, expandedInput, continuedInput }) };
    },

    async judgeRun(input) {
      const call = requireCallFromWorkflow();
      return tryAdvanceRun(input, runIdOf(call.workflowId), call, deps);
    },

    async passDecisions(input) {
      const call = requireCallFromWorkflow();
      return passDecisions(input, runIdOf(call.workflowId), call, deps);
    },

    async endOfChild({ workflowId }) {
      const { client, info } = Context.current();
      const child = client.workflow.getHandle(workflowId);
      const { status, parentExecution } = await child.describe();
      if (parentExecution?.workflowId !== info.workflowExecution?.workflowId) {
        return { error: `The workflow ID ${workflowId} is used by another workflow. Start a new run.` };
      }
      if (isWorkflowOpen(status.name)) {
        // Benign failures are not logged as errors.
        const message = `The run is waiting for its workflow ${workflowId}, which is still running. Mandate checks again until it has ended.`;
        throw ApplicationFailure.create({ message, category: 'BENIGN' });
      }
      try {
        return { outcome: await readCheckedResult(child) };
      } catch (error) {
        if (error instanceof WorkflowFailedError) return { error: error.cause?.message ?? error.message };
        throw error;
      }
    },

    async drawRequestId() {
      return newId();
    },
  };
}
