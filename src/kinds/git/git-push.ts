import type { Change } from '../../contract/agent/change.ts';
import { PushPayload, PushTarget } from '../../contract/agent/delivery.ts';
import type { Draft } from '../../contract/dispatch/draft.ts';
import { BUILT_IN_UNDO } from '../../contract/dispatch/kinds.ts';
import type { JsonObject } from '../../contract/json.ts';
import { abortAfter } from '../../lib/abort-after.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { toFetchCommand } from '../../policy/agent/fetch-command.ts';
import { quoteBranch, quoteForShell } from '../../values/plain-text.ts';
import { findForge, findFormUrl } from '../../git/forge.ts';
import { explainConflict, hasCommit, pushCommit } from '../../git/push.ts';
import { findTip, listBranches, type Branches } from '../../git/remote.ts';
import { explainNoPullRequest, isGitHubHost } from '../github/access.ts';
import type { BuiltInDefinition } from '../kind.ts';
import { findAccess, findChange, type PushContext } from './source.ts';

// The whole check has 5 seconds. The push itself never overwrites a branch, so a slow remote is not waited for.
const LOOK_MS = 3_500;

const BASE_MOVED = 'The base branch has moved since the agent started: check for conflicts before you merge.';

type Note = string | false;

/** What `check` finds out for `inspect`. */
const notes = new WeakMap<Draft, readonly Note[]>();

/** Pushes the one commit that Mandate made of a coding agent's work: to a new branch, or onto the one it started from. */
export const gitPush: BuiltInDefinition<PushTarget, PushPayload> = {
  description: "Pushes the commit with a coding agent's work to a branch.",
  undo: BUILT_IN_UNDO.git_push,
  target: PushTarget,
  payload: PushPayload,
  summarize({ remote, branch }, { commit, pullRequest, isFollowUp, merges }) {
    const place = `${branch} of ${findForge(remote)?.repo ?? remote}`;
    const pull =
      pullRequest && ` and open a pull request${pullRequest.fork === undefined ? '' : ` in ${pullRequest.repo}`}`;
    return isFollowUp
      ? `Add a ${merges === undefined ? '' : 'merge '}commit to ${place}${pull === undefined ? '' : `,${pull} if it has none`}`
      : `Push ${commit.slice(0, 8)} to the new branch ${place}${pull ?? ''}`;
  },
  risk: () => "The repository's CI may run this code.",
  provider: ({ remote }) => findForge(remote)?.host ?? remote,
  async check(context) {
    const { draft, target, payload } = context;
    const change = await findChange(context);
    if (typeof change === 'string') return change;
    const { remote, branch } = change.base;
    const [branches, ofBase = branches] = await Promise.all([
      glanceAtRemote(context, target.remote),
      // An unreachable upstream also makes the push wait, because the base is fetched from there.
      remote === target.remote ? undefined : glanceAtRemote(context, remote),
    ]);
    const hasMoved = ofBase !== undefined && ofBase.commits.get(branch) !== payload.base;
    notes.set(draft, [hasMoved && BASE_MOVED, ...describeCommit(change)]);
    if (branches === undefined || branches.commits.get(target.branch) === payload.commit) return undefined;
    const conflict = explainConflict({ ...target, ...payload }, branches);
    return conflict && `${conflict} ${describeRescue(context, change)}`;
  },
  async inspect(context) {
    const isLeftOut = explainLeftOut(context) !== undefined && !context.payload.isFollowUp;
    const all = [...(notes.get(context.draft) ?? []), isLeftOut && 'You will have to open the pull request yourself.'];
    return all.filter(Boolean).join(' ') || undefined;
  },
  async execute(context) {
    const { target, payload, artifacts } = context;
    const change = await findChange(context);
    if (typeof change === 'string') return { failed: change };
    const bundleFile = artifacts.getArtifactPath(payload.bundle);
    const { remote } = change.base;
    const upstream = remote === target.remote ? undefined : { remote, options: await findAccess(context, remote) };
    const tip = change.merge && change.base.mergesInto;
    const merged = tip && { ...tip, options: await findAccess(context, tip.remote) };
    const refusal = await pushCommit(
      { ...target, ...payload, bundleFile, upstream, merged },
      await findAccess(context),
    );
    if (refusal === undefined) return { happened: createReceipt(context, change) };
    const failed = `${refusal.reason} ${describeRescue(context, change)}`;
    return refusal.isTemporary === true ? { failed, temporary: true } : { failed };
  },
  async lookUp(context) {
    const { remote, branch } = context.target;
    const { commit } = context.payload;
    const access = await findAccess(context);
    const tip = await findTip(remote, branch, access);
    if (tip === undefined || !(await hasCommit(remote, tip, commit, access))) {
      const found = tip === undefined ? 'does not exist' : `is at ${tip}`;
      return { unknown: `The branch ${branch} of ${remote} ${found}. Check whether it ever had the commit ${commit}.` };
    }
    const change = await findChange(context);
    return { happened: createReceipt(context, typeof change === 'string' ? undefined : change) };
  },
};

function describeCommit({ hooks }: Change): Note[] {
  const { skipped = [] } = hooks ?? {};
  return [skipped.length > 0 && `These git hooks do not run: ${skipped.join(', ')}.`];
}

/** Returns the remote's branches, or undefined if it is slow. Throws if it is unreachable, so that an approved push waits. */
async function glanceAtRemote(context: PushContext, remote: string): Promise<Branches | undefined> {
  const timeout = abortAfter(LOOK_MS);
  try {
    const access = await findAccess({ ...context, signal: AbortSignal.any([context.signal, timeout]) }, remote);
    return await listBranches(remote, '*', access);
  } catch (error) {
    if (timeout.aborted) return undefined;
    throw error;
  }
}

/** `url` is the form for a pull request. `note` says why the executor cannot open the one that the push names. */
function createReceipt(context: PushContext, change: Change | undefined): JsonObject {
  const { target, payload, settings } = context;
  const forge = findForge(target.remote);
  const known = forge && isGitHubHost(forge.host, settings.github) ? ({ ...forge, product: 'github' } as const) : forge;
  const into = change && (change.base.mergesInto ?? change.base);
  const url = known && into && findFormUrl(known, into.branch, target.branch, findForge(into.remote));
  return { ...target, commit: payload.commit, ...omitUndefined({ url, note: explainLeftOut(context) }) };
}

function explainLeftOut({ target, payload, settings }: PushContext): string | undefined {
  return payload.pullRequest && explainNoPullRequest(target.remote, payload.pullRequest, settings.github);
}

function describeRescue({ target: { remote, branch }, payload }: PushContext, change: Change): string {
  const { base, merge } = change;
  // The base's branch may be gone, or no longer have it.
  const fetch = toFetchCommand({ ...change, base: { ...base, branch: base.commit } }, payload.bundle);
  const from = quoteForShell(remote);
  // A pull would bring back the commits that a colleague has removed from the branch.
  const rebase = `git fetch ${from} ${quoteBranch(branch)} && git rebase --onto FETCH_HEAD HEAD~`;
  // A rebase would drop the second parent of a merge.
  return payload.isFollowUp && merge === undefined
    ? `To add the commit yourself: ${fetch} && ${rebase} && git push ${from} ${quoteForShell(`HEAD:refs/heads/${branch}`)}`
    : `To get the commit into your checkout: ${fetch}`;
}
