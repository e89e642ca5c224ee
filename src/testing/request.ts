import { proveDecision } from '../client/approval/prove-decision.ts';
import { MandateError } from '../client/error.ts';
import type { Action } from '../contract/action.ts';
import { readExactPlan } from '../contract/agent/exact-plan.ts';
import type { IncomingDecision } from '../contract/approval/decision.ts';
import { isOpen } from '../policy/approval/request-state.ts';
import { newId } from '../lib/new-id.ts';
import { createSkipEdit } from '../policy/plan/skip.ts';
import { omitUndefined } from '../values/omit-undefined.ts';
import { DecisionRefusedError } from './decision-refused.ts';
import { poll, type TestSession } from './session.ts';
import { skipTime } from './skip-time.ts';
import type { TestDecision, TestRequest, TestStep } from './types.ts';

export async function readTestRequest(session: TestSession, requestId: string): Promise<TestRequest> {
  const read = (): Promise<TestRequest> => readTestRequest(session, requestId);
  const item = await session.library.request(requestId);
  const decideAndRead = async (
    verdict: IncomingDecision['verdict'],
    decision: string | TestDecision,
  ): Promise<TestRequest> => {
    await decide(session, requestId, verdict, typeof decision === 'string' ? { by: decision } : decision);
    return read();
  };
  return {
    ...item,
    steps: listSteps(item.action),
    approve: (decision) => decideAndRead('approve', decision),
    reject: (decision) => decideAndRead('reject', decision),
    async skipTime(duration) {
      await skipTime(session, requestId, duration);
      return read();
    },
    waitForEnd: () =>
      poll(
        session,
        async () => {
          const request = await read();
          return isOpen(request) ? undefined : request;
        },
        () => `The request "${item.title}" is still open. Decide it, or let its deadline pass with skipTime.`,
      ),
  };
}

function listSteps(planned: Action): TestStep[] {
  const { steps = [], skip = [] } = readExactPlan(planned) ?? {};
  return steps.map(({ title, action, irreversible, warnings, asks, change }, index) => ({
    number: index + 1,
    title,
    kind: action.kind,
    action,
    irreversible,
    warnings,
    isSkipped: skip.includes(index + 1),
    ...omitUndefined({ asks, change }),
  }));
}

function convertSkipToEdit({ skip, ...decision }: TestDecision, action: Action): Omit<TestDecision, 'skip'> {
  if (skip === undefined) return decision;
  if (decision.edits !== undefined) throw new MandateError('InvalidInput', 'Pass either skip or edits, not both.');
  const edit = createSkipEdit(action, skip);
  if ('problem' in edit) throw new MandateError('InvalidInput', `skip: ${edit.problem}`);
  return { ...decision, edits: edit.value };
}

async function decide(
  session: TestSession,
  requestId: string,
  verdict: IncomingDecision['verdict'],
  decision: TestDecision,
): Promise<void> {
  const { library, people, requireProofs } = session;
  const { digest, action } = await library.request(requestId);
  const plain = { digest, ...convertSkipToEdit(decision, action), verdict, decisionId: newId() };
  const sent = requireProofs ? proveDecision(people.getToken(decision.by), requestId, plain) : plain;
  const answer = await poll(
    session,
    async () => {
      // A busy worker answers late. The same decision counts once, however often it is sent.
      const outcome = await library.decide(requestId, sent);
      return outcome.outcome === 'Recorded' ? undefined : outcome;
    },
    () => `No worker has processed the decision by ${decision.by}.`,
  );
  if (answer.outcome !== 'accepted') throw new DecisionRefusedError(decision.by, answer);
}
