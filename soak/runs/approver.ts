import { createMandate } from '../../src/client.ts';
import { readExactPlan, selectTicked, type ExactPlan } from '../../src/contract/agent/exact-plan.ts';
import type { DispatchOutcome } from '../../src/contract/dispatch/dispatch.ts';
import { createDirectReader } from '../chats/approver.ts';
import type { Environment } from '../environment.ts';
import { isAttemptOver } from '../reconciler.ts';
import type { StepDecision, StepEffect } from './consistency.ts';
import type { Holds } from './holds.ts';
import { identifyStep, isPlannedRun, isWorkflowRun, nameList, UNTICKED } from './plan.ts';

const WARNING = /may have happened|possible duplicate/i;

/**
 * Answers the open requests and unknown outcomes of workflow agents, and adds the answers to `decisions`. The approver
 * only checks the receiver after a warning, and so approves any duplicate that comes without one. In a run with an
 * exact plan, they untick one step and approve everything else, so only Mandate keeps a step from running twice.
 */
export async function decideSteps(environment: Environment, holds: Holds, decisions: StepDecision[]): Promise<void> {
  const { client, calls, store } = environment;
  const [mandate, reader] = [createMandate(client), createDirectReader(environment)];

  const hasRun = async (url: unknown): Promise<boolean> => {
    const { runId, step } = identifyStep(url);
    return (await listStepEffects(environment)).some((effect) => effect.runId === runId && effect.step === step);
  };

  const send = async (
    decision: Omit<StepDecision, 'sentAtMs'>,
    say: () => Promise<{ readonly outcome: string }>,
  ): Promise<void> => {
    const sentAtMs = Date.now();
    const answer = await calls.attempt('decide about a step', say);
    // Without an answer, and also after `Recorded`, the decision may count.
    if (answer === undefined || ['accepted', 'Recorded'].includes(answer.outcome))
      decisions.push({ ...decision, sentAtMs });
  };

  // Whatever the answer is, an attempt that the client repeated may have counted.
  const approve = async (decision: Omit<StepDecision, 'sentAtMs' | 'verdict'>, skip?: number[]): Promise<void> => {
    decisions.push({ ...decision, verdict: 'approve', sentAtMs: Date.now() });
    await calls.attempt('decide about a plan', () =>
      mandate.decide(decision.requestId, { by: 'ana', verdict: 'approve', ...(skip && { edits: { skip } }) }),
    );
  };

  const approvePlan = async (requestId: string, runId: string, plan: ExactPlan): Promise<void> => {
    const steps = plan.steps.map(({ action }) => identifyStep(action.target['url']).step);
    if (holds.arrive(runId, `approve ${nameList(plan.number === undefined, steps)} list`)) return;
    const skip = steps.includes(UNTICKED) ? [steps.indexOf(UNTICKED) + 1] : [];
    const approved = { runId, number: plan.number ?? 1, ticked: selectTicked(steps, skip) };
    await approve({ requestId, isWarned: false, plan: approved }, skip.length > 0 ? skip : undefined);
  };

  const decide = async (requestId: string, runId = ''): Promise<void> => {
    const request = await calls.attempt('read a request', () => reader.request(requestId));
    if (request?.status !== 'pending') return;
    const plan = readExactPlan(request.action);
    if (plan !== undefined) return approvePlan(requestId, runId, plan);
    const { url } = request.action.target;
    const { step } = identifyStep(url);
    if (holds.arrive(runId, `approve ${step}`)) return;
    const isWarned = WARNING.test(JSON.stringify([request.title, request.context]));
    if (isPlannedRun(runId)) return approve({ requestId, isWarned });
    const verdict = isWarned && (await hasRun(url)) ? 'reject' : 'approve';
    // During a gap, an action that needs no approval goes to its requester.
    const [by = 'ana'] = request.approvers;
    await send({ requestId, verdict, isWarned }, () =>
      mandate.decide(requestId, { by, verdict, reason: 'as planned' }),
    );
  };

  const settle = async ({ draftId, target }: DispatchOutcome): Promise<void> => {
    // An action that a restore holds has no claim.
    const claim = await store.claims.get(draftId);
    const isOver = claim === undefined || isAttemptOver(claim);
    const verdict = (await hasRun(target?.['url'])) ? 'happened' : 'did_not_happen';
    if (verdict === 'did_not_happen' && !isOver) return;
    await send({ requestId: draftId, verdict, isWarned: true }, () =>
      mandate.reconcile(draftId, { by: 'olga', outcome: verdict }),
    );
  };

  const open = (await calls.attempt('read the inbox', () => reader.inbox())) ?? [];
  await Promise.all(
    open.filter(({ runId }) => isWorkflowRun(runId)).map(({ requestId, runId }) => decide(requestId, runId)),
  );
  const unknown = (await calls.attempt('list the unknown', () => reader.unknowns())) ?? [];
  await Promise.all(unknown.filter(({ run }) => isWorkflowRun(run)).map(settle));
}

export async function listStepEffects({ operations }: Environment): Promise<StepEffect[]> {
  const taken = (await operations.arrivals()).filter(({ what }) => what === 'taken');
  return taken.map(({ id, path, atMs }) => ({ actionId: id, atMs, ...identifyStep(path) }));
}
