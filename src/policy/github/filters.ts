import type { GithubEvent } from '../../contract/github-events.ts';
import { matchesGlob } from '../standing-approval/target-pattern.ts';
import { isDeletion, type EventPayload } from './event.ts';

/** A filter that drops an event. */
export interface Drop {
  /** The field of the rule, or `event` if no field can let the event pass. */
  readonly filter: string;
  readonly reason: string;
}

/** Returns each filter of a rule that drops an event. `name` is the event with its action: `issues.opened`. */
export function listDrops(rule: GithubEvent, name: string, event: EventPayload): Drop[] {
  const reasons = {
    on: rule.on.includes(name) ? undefined : `${name} is not one of ${rule.on.join(', ')}`,
    repos: coversRepo(rule, event) ? undefined : `${event.repository.full_name} is not one of ${rule.repos.join(', ')}`,
    from: explainStranger(rule, event),
    bots: explainBot(rule, event),
    branches: explainBranch(rule, event),
    tags: explainTag(rule, event),
    event: explainSideEffect(event),
  };
  return Object.entries(reasons).flatMap(([filter, reason]) => (reason === undefined ? [] : [{ filter, reason }]));
}

export function coversRepo({ repos }: GithubEvent, { repository }: EventPayload): boolean {
  return repos.some((pattern) => matchesGlob(pattern.toLowerCase(), repository.full_name.toLowerCase()));
}

/** Checks the author's association with the repository, because anyone can open issues in public ones. */
function explainStranger({ from }: GithubEvent, { action, comment, pull_request, issue, repository }: EventPayload) {
  const association = (comment ?? pull_request ?? issue)?.author_association;
  if (association === undefined || from.some((each) => each === association)) return undefined;
  // GitHub hides a private membership. But only people with write access can push to the repository itself.
  const isOwnBranch = comment === undefined && pull_request?.head.repo?.full_name === repository.full_name;
  // In a public repository, a stranger can open a pull request for such a branch, with a title and a text of their own.
  const isInsider = repository['private'] !== false || association === 'CONTRIBUTOR' || action === 'synchronize';
  if (isOwnBranch && isInsider && (from.includes('MEMBER') || from.includes('COLLABORATOR'))) return undefined;
  return `the author is ${association}, not one of ${from.join(', ')}; GitHub does not report a private membership`;
}

function explainBot({ bots }: GithubEvent, { action, sender, pull_request }: EventPayload): string | undefined {
  // A new commit needs a status even if a bot pushed it to a person's pull request.
  const { login, type } = (action === 'synchronize' ? pull_request?.user : undefined) ?? sender;
  const isBot = type === 'Bot' || login.endsWith('[bot]');
  const isAllowed = bots.includes(login.toLowerCase());
  return isBot && !isAllowed ? `${login} is a bot; add it to bots to allow it` : undefined;
}

// Mandate pushes the work of agents to these branches.
const OWN_BRANCHES = 'mandate/**';

function explainBranch({ branches, tags }: GithubEvent, event: EventPayload): string | undefined {
  const pushed = readRef('heads', event);
  const branch = pushed ?? event.pull_request?.base?.ref;
  if (branch === undefined) return undefined;
  if (branches !== undefined) return explainMismatch(branch, branches);
  if (pushed === undefined) return undefined;
  if (tags !== undefined) return `${pushed} is a branch, and the rule names only tags`;
  if (matchesGlob(OWN_BRANCHES, pushed)) return `${pushed} is a branch of Mandate; name it in branches to allow it`;
  const isEmpty = event.created === true && event.commits?.length === 0;
  return isEmpty ? `${pushed} was created without new commits; name it in branches to allow it` : undefined;
}

function explainTag({ branches, tags }: GithubEvent, event: EventPayload): string | undefined {
  const tag = readRef('tags', event);
  if (tag === undefined) return undefined;
  if (tags !== undefined) return explainMismatch(tag, tags);
  return branches === undefined ? undefined : `${tag} is a tag, and the rule names only branches`;
}

function explainMismatch(name: string, patterns: readonly string[]): string | undefined {
  return patterns.some((each) => matchesGlob(each, name)) ? undefined : `${name} is not one of ${patterns.join(', ')}`;
}

function readRef(kind: 'heads' | 'tags', { ref = '' }: EventPayload): string | undefined {
  const prefix = `refs/${kind}/`;
  return ref.startsWith(prefix) ? ref.slice(prefix.length) : undefined;
}

/** Side effects arrive as the same events as people's work. */
function explainSideEffect(event: EventPayload): string | undefined {
  const { ref, comment } = event;
  if (isDeletion(event)) return `the push deleted ${ref ?? 'a branch'}`;
  if (ref !== undefined && !/^refs\/(?:heads|tags)\//.test(ref)) return `${ref} is neither a branch nor a tag`;
  // Only the beginning counts, because people quote comments.
  return comment?.body?.startsWith('<!-- mandate:draft:') ? 'Mandate wrote the comment' : undefined;
}
