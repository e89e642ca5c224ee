import { setTimeout as sleep } from 'node:timers/promises';
import type { Action } from '../../../contract/action.ts';
import type { AgentRunInput, StoredArtifact } from '../../../contract/agent/agent.ts';
import type { Change } from '../../../contract/agent/change.ts';
import { PushPayload } from '../../../contract/agent/delivery.ts';
import type { DecisionLine, ProposalEvent } from '../../../contract/agent/protocol.ts';
import { omitUndefined } from '../../../values/omit-undefined.ts';
import { toValidTitle } from '../../../contract/text.ts';
import { branchOf, pushRemoteOf, toPullRequestAction } from '../../../policy/agent/delivery.ts';
import { describeConflicts } from '../../../policy/review/follow-up.ts';
import { ensureEndPunctuation, quoteBranch, quoteForShell } from '../../../values/plain-text.ts';
import { describePullRequest } from './pull-request-text.ts';

interface Work {
  readonly spec: AgentRunInput;
  readonly change: Change;
  readonly bundle: StoredArtifact;
  readonly diff: StoredArtifact;
  readonly round: number;
}

interface Delivery {
  readonly push: DecisionLine;
  /** After a completed push: where the pull request is, or how to open it. */
  readonly note?: string;
}

/** Waits for the outcome of a proposal. Returns undefined if the wait is cancelled. */
type Propose = (proposal: ProposalEvent) => Promise<DecisionLine | undefined>;

const LOOK_MS = 3_000;

/**
 * Proposes the push of a verified change, and then its pull request if the stage allows one. Returns undefined if a wait
 * is cancelled. A repeated call proposes the same actions under the same ids.
 */
export async function deliver(work: Work, propose: Propose): Promise<Delivery | undefined> {
  const { spec, change, bundle, diff, round } = work;
  const target = { remote: pushRemoteOf(change.base), branch: branchOf(spec) };
  const title = toValidTitle(change.title).trim() || `Changes of ${spec.stage.agent.id}`;
  const isFollowUp = change.base.mergesInto !== undefined;
  const payload = {
    base: change.base.commit,
    commit: change.commit,
    bundle: bundle.digest,
    diff: diff.digest,
    ...(isFollowUp && { isFollowUp }),
    ...omitUndefined({ merges: change.merge?.commit, pullRequest: describePullRequest(spec, change, title) }),
  };
  const action: Action = { kind: 'git_push', target, payload };
  const push = await settle({ type: 'proposal', id: `push-${round}`, title, action }, propose);
  if (push?.outcome !== 'completed') return push && { push };

  const { url, note } = push.receipt ?? {};
  const added = `Added a ${change.merge === undefined ? '' : 'merge '}commit to ${target.branch}.`;
  const pushed = isFollowUp ? [added, ...describeConflicts(change)].join(' ') : `Pushed ${target.branch}.`;
  const answered = spec.stage.repository?.feedback?.url;
  if (answered !== undefined && !('pullRequest' in payload))
    return { push, note: `${pushed} Pull request: ${answered}` };
  const byHand =
    typeof url === 'string'
      ? `${isFollowUp ? 'If it has no pull request, open one' : 'Open the pull request'}: ${url}`
      : `To see it, run: git fetch ${quoteForShell(target.remote)} ${quoteBranch(target.branch)} && git switch --detach FETCH_HEAD`;
  // An approver may have edited or removed the pull request.
  const { pullRequest } = PushPayload.parse((push.edited ?? action).payload);
  if (typeof note === 'string') return { push, note: `${pushed} ${note} ${byHand}` };
  if (pullRequest === undefined) return { push, note: `${pushed} ${byHand}` };

  const id = `pull-request-${round}`;
  const pull = await settle({ type: 'proposal', id, action: toPullRequestAction(target, pullRequest) }, propose);
  if (pull === undefined) return undefined;
  if (pull.outcome === 'completed') {
    const opened = pull.receipt?.['url'];
    const isAnother = isFollowUp && pull.receipt?.['isReused'] !== true;
    const label = isAnother ? 'It had no open pull request, so this one is new' : 'Pull request';
    return { push, note: `${pushed} ${label}: ${typeof opened === 'string' ? opened : `in ${pullRequest.repo}.`}` };
  }
  const why = ensureEndPunctuation(pull.reason ?? pull.outcome);
  return { push, note: `${pushed} The pull request was not opened: ${why} ${byHand}` };
}

/** Waits through an unknown outcome too, which a later look-up or a person settles. */
async function settle(proposal: ProposalEvent, propose: Propose): Promise<DecisionLine | undefined> {
  for (;;) {
    const decision = await propose(proposal);
    if (decision?.outcome !== 'needs_reconciliation') return decision;
    await sleep(LOOK_MS);
  }
}
