// The interceptors of a server that requires encryption. They refuse what a worker without the key has written, and name
// the fields that a client without the key may read.
//
// A refused result becomes a failure, which anyone who reaches Temporal could have caused anyway. So the workflows need
// no further case, and an effect whose result was forged is looked up like any other that didn't report.
import { ApplicationFailure, type Payload } from '@temporalio/common';
import type { coresdk } from '@temporalio/proto';
import { proxySinks, workflowInfo, type Sinks, type WorkflowInterceptors } from '@temporalio/workflow';
import {
  isFromOtherParent,
  isResultTrusted,
  KEYLESS_INPUT,
  KEYLESS_RESULT,
  PUBLIC_FIELDS,
  readOriginMark,
  UNPROVEN_INPUT,
  type Origin,
} from '../../contract/payload-origin.ts';
import { hasFields } from '../../values/omit-null-fields.ts';
import { openRequestsQuery } from '../messages.ts';
import { waitingSignal } from './internal-messages.ts';

type Job = coresdk.workflow_activation.IWorkflowActivationJob;
type Command = coresdk.workflow_commands.IWorkflowCommand;

export interface GuardSinks extends Sinks {
  readonly guard: { reportKeylessWorker(workflowId: string): void };
}

// IDs and codes only. Even a refusal's message can quote an action.
const OF_OPEN_REQUEST = ['requestId', 'workflowId', 'digest'];
const OF_ANSWER = ['outcome', 'status', 'duplicate'];
const OF_REPORT = ['runId', 'status'];

const REFUSAL = { message: KEYLESS_RESULT, applicationFailureInfo: { nonRetryable: true } };

/** No interceptor awaits anything, so that the order of a workflow's commands is the same without them. */
export function interceptors(): WorkflowInterceptors {
  const guard = new Guard();
  return {
    internals: [
      {
        activate(input, next) {
          const jobs = input.activation.jobs?.filter((job) => guard.admit(job)) ?? [];
          next({ ...input, activation: { ...input.activation, jobs } });
        },
        concludeActivation(input, next) {
          for (const command of input.commands) guard.observe(command);
          return next(input);
        },
      },
    ],
    inbound: [
      {
        execute(input, next) {
          if (guard.isInputRefused()) return refuseInput();
          if (!guard.lacksProof(input.args[0])) return next(input);
          return Promise.reject(ApplicationFailure.nonRetryable(UNPROVEN_INPUT, 'InvalidInput'));
        },
      },
    ],
  };
}

function refuseInput(): Promise<never> {
  const { parent } = workflowInfo();
  if (parent !== undefined) report(parent.workflowId);
  return Promise.reject(ApplicationFailure.nonRetryable(KEYLESS_INPUT, 'InvalidInput'));
}

function report(workflowId: string): void {
  proxySinks<GuardSinks>().guard.reportKeylessWorker(workflowId);
}

class Guard {
  /** Stays false until a payload has said since when encryption is required. */
  private isStrict = false;
  private inputOrigin: Origin | undefined;
  /** The running children, by the numbers of their commands. */
  private readonly children = new Map<number | null | undefined, Record<'workflowId' | 'workflowType', string>>();
  /** The public fields of the answers that are due, by the IDs of their queries and updates. */
  private readonly answers = new Map<string | null | undefined, readonly string[]>();

  /** Replaces a refused result in the job. Returns false if the workflow must not get the job at all. */
  admit(job: Job): boolean {
    const { initializeWorkflow, resolveActivity, resolveChildWorkflowExecution, signalWorkflow } = job;
    if (initializeWorkflow) this.inputOrigin = this.readInputOrigin(initializeWorkflow.arguments?.[0]);
    if (resolveActivity) this.checkActivity(resolveActivity);
    if (resolveChildWorkflowExecution) this.checkChild(resolveChildWorkflowExecution);
    if (job.queryWorkflow?.queryType === openRequestsQuery.name)
      this.answers.set(job.queryWorkflow.queryId, OF_OPEN_REQUEST);
    if (job.doUpdate && this.readOrigin(job.doUpdate.input?.[0]) === 'keyless')
      this.answers.set(job.doUpdate.protocolInstanceId, OF_ANSWER);
    if (signalWorkflow?.signalName !== waitingSignal.name) return true;
    return this.readOrigin(signalWorkflow.input?.[0]) === 'mandate' || !this.isStrict;
  }

