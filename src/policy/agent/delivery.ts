import type { Action } from '../../contract/action.ts';
import type { AgentRunInput } from '../../contract/agent/agent.ts';
import type { Base } from '../../contract/agent/change.ts';
import { BRANCH_PREFIX, type PullRequest, type PushTarget } from '../../contract/agent/delivery.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';

/** Returns whether Mandate itself proposes an action, to deliver the work of a coding agent. Such agents propose nothing. */
export function isDelivery({ stage }: AgentRunInput, { kind }: Action): boolean {
  return stage.agent.adapter !== 'command' && (kind === 'git_push' || kind === 'github_pull_request');
}

/** Returns the branch that a stage pushes to. The id of a run may contain characters that git refuses. */
export function branchOf({ stage, runId }: AgentRunInput): string {
  const name = runId.replace(/[^\w-]+/g, '-').replace(/^-+|-+$/g, '');
  return stage.repository?.branch ?? BRANCH_PREFIX + (name.slice(-150).replace(/^-+/, '') || 'run');
}

/** Returns the address that gets the commit of a base. */
export function pushRemoteOf({ pushRemote, remote }: Base): string {
  return pushRemote ?? remote;
}

/** Returns the only pull request that may follow a push. */
export function toPullRequestAction({ branch }: PushTarget, { repo, fork, base, title, body }: PullRequest): Action {
  const target = { repo, head: branch, base, ...omitUndefined({ fork }) };
  return { kind: 'github_pull_request', target, payload: { title, body } };
}
