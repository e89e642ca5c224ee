import type { Change } from '../../../contract/agent/change.ts';
import { PushPayload, PushTarget } from '../../../contract/agent/delivery.ts';
import type { Draft } from '../../../contract/dispatch/draft.ts';
import { BUILT_IN_UNDO } from '../../../contract/dispatch/kinds.ts';
import type { JsonObject } from '../../../contract/json.ts';
import { omitUndefined } from '../../../contract/omit-undefined.ts';
import { findForge, findFormUrl } from '../../git/forge.ts';
import { explainConflict, pushCommit } from '../../git/push.ts';
import { findTip, listBranches } from '../../git/remote.ts';
import { explainNoPullRequest, isGitHubHost } from '../github/access.ts';
import type { BuiltInDefinition } from '../kind.ts';
import { findAccess, findChange } from './source.ts';
import type { PushContext } from './source.ts';

// The whole check has 5 seconds. The push itself never overwrites a branch, so a slow remote is not waited for.
const LOOK_MS = 3_500;

/** The drafts whose base branch has moved, which `check` finds out for `inspect`. */
const moved = new WeakSet<Draft>();

/** Pushes the one commit that Mandate made of a coding agent's work to a new branch. */
export const gitPush: BuiltInDefinition<PushTarget, PushPayload> = {
  undo: BUILT_IN_UNDO.git_push,
  target: PushTarget,
  payload: PushPayload,
  summarize: ({ remote, branch }, { commit, pullRequest }) =>
    `Push ${commit.slice(0, 8)} to the new branch ${branch} of ${findForge(remote)?.repo ?? remote}${pullRequest ? ' and open a pull request' : ''}`,
  risk: () => "The repository's CI may run this code.",
  provider: ({ remote }) => findForge(remote)?.host ?? remote,
  async check(context) {
    const { draft, target, payload } = context;
    const change = await findChange(context);
    if (typeof change === 'string') return change;
    const commits = await glanceAtRemote(context);
    if (commits === undefined || commits.get(target.branch) === payload.commit) return undefined;
    if (commits.get(change.base.branch) !== payload.base) moved.add(draft);
    const conflict = explainConflict(target, [...commits.keys()]);
    return conflict && `${conflict} ${describeRescue(payload)}`;
  },
  async inspect(context) {
    const notes = [
      moved.has(context.draft) &&
        'The base branch has moved since the agent started: check for conflicts before you merge.',
      explainLeftOut(context) !== undefined && 'You will have to open the pull request yourself.',
    ];
    return notes.filter(Boolean).join(' ') || undefined;
  },
  async execute(context) {
    const { target, payload, artifacts } = context;
    const change = await findChange(context);
    if (typeof change === 'string') return { failed: change };
    const bundleFile = artifacts.getArtifactPath(payload.bundle);
    const refusal = await pushCommit({ ...target, ...payload, bundleFile }, await findAccess(context));
    if (refusal !== undefined) return { failed: `${refusal} ${describeRescue(payload)}` };
    return { happened: createReceipt(context, change) };
  },
  async lookUp(context) {
    const { remote, branch } = context.target;
    const { commit } = context.payload;
    const tip = await findTip(remote, branch, await findAccess(context));
    if (tip !== commit) {
      const found = tip === undefined ? 'does not exist' : `is at ${tip}`;
      return { unknown: `The branch ${branch} of ${remote} ${found}. Check whether it ever had the commit ${commit}.` };
    }
    const change = await findChange(context);
    return { happened: createReceipt(context, typeof change === 'string' ? undefined : change) };
  },
};

/** Returns the remote's branches, or undefined if it is slow. Throws if it is unreachable, so that an approved push waits. */
async function glanceAtRemote(context: PushContext): Promise<ReadonlyMap<string, string> | undefined> {
  const timeout = AbortSignal.timeout(LOOK_MS);
  try {
    const access = await findAccess({ ...context, signal: AbortSignal.any([context.signal, timeout]) });
    return (await listBranches(context.target.remote, '*', access)).commits;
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
  const url = known && change && findFormUrl(known, change.base.branch, target.branch);
  return { ...target, commit: payload.commit, ...omitUndefined({ url, note: explainLeftOut(context) }) };
}

function explainLeftOut({ target, payload, settings }: PushContext): string | undefined {
  return payload.pullRequest && explainNoPullRequest(target.remote, payload.pullRequest.repo, settings.github);
}

function describeRescue({ bundle }: PushPayload): string {
  return `To get the commit into your checkout: mandate artifact ${bundle} > change.bundle && git fetch change.bundle change && git switch --detach FETCH_HEAD`;
}
