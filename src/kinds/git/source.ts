import path from 'node:path';
import { z } from 'zod';
import { Change, CHANGE_OUTPUTS } from '../../contract/agent/change.ts';
import type { PushPayload, PushTarget } from '../../contract/agent/delivery.ts';
import { errorMessage } from '../../contract/text.ts';
import { isDelivery, pushRemoteOf } from '../../policy/agent/delivery.ts';
import { OutputChecksumMismatch } from '../../store/run/outputs.ts';
import type { GitOptions } from '../../git/git.ts';
import { addAccess } from '../../git/remote.ts';
import { getBaseFolder } from '../../files/base-folder.ts';
import type { EffectContext } from '../kind.ts';

export type PushContext = EffectContext<PushTarget, PushPayload>;

/** Returns the stored change that a push delivers, or the reason why it must not be pushed. Asks no remote. */
export async function findChange(context: PushContext): Promise<Change | string> {
  try {
    return await judgePush(context);
  } catch (error) {
    if (error instanceof OutputChecksumMismatch) return errorMessage(error);
    throw error;
  }
}

async function judgePush({ draft, target, payload, store, artifacts }: PushContext): Promise<Change | string> {
  const { spec } = (await store.agents.findProposingAgent(draft.id)) ?? {};
  if (spec === undefined || !isDelivery(spec, draft)) {
    return 'Only the work of a coding agent can be pushed. Allow git_push in a stage whose agent has an adapter such as claude.';
  }
  const outputs = await store.outputs.list({ run: draft.run, stage: spec.stage.name });
  const latest = outputs.findLast(({ name }) => name === CHANGE_OUTPUTS.change);
  const change = z.object({ content: Change }).safeParse(latest?.content).data?.content;
  if (change?.commit !== payload.commit || change.base.commit !== payload.base) {
    return `The commit ${payload.commit} on ${payload.base} is not the latest work of stage "${spec.stage.name}". Start a new run.`;
  }
  const isFollowUp = change.base.mergesInto !== undefined;
  if (isFollowUp !== (payload.isFollowUp ?? false) || (isFollowUp && target.branch !== change.base.branch)) {
    return `Stage "${spec.stage.name}" may only add a commit to the branch from which its agent started. Start a new run.`;
  }
  const mayMerge = change.merge && change.base.mergesInto?.commit;
  if (payload.merges !== mayMerge) {
    return `The push does not name the parents that stage "${spec.stage.name}" gave its commit. Start a new run.`;
  }
  if (pushRemoteOf(change.base) !== target.remote) {
    return `Stage "${spec.stage.name}" may only push to the remote of its repository, ${pushRemoteOf(change.base)}. Choose another in "repository.pushRemote".`;
  }
  const isChecked = spec.stage.verify.length > 0;
  if (isChecked && !(await store.outputs.isArtifactValidated({ run: draft.run, artifactDigest: payload.bundle }))) {
    return `The checks of stage "${spec.stage.name}" have not passed for the bundle ${payload.bundle}. Start a new run.`;
  }
  for (const digest of [payload.bundle, payload.diff]) {
    if (!(await artifacts.isIntact(digest)))
      return `The artifact ${digest} is missing or was changed. Start a new run.`;
  }
  return change;
}

/** Returns the git credentials of the executor's user, with those of the stage's checkout if it is on this machine. */
export async function findAccess(
  { draft, target, store, settings, signal }: PushContext,
  remote = target.remote,
): Promise<GitOptions> {
  const { env = {}, startFolder = '/' } = settings.host ?? {};
  const options = { env, signal };
  const { spec } = (await store.agents.findProposingAgent(draft.id)) ?? {};
  if (spec === undefined) return options;
  return addAccess(
    path.resolve(getBaseFolder(spec, { startFolder }), spec.stage.repository?.path ?? ''),
    remote,
    options,
  );
}
