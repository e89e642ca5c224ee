import type { Change } from '../../contract/agent/change.ts';
import { quoteForShell } from '../plain-text.ts';

/** Returns the shell command that checks out an agent's commit in the user's checkout, which may lack its base. */
export function toFetchCommand({ base, commit }: Pick<Change, 'base' | 'commit'>, bundleDigest: string): string {
  return [
    `git fetch ${quoteForShell(base.remote)} ${quoteForShell(base.branch)}`,
    `mandate artifact ${bundleDigest} | git bundle unbundle /dev/stdin`,
    `git switch --detach ${commit.slice(0, 12)}`,
  ].join(' && ');
}
