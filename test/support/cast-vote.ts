import type { Mandate } from '../../src/client.ts';
import { until } from './until.ts';

/**
 * Sends a decision, and returns when it counts. Throws if it is refused, so that the test fails here and not at a later
 * timeout. A test about the answer calls `decide` itself.
 */
export async function castVote(
  client: Pick<Mandate, 'decide' | 'request'>,
  requestId: string,
  decision: Parameters<Mandate['decide']>[1],
): Promise<void> {
  const answer = await client.decide(requestId, decision);
  if (answer.outcome === 'accepted') return;
  if (answer.outcome !== 'Recorded')
    throw new Error(`The decision about ${requestId} was refused with ${answer.outcome}: ${answer.message}`);

  // On a busy machine, the worker judges the decision after the client has stopped waiting.
  await until(`the vote on ${requestId}`, async () => {
    const { votes } = await client.request(requestId);
    // A decision with a token need not name its person.
    const own = votes.filter(({ by }) => decision.by === undefined || by === decision.by);
    return own.some(({ verdict }) => verdict === decision.verdict);
  });
}
