import { truncate } from '../../contract/text.ts';

/** The state of what events are about: a pull request, an issue, a release, a branch or a tag. */
export interface SubjectState {
  /** For example `acme/shop#7`. */
  readonly id: string;
  readonly isClosed: boolean;
  /** Missing if the event names no commit. */
  readonly sha?: string;
  readonly previousSha?: string;
  /** By GitHub's clock, in whole seconds. */
  readonly changedAt?: string;
}

/** Returns the state after an event. GitHub delivers events in any order, so an older one changes nothing. */
export function advanceSubject(known: SubjectState | undefined, told: SubjectState): SubjectState {
  if (known === undefined) return told;
  // The time of a comment must not make a delayed push look outdated.
  const isComment = known.sha !== undefined && told.sha === undefined && known.isClosed === told.isClosed;
  return isComment || isOlder(told, known) ? known : { ...known, ...told };
}

function isOlder(told: SubjectState, known: SubjectState): boolean {
  if (told.changedAt !== undefined && known.changedAt !== undefined && told.changedAt !== known.changedAt)
    return told.changedAt < known.changedAt;
  // Within one second, only the chain of commits tells the order.
  return told.sha !== undefined && told.sha === known.previousSha && told.previousSha !== known.sha;
}

/** Returns why a run about a subject and its commit is no longer needed, or undefined. */
export function explainOutdated({ id, isClosed, sha }: SubjectState, runSha: string | null): string | undefined {
  if (isClosed) return `${id} was closed or deleted.`;
  const isReplaced = runSha !== null && sha !== undefined && sha !== runSha;
  return isReplaced ? `${id} has a newer commit, ${shortSha(sha)}.` : undefined;
}

const MAX_TITLE = 200;

/** Adds the commit to the title of a request, because every channel shows the title. */
export function nameCommit(title: string, sha: string | null): string {
  if (sha === null || title.includes(shortSha(sha))) return title;
  const suffix = ` (commit ${shortSha(sha)})`;
  return `${truncate(title, MAX_TITLE - suffix.length)}${suffix}`;
}

function shortSha(sha: string): string {
  return sha.slice(0, 7);
}
