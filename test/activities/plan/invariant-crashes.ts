import type { Store } from '../../../src/store/open.ts';

/** Makes the store's writes fail as if the process had died before them, or before it heard of their success. */
export function injectCrashes({ agents, requests }: Store) {
  let planned: string[] = [];
  let count = 0;

  function crashIn<Owner>(owner: Owner, ...names: (keyof Owner)[]) {
    for (const name of names) {
      const write = owner[name] as (...args: unknown[]) => Promise<unknown>;
      owner[name] = (async (...args: unknown[]) => {
        const crash = planned.shift();
        const result = crash === 'before' ? undefined : await write(...args);
        if (!crash) return result;
        count += 1;
        throw new Error('killed');
      }) as never;
    }
  }
  crashIn(agents, 'update', 'judgeProposalOnce');
  crashIn(requests, 'upsertRequest', 'updateRequest', 'claimRequestEffect');

  /** As Temporal does. */
  async function retry<T>(activity: () => Promise<T>): Promise<T> {
    const before = count;
    return activity().catch((error: unknown) => (count > before ? retry(activity) : Promise.reject(error)));
  }

  return {
    retry,
    plan: (crashes: readonly string[]) => void (planned = [...crashes]),
    count: () => count,
  };
}
