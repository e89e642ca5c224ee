import { findBuiltIn } from '../../contract/dispatch/kinds.ts';
import type { Action } from '../../contract/action.ts';
import { CHANGE_OUTPUTS } from '../../contract/agent/change.ts';
import type { Artifact } from '../../contract/run/run.ts';

/** Returns the files that the action of a gate or of a publication names by their digests. */
export function listNamedFiles({ payload }: Action): Pick<Artifact, 'name' | 'digest'>[] {
  const { artifacts = [], artifact: name, digest } = payload;
  const named = [...(Array.isArray(artifacts) ? artifacts : []), { name, digest }] as readonly Partial<Artifact>[];
  return named.flatMap((file) =>
    typeof file?.name === 'string' && /^sha256:[0-9a-f]{64}$/.test(String(file.digest))
      ? [{ name: file.name, digest: String(file.digest) }]
      : [],
  );
}

/** Returns whether an action is about a change of code. Its payload has only the digest of the diff. */
export function hasDiff(action: Action): boolean {
  return (
    findBuiltIn(action.kind) === 'git_push' || listNamedFiles(action).some(({ name }) => name === CHANGE_OUTPUTS.diff)
  );
}
