import type { Call } from '../../../src/integrations/calls/call.ts';
import type { CallDeps } from '../../../src/integrations/calls/deps.ts';
import { remember, takeStep } from '../../../src/integrations/calls/pass-gate.ts';
import { createLaterId } from '../../../src/integrations/calls/later-id.ts';
import { recordForPollers } from '../../../src/integrations/calls/later.ts';
import { nextCallStep } from '../../../src/integrations/calls/next.ts';
import { findSavedActionId, prepareForPollers } from '../../../src/integrations/calls/save-later.ts';
import type { CallStep } from '../../../src/integrations/calls/step.ts';
import { START, type Progress } from '../../../src/integrations/calls/progress.ts';
import { reportOutcome } from '../../../src/integrations/calls/report.ts';
import { readSituation } from '../../../src/integrations/calls/read-situation.ts';
import { Wait } from '../../../src/integrations/calls/wait.ts';
import { startWorkflow } from '../../../src/integrations/calls/workflow.ts';
import { createMandate } from '../../../src/client.ts';
import type { CallAnswer, CallOutcome } from '../../../src/contract/call/call.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import type { RequestState } from '../../../src/policy/approval/request-state.ts';
import type { CallRequest } from '../../../src/policy/call/call-request.ts';
import { until } from '../../support/until.ts';

const REPORTS = {
  happened: { outcome: 'happened' },
  failed: { outcome: 'failed' },
  unknown: { outcome: 'unknown' },
  temporary: { outcome: 'failed', temporary: true },
  unstarted: { outcome: 'failed', unstarted: true },
} as const satisfies Record<string, Partial<CallOutcome>>;

export type Report = keyof typeof REPORTS;

/** A caller that takes one step at a time, so that others can act between its facts and its step. */
export class Caller {
  answer: CallAnswer['status'] | undefined;
  id = '';
  /** The approvers' edits in the last answer. */
  edits: JsonObject | undefined;
  /** The last request for which the caller has waited. */
  asked: CallRequest | undefined;
  call: Call;
  private readonly deps: CallDeps;
  private savedActionId: string | undefined;
  private progress: Progress = START;
  private step: CallStep | undefined;

  constructor(call: Call, its: CallDeps) {
    this.call = withLaterId(call);
    this.deps = its;
  }

  /** Whether the caller has read its situation, and has yet to act on it. */
  get hasPlan(): boolean {
    return this.step !== undefined;
  }

  async advance(nowMs = Date.now()): Promise<void> {
    const { call, step, deps: its } = this;
    this.answer = undefined;
    this.step =
      step === undefined ? nextCallStep(call, await readSituation(call, this.progress, its), nowMs) : undefined;
    if (step === undefined) return;
    if (step.do === 'wait' && step.action.state.draft.status === 'pending') this.asked = step.action.state;
    const result =
      step.do === 'wait' ? toWaiting(step.action.state) : await takeStep(step, call, new Wait(call, its), its);
    if (result === 'changed' || !('status' in result)) {
      this.savedActionId = findSavedActionId(call, step, result) ?? this.savedActionId;
      this.progress = remember(this.progress, step, result);
      return;
    }
    const { savedActionId } = this;
    if (call.given.later === true)
      await recordForPollers(call, call.given, { step, answer: result, savedActionId }, its);
    this.answer = result.status;
    this.id = step.do === 'wait' ? '' : (result.id ?? '');
    this.edits = 'edits' in result ? result.edits : undefined;
    this.progress = START;
    this.savedActionId = undefined;
    this.call = withLaterId(call);
  }

  async finish(): Promise<CallAnswer['status']> {
    while (this.answer === undefined) await this.advance();
    return this.answer;
  }

  /** Lets a worker open the caller's request, and approves it. Returns whether the vote has counted. */
  async approve(by: string, edits?: JsonObject): Promise<boolean> {
    if (this.asked === undefined) return false;
    const { requestId } = this.asked;
    const isPending = async (): Promise<boolean> => (await read())?.draft?.status === 'pending';
    const read = async (): Promise<RequestState | undefined> => (await this.deps.store.requests.get(requestId))?.state;
    if (!(await isPending())) return false;
    await startWorkflow(this.deps.client, this.asked);
    await until('the question', async () => (await read())?.question);
    const decision = { by, verdict: 'approve', ...(edits && { edits }) } as const;
    const { outcome } = await createMandate(this.deps.client).decide(requestId, decision);
    if (outcome === 'accepted') await until('the approval', async () => !(await isPending()));
    return outcome === 'accepted';
  }

  /** Returns the time of the next attempt, if the call gets one. */
  async report(report: Report): Promise<string | undefined> {
    const { agent, given } = this.call;
    const { attempt, session, tool, callId, input } = given;
    const becomesDue = report === 'temporary' && given.later === true && given.dueId === undefined;
    const outcome = { attempt, ...REPORTS[report], ...(becomesDue && { later: { session, tool, callId, input } }) };
    const answer = await reportOutcome({ agent, id: this.id, connection: {} }, outcome, this.deps);
    return answer.status === 'recorded' ? answer.retryAt : undefined;
  }
}

function withLaterId(call: Call): Call {
  return prepareForPollers(call, call.given, call.given.later === true ? createLaterId(Date.now()) : undefined);
}

function toWaiting({ requestId: id, draft }: CallRequest): CallAnswer {
  return { status: 'waiting', id, message: '', waitsFor: draft.status === 'executing' ? 'call' : 'person' };
}
