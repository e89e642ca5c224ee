import type { ReadActivities } from '../contract/read-activities.ts';

/** Returns reads for a worker. Temporal stores their results, and must not have the facts of tool calls. */
export function omitFacts(reads: ReadActivities): ReadActivities {
  return {
    ...reads,
    readCallDisplay: (query) => reads.readCallDisplay({ ...query, omitsFacts: true }),
    async readRequest(input) {
      const view = await reads.readRequest(input);
      if (view?.item === undefined) return view;
      const { facts: _facts, ...item } = view.item;
      return { ...view, item };
    },
  };
}
