import { mayBeSharedBranch } from '../../../policy/classify/branches.ts';
import { hasPlaceholder } from '../../../judge/shell/marks.ts';
import type { GitCommand } from '../../../judge/git/arguments.ts';

/** Returns the shared branches that a push deletes or replaces. `*` is all of them, and an empty name an unknown one. */
export function listRewrittenBranches(command: GitCommand, current = ''): readonly string[] {
  if (command.name !== 'push' || command.has('-n', '--dry-run')) return [];
  const isForced = command.has('-f', '--force', '--force-with-lease', '--mirror', '--prune');
  const refs = [...command.operands, ...(command.paths ?? [])].slice(1);
  if (isForced && command.has('--all', '--mirror', '--branches')) return ['*'];
  if (command.has('--tags') && refs.length === 0) return [];
  const affectsAll = isForced || command.has('-d', '--delete');
  const changed = affectsAll ? (refs.length === 0 ? ['HEAD'] : refs) : refs.filter((ref) => /^[+:]/.test(ref));
  return changed
    .map(
      (ref) =>
        ref
          .replace(/^\+/, '')
          .split(/:(?![^\u{E000}]*\u{E001})/u)
          .at(-1) ?? '',
    )
    .map((name) => (/^(?:HEAD|@)$/.test(name) ? current : name))
    .filter((name) => !name.startsWith('refs/tags/') && (hasPlaceholder(name.slice(0, 1)) || mayBeSharedBranch(name)));
}
