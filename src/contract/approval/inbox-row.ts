import { z } from 'zod';
import { AGENT_CALL_KIND } from '../agent/agent-call.ts';
import { TOOL_CALL } from '../call/call.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { truncate } from '../../values/truncate.ts';
import { InboxItem } from './request.ts';

/** One open request in a list, without its large fields. Times are ISO 8601 in UTC. */
export const InboxRow = InboxItem.omit({
  action: true,
  context: true,
  converted: true,
  digests: true,
  level: true,
  review: true,
}).extend({
  /** Mandate's own description of the action, if the agent wrote the title. */
  summary: z.string().exactOptional(),
  /** The agent that proposed the action. */
  agent: z.string().exactOptional(),
  /**
   * The first thing that speaks against it: a finding about the agent's claims, or that approval alone is not enough.
   */
  warning: z.string().exactOptional(),
  /** The name of the repository, for a call of a coding agent. */
  repository: z.string().exactOptional(),
  /** The name of the project that the agent works in, or of the repository that a task delivers to. */
  project: z.string().exactOptional(),
  /** Set while a coding agent waits for the decision. After this time, it continues with other work. */
  waitsUntil: z.string().exactOptional(),
});
export type InboxRow = Readonly<z.infer<typeof InboxRow>>;

// The request itself has the full text.
const MAX_REASON = 200;
const MAX_NAME = 100;
// The kinds with which a task delivers its work. In any other target, `repo` is just a value.
const TASK_REPOSITORY_FIELDS = new Map([
  ['git_push', 'remote'],
  ['github_pull_request', 'repo'],
]);

export function toInboxRow(item: InboxItem): InboxRow {
  const {
    action: _action,
    context,
    converted: _values,
    digests: _digests,
    level: _level,
    review: _review,
    ...row
  } = item;
  const { summary, agent, repository, titledBy } = context;
  // The review of a task has the task as its title.
  const isReview = item.kind === 'git_push' && titledBy === undefined;
  const warning = findWarning(context);
  const votes = row.votes.map((vote) => ({ ...vote, ...omitUndefined({ reason: vote.reason?.slice(0, MAX_REASON) }) }));
  return {
    ...row,
    votes,
    ...(typeof summary === 'string' && !isReview && { summary }),
    ...(typeof agent === 'string' && { agent }),
    ...([AGENT_CALL_KIND, TOOL_CALL].includes(item.kind) && typeof repository === 'string' && { repository }),
    ...omitUndefined({ project: findProject(item), warning }),
  };
}

export function findProject({
  context,
  action: { kind, target },
}: Pick<InboxItem, 'context' | 'action'>): string | undefined {
  const field = TASK_REPOSITORY_FIELDS.get(kind);
  const named = [context['project'], context['repository'], field && target[field]];
  const name = named
    .find((each) => typeof each === 'string')
    ?.split(/[/:]/)
    .findLast((part) => part !== '');
  // These name a remote of many projects.
  if (name === undefined || /^(?:origin|upstream)(?:\.git)?$/.test(name)) return undefined;
  return truncate(name.replace(/\.git$/, ''), MAX_NAME);
}

function findWarning({ concern, found, nonDelegable }: InboxItem['context']): string | undefined {
  const finding = [concern, found].find((each) => typeof each === 'string');
  return (
    // A diff may follow the first line.
    finding?.split('\n@@ ')[0] ??
    (nonDelegable === undefined
      ? undefined
      : 'This action has restricted effects: besides the approval, a person with a founder key must sign an exception. Open the request to see the command.')
  );
}
