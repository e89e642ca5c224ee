import type { Change } from '../../contract/agent/change.ts';
import { quoteBranch, quoteForShell } from '../../values/plain-text.ts';

/** Returns the shell command that checks out an agent's commit in the user's checkout, which may lack its base. */
export function toFetchCommand(
  { base, commit, merge }: Pick<Change, 'base' | 'commit' | 'merge'>,
  bundleDigest: string,
): string {
  const parents = merge === undefined || base.mergesInto === undefined ? [base] : [base, base.mergesInto];
  return [
    ...parents.map(({ remote, branch }) => `git fetch ${quoteForShell(remote)} ${quoteBranch(branch)}`),
    `mandate artifact ${bundleDigest} | git bundle unbundle /dev/stdin`,
    `git switch --detach ${commit.slice(0, 12)}`,
  ].join(' && ');
}
