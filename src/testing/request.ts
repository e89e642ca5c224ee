import { proveDecision } from '../client/approval/prove-decision.ts';
import type { IncomingDecision } from '../contract/approval/decision.ts';
import { isOpen } from '../policy/approval/request-state.ts';
import { newId } from '../lib/new-id.ts';
import { DecisionRefusedError } from './decision-refused.ts';
import { poll, type TestSession } from './session.ts';
import { skipTime } from './skip-time.ts';
import type { TestDecision, TestRequest } from './types.ts';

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

async function decide(
  session: TestSession,
  requestId: string,
  verdict: IncomingDecision['verdict'],
  decision: TestDecision,
): Promise<void> {
  const { library, people, requireProofs } = session;
  const { digest } = await library.request(requestId);
  const plain = { digest, ...decision, verdict, decisionId: newId() };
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