  observe(command: Command): void {
    const { startChildWorkflowExecution: child, respondToQuery, updateResponse, completeWorkflowExecution } = command;
    if (child)
      this.children.set(child.seq, { workflowId: child.workflowId ?? '', workflowType: child.workflowType ?? '' });
    if (respondToQuery) this.answer(respondToQuery.queryId, respondToQuery.succeeded?.response);
    if (updateResponse && !updateResponse.accepted)
      this.answer(updateResponse.protocolInstanceId, updateResponse.completed);
    // The codec of a user's client may not know the format with public fields, and has no need for them.
    if (workflowInfo().workflowType === 'governedRun' && this.inputOrigin !== 'user')
      markPublic(completeWorkflowExecution?.result, OF_REPORT);
  }

  /** Clients may start runs and requests, whose activities check their proofs. A parent would be trusted instead. */
  isInputRefused(): boolean {
    if (this.inputOrigin !== 'keyless' || !this.isStrict) return false;
    const { workflowType, parent } = workflowInfo();
    if (workflowType === 'governedRun') return false;
    return parent !== undefined || (workflowType !== 'approval' && workflowType !== 'action');
  }

  /**
   * Without the key, only a proof lets a client name or continue a run. Its requester and its approvers
   * would see that work. An action always names a run. The workflow's first activity verifies the proof.
   */
  lacksProof(input: unknown): boolean {
    if (this.inputOrigin !== 'keyless' || !this.isStrict || !hasFields(input)) return false;
    return (
      typeof input['requesterProof'] !== 'string' && [input['run'], input['of']].some((id) => typeof id === 'string')
    );
  }

  private checkActivity(job: coresdk.workflow_activation.IResolveActivity): void {
    const completed = job.result?.completed;
    if (!completed || this.readOrigin(completed.result) === 'mandate' || !this.isStrict) return;
    job.result = { failed: { failure: REFUSAL } };
    report(workflowInfo().workflowId);
  }

  private checkChild(job: coresdk.workflow_activation.IResolveChildWorkflowExecution): void {
    const { workflowId, workflowType } = this.children.get(job.seq) ?? {};
    this.children.delete(job.seq);
    const completed = job.result?.completed;
    if (!completed || !workflowId) return;
    if (isResultTrusted(this.readOrigin(completed.result), workflowId) || !this.isStrict) return;
    const child = { workflowExecution: { workflowId }, workflowType: { name: workflowType ?? '' } };
    job.result = { failed: { failure: { childWorkflowExecutionFailureInfo: child, cause: REFUSAL } } };
    report(workflowId);
  }

  private answer(id: string | null | undefined, payload: Payload | null | undefined): void {
    const fields = this.answers.get(id);
    this.answers.delete(id);
    if (fields !== undefined) markPublic(payload, fields);
  }

  private readInputOrigin(input: Payload | null | undefined): Origin | undefined {
    const origin = this.readOrigin(input);
    return isFromOtherParent(input, workflowInfo().parent?.workflowId) ? 'keyless' : origin;
  }

  private readOrigin(payload: Payload | null | undefined): Origin | undefined {
    const mark = readOriginMark(payload);
    if (mark !== undefined) this.isStrict = workflowInfo().startTime.getTime() >= mark.sinceMs;
    return mark?.origin;
  }
}

function markPublic(payload: Payload | null | undefined, fields: readonly string[]): void {
  if (payload) payload.metadata = { ...payload.metadata, [PUBLIC_FIELDS]: new TextEncoder().encode(fields.join(',')) };
}
