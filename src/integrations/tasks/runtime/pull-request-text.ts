import type { AgentRunInput } from '../../../contract/agent/agent.ts';
import type { Change } from '../../../contract/agent/change.ts';
import { MAX_DESCRIPTION, type PullRequest } from '../../../contract/agent/delivery.ts';
import { truncate } from '../../../contract/text.ts';
import { pushRemoteOf } from '../../../policy/agent/delivery.ts';
import { findRestrictedBotCommands } from '../../../policy/classify/comment.ts';
import { redactSecrets } from '../../../values/secrets.ts';
import { findForge } from '../../../git/forge.ts';
import { Repo } from '../../../kinds/github/settings.ts';

const MAX_TASK = 4_000;

/**
 * Returns the pull request of a change, if its stage allows one. Only the executor knows whether it has a token, and
 * whether a server with a name of its own is GitHub.
 */
export function describePullRequest(spec: AgentRunInput, change: Change, title: string): PullRequest | undefined {
  const into = change.base.mergesInto ?? change.base;
  const [own, upstream] = [pushRemoteOf(change.base), into.remote].map(findForge);
  const isAllowed = spec.stage.actions.some(({ kind }) => kind === 'github_pull_request');
  if (!isAllowed || own === undefined || upstream?.host !== own.host) return undefined;
  const { product = 'github', repo } = upstream;
  if (product !== 'github' || ![repo, own.repo].every((each) => Repo.safeParse(each).success)) return undefined;
  // A run of an earlier release may have proposed its push already, and must propose the same again.
  const body = change.message === undefined ? createEarlierBody(spec, change) : createBody(spec, change);
  return { repo, ...(own.repo !== repo && { fork: own.repo }), base: into.branch, title, body };
}

/** The facts and the task come first, where an unclosed comment or code fence of the summary cannot hide them. */
function createBody(spec: AgentRunInput, change: Change): string {
  const checks = spec.stage.verify.map(({ name, title }) => title ?? name);
  const task = truncate(spec.stage.agent.objective.trim(), MAX_TASK).replaceAll(/^/gm, '> ');
  // A template may list commands for bots, which only a person should give.
  const template = change.template?.split('\n').filter((line) => findRestrictedBotCommands(line).length === 0);
  const issue = spec.stage.repository?.issue;
  const closes = issue && `Closes ${issue.url}`;
  const parts = [
    describeFacts(spec, change, checks),
    closes,
    `**Task**\n\n${task}`,
    change.summary,
    template?.join('\n'),
  ];
  return truncate(redactSecrets(parts.filter(Boolean).join('\n\n')).trim(), MAX_DESCRIPTION);
}

function createEarlierBody(spec: AgentRunInput, change: Change): string {
  const facts = describeFacts(
    spec,
    change,
    spec.stage.verify.map(({ name }) => name),
  );
  return truncate(`${facts}\n\n${redactSecrets(change.summary)}`.trim(), MAX_DESCRIPTION);
}

function describeFacts({ stage, runId }: AgentRunInput, { commit }: Change, checks: readonly string[]): string {
  const checked = checks.length === 0 ? 'No checks ran.' : `Checks passed on ${commit}: ${checks.join(', ')}.`;
  return `Written by a coding agent (${stage.agent.adapter}) in Mandate's run ${runId}. ${checked}`;
}
