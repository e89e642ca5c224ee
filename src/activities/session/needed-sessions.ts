import { LRUCache } from 'lru-cache';
import { findSessionUse } from '../../policy/agent/sessions.ts';
import type { Store } from '../../store/open.ts';

// More than an executor holds. Forgetting one only costs another read.
const MAX_REMEMBERED = 10_000;

interface KnownUse {
  readonly version: number;
  readonly use: ReturnType<typeof findSessionUse>;
}

/**
 * Returns a function that tells whether a plan or a turn may make further calls on an executor. A session can wait for
 * an hour, and is checked every second, so this only reads its agent's record again once that has changed.
 */
export function createSessionCheck(
  executorId: string,
  { agents }: Pick<Store, 'agents'>,
): (agentId: string, owner: string) => Promise<boolean> {
  const known = new LRUCache<string, KnownUse>({ max: MAX_REMEMBERED });
  return async (agentId, owner) => {
    // It's read first, so that a change between the two reads causes another one.
    const version = await agents.getVersion(agentId);
    if (version === undefined) return false;

    const key = JSON.stringify([agentId, owner]);
    const last = known.get(key);
    const use = last?.version === version ? last.use : findSessionUse(await agents.get(agentId), owner, executorId);
    known.set(key, { version, use });
    if (use !== 'remaining actions') return use === 'open';
    const unended = await agents.listAcceptedProposals(agentId, { isUnended: true });
    return unended.some(({ status }) => status === 'pending' || status === 'approved');
  };
}
