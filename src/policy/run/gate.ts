import { z } from 'zod';
import type { Json } from '../../contract/json.ts';
import type { GateStage, Votes } from '../../contract/run/pipeline.ts';
import { evaluateExpression } from './condition.ts';
import { readValueByName, type TemplateContext } from './template-context.ts';
import type { StageEnd } from './record.ts';

/** The name of the output that contains an agent's vote. */
export const VOTE = 'vote';

const Vote = z.object({ verdict: z.enum(['approve', 'reject']), reason: z.string().max(1_000).exactOptional() });

type VoteOrNone = {
  readonly stage: string;
  readonly verdict: 'approve' | 'reject' | 'none';
  readonly reason?: string;
};

/**
 * Returns why a gate stays closed before people are asked, or undefined. A condition that fails to evaluate keeps it
 * closed.
 */
export function findGateFailure({ name, condition, votes }: GateStage, names: TemplateContext): StageEnd | undefined {
  if (condition !== undefined) {
    const worked = evaluateExpression(condition, names);
    if (!worked.ok) return { status: 'failed', run: 'failed', error: `condition: ${worked.message}` };
    if (worked.value !== true) {
      return {
        status: 'failed',
        run: 'rejected',
        error: `Gate ${name} did not open, because its condition is false: ${condition}`,
      };
    }
  }
  if (votes === undefined) return undefined;
  const cast = readVotes(votes, names);
  const approving = cast.filter(({ verdict }) => verdict === 'approve').length;
  const { quorum = cast.length } = votes;
  if (approving >= quorum && approving > 0) return undefined;
  const against = cast.flatMap(({ stage, verdict, reason = 'no reason given' }) =>
    verdict === 'approve' ? [] : [`${stage}: ${verdict === 'reject' ? reason : 'no vote'}`],
  );
  const needed = Math.max(quorum, 1);
  const error = `${approving} of ${cast.length} agents approved, but gate ${name} needs ${needed}. ${against.join('; ')}`;
  return { status: 'failed', run: 'rejected', error: error.trim() };
}

/** Returns the vote of each agent; `none` if its output is missing or invalid. */
export function readVotes({ of }: Votes, names: TemplateContext): VoteOrNone[] {
  return of.flatMap((stage) => {
    const results = readValueByName(names, `stages.${stage}`) ?? null;
    // One result per entry of a list.
    const all: readonly Json[] = Array.isArray(results) ? results : [results];
    return all.map((result, index) => {
      const { data = { verdict: 'none' as const } } = Vote.safeParse(readValueByName(result, `outputs.${VOTE}`));
      return { stage: Array.isArray(results) ? `${stage}[${index}]` : stage, ...data };
    });
  });
}
