import type { AgentRunInput } from '../../../contract/agent/agent.ts';
import { maskSecrets } from '../../../policy/passed-secrets.ts';
import { gitBytes, tryGit } from '../../../git/git.ts';
import { inGitFolder } from '../../../git/repository.ts';
import type { AgentDeps } from '../../../agent-runtime/agent-deps.ts';
import { foldersOf } from './clone.ts';

/** Returns why changed files may not be committed: one is a copied file, or has a secret that the base has not. */
export async function findLeak(
  files: readonly { readonly name: string; readonly id: string }[],
  spec: AgentRunInput,
  deps: AgentDeps,
): Promise<string | undefined> {
  const { copies = new Map<string, Buffer>(), secrets = [] } = deps.passed ?? {};
  if (copies.size === 0 && secrets.length === 0) return undefined;
  const own = inGitFolder(foldersOf(spec, deps).gitFolder, { env: deps.hostEnv });
  const present = files.filter(({ id }) => !/^0+$/.test(id));
  const all = await gitBytes(['cat-file', '--batch'], { ...own, input: present.map(({ id }) => `${id}\n`).join('') });
  let offset = 0;
  for (const { name } of present) {
    const start = all.indexOf('\n', offset) + 1;
    const size = Number(all.toString('latin1', offset, start).split(' ')[2]);
    // The commit of a submodule is reported as missing.
    const content = all.subarray(start, start + (size || 0));
    offset = Number.isNaN(size) ? start : start + size + 1;
    const shown = maskSecrets(name, secrets);
    const [copied] = [...copies].find(([its, bytes]) => its === name || (size > 0 && bytes.equals(content))) ?? [];
    if (copied !== undefined)
      return `${shown} is the private file ${copied}, which must not be pushed. Remove it from the change, or let git ignore it.`;
    for (const { name: source, value } of secrets.filter(
      (each) => content.includes(each.value) || name.includes(each.value),
    )) {
      // Git reads each line as a pattern, and the lines of such a value are secrets of their own.
      if (value.includes('\n')) continue;
      const known = await tryGit(['grep', '--quiet', '--fixed-strings', '-f', '-', 'HEAD'], { ...own, input: value });
      if (!known.ok)
        return `${shown} has a secret of ${source}, which must not be pushed. Remove the value from the file.`;
    }
  }
  return undefined;
}
