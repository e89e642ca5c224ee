import type { DecisionOutcome, Mandate } from '../../client.ts';
import type { Verdict } from '../../contract/approval/terms.ts';
import { explainSecondVote, mayBeSecondVote } from '../../policy/approval/second-vote.ts';
import type { Decider } from './decider.ts';

interface SentDecision {
  readonly requestId: string;
  readonly verdict: Verdict;
  readonly decider: Decider;
}

/** Returns a reminder of the user's earlier vote, if they have decided twice. */
export async function recallFirstVote(
  mandate: Pick<Mandate, 'request'>,
  { requestId, verdict, decider }: SentDecision,
  answer: DecisionOutcome,
): Promise<string | undefined> {
  if (!mayBeSecondVote(answer)) return undefined;
  const { resolveCurrentPerson } = await import('./inbox.ts');
  try {
    const by = decider.hasToken ? await resolveCurrentPerson() : decider.name;
    const { votes } = await mandate.request(requestId);
    return explainSecondVote({ by, verdict }, answer, votes);
  } catch {
    // A machine that only reaches Temporal can't look up a token's owner. The answer still says who decided.
    return undefined;
  }
}
