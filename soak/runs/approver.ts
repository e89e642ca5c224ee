import { createMandate } from '../../src/client.ts';
import type { DispatchOutcome } from '../../src/contract/dispatch/dispatch.ts';
import { createDirectReader } from '../chats/approver.ts';
import type { Environment } from '../environment.ts';
import { isAttemptOver } from '../reconciler.ts';
import type { StepDecision, StepEffect } from './consistency.ts';
import type { Holds } from './holds.ts';
import { identifyStep, isWorkflowRun } from './plan.ts';

const WARNING = /may have happened|possible duplicate/i;

/**
 * Answers the open requests and unknown outcomes of workflow agents, and adds the answers to `decisions`. The approver
 * only checks the receiver after a warning, and so approves any duplicate that comes without one.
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

  const decide = async (requestId: string): Promise<void> => {
    const request = await calls.attempt('read a request', () => reader.request(requestId));
    if (request?.status !== 'pending') return;
    const { url } = request.action.target;
    const { runId, step } = identifyStep(url);
    if (holds.arrive(runId, `approve ${step}`)) return;
    const isWarned = WARNING.test(JSON.stringify([request.title, request.context]));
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
  await Promise.all(open.filter(({ runId }) => isWorkflowRun(runId)).map(({ requestId }) => decide(requestId)));
  const unknown = (await calls.attempt('list the unknown', () => reader.unknowns())) ?? [];
  await Promise.all(unknown.filter(({ run }) => isWorkflowRun(run)).map(settle));
}

export async function listStepEffects({ operations }: Environment): Promise<StepEffect[]> {
  const taken = (await operations.arrivals()).filter(({ what }) => what === 'taken');
  return taken.map(({ id, path, atMs }) => ({ actionId: id, atMs, ...identifyStep(path) }));
}
