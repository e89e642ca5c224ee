import { posix } from 'node:path';
import type { Part } from './line-match.ts';

const MAX_EXCLUDED = 5;
const PLAIN_NAME = /^[\w.@+-]+$/;

/** Returns what an agent can do instead of reading a restricted file. `restricted` holds all such parts of its call. */
export function adviseOnRead({ searchedBy }: Part, restricted: readonly Part[]): string {
  if (searchedBy === undefined) return 'name other files.';

  const found = restricted.filter((part) => part.searchedBy === searchedBy);
  const names = [...new Set(found.map(({ words }) => posix.basename(words[1] ?? '')))];
  const canExclude = names.length <= MAX_EXCLUDED && names.every((name) => PLAIN_NAME.test(name));
  if (searchedBy === 'grep' && canExclude)
    return `repeat the search with "${names.map((name) => `--exclude=${name}`).join(' ')}" as grep's last option.`;

  return 'list the matching files with "grep -rl PATTERN ." in a shell, then search the permitted ones by name.';
}
