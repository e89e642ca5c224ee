import type { Change } from '../../contract/agent/change.ts';
import type { AgentStage } from '../../contract/run/pipeline.ts';
import { ensureEndPunctuation, nameSome } from '../../values/plain-text.ts';
import { listGivenFiles } from '../pull-request/tasks.ts';

const MAX_NAMED = 20;

/** Returns sentences for reviewers about the files that an agent was given, and about its merge. */
export function describeFollowUpWork({ repository }: Pick<AgentStage, 'repository'>, change?: Change): string[] {
  const files = listGivenFiles(repository);
  return [
    ...files.map(({ name, title }) => ensureEndPunctuation(`The agent was given ${name}: ${title}`)),
    ...(change === undefined ? [] : [...describeMerge(change), ...describeConflicts(change)]),
  ];
}

/** Returns a sentence if the branch conflicts even with the new commit. */
export function describeConflicts({ base, conflicts }: Change): string[] {
  if (conflicts === undefined) return [];
  return [`The branch still conflicts with ${base.mergesInto?.branch} in ${nameSome(conflicts, MAX_NAMED)}.`];
}

function describeMerge({ merge, files }: Change): string[] {
  if (merge === undefined) return [];
  const { branch, commit, conflicts } = merge;
  const diff =
    files === 0
      ? "It equals git's own merge, so the diff is empty."
      : "The diff shows what differs from git's own merge.";
  // A conflict in a binary or deleted file has no markers, so the diff may not show it.
  const resolved = conflicts.length === 0 ? '' : ` The agent resolved conflicts in ${nameSome(conflicts, MAX_NAMED)}.`;
  return [`This commit merges ${branch} at ${commit.slice(0, 8)}. ${diff}${resolved}`];
}
