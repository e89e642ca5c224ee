import { readdir } from 'node:fs/promises';
import path from 'node:path';
import type { AgentRunInput } from '../../../contract/agent/agent.ts';
import type { Env } from '../../../files/client-places.ts';
import { followLinks } from '../../../files/inside.ts';
import { readOptionalText } from '../../../files/read-file.ts';
import { git, splitEntries } from '../../../git/git.ts';
import { nameSome, quoteForShell } from '../../../values/plain-text.ts';
import { isSandboxed } from '../../../agent-runtime/sandbox.ts';
import { isSource, listNamedPaths, type UserCheckout } from './checkout.ts';
import { proposePythonSetup } from './propose.ts';

const MANIFEST =
  /(?:^|\/)(?:package\.json|go\.(?:mod|work)|Cargo\.toml|pyproject\.toml|requirements[\w-]*\.txt|pom\.xml|Gemfile)$/;
const OWN_PYTHON = /\b(?:venv|virtualenv|uv|poetry|pdm|pipenv|hatch|tox|nox)\b/;

/** Returns a warning for each way by which a stage would read the user's checkout in place of its fresh clone. */
export async function describeCheckoutLinks(
  checkout: UserCheckout,
  tree: string,
  { stage }: Pick<AgentRunInput, 'stage'>,
  env: Env,
): Promise<string[]> {
  const effect = isSandboxed(stage.agent)
    ? 'The sandbox hides your checkout, so that checks test the commit.'
    : 'Without the sandbox, a check can then pass although the commit is broken.';
  const namesSource = (text: string): boolean => listNamedPaths(text).some((each) => isSource(each, checkout));
  const setup = stage.repository?.setup ?? [];
  const commands = [setup, ...stage.verify.map(({ command }) => command)].filter((words) => words.some(namesSource));
  const entries = splitEntries(await git(['ls-files', '-z', '--stage'], { env, cwd: tree }));
  const files = entries.flatMap((entry) => {
    const name = entry.slice(entry.indexOf('\t') + 1);
    const file = path.join(tree, name);
    const target = entry.startsWith('120000') ? followLinks(file) : MANIFEST.test(name) ? readOptionalText(file) : '';
    return !target.startsWith(`${tree}/`) && namesSource(target) ? [name] : [];
  });
  const programs = await listLinkedPrograms(env['PATH'] ?? '', checkout);
  const packages = OWN_PYTHON.test(setup.join(' ')) ? [] : checkout.packages;
  const imports = packages.every(({ copies }) => copies.length === 0)
    ? "PYTHONPATH leads to the clone's files instead, but not for tools that ignore it, or for files that an install builds."
    : effect;
  return [
    packages.length > 0 &&
      `Your Python has a package from your checkout (${nameSome(packages.map(({ file }) => file))}). ${imports} To install the commit, use: --setup ${quoteForShell(proposePythonSetup(tree))}`,
    programs.length > 0 &&
      `Your PATH has links into your checkout (${nameSome(programs)}). ${effect} Run these programs by their paths in the repository.`,
    files.length > 0 &&
      `The repository refers to a path in your checkout (${nameSome(files)}). ${effect} Make the path relative, and push that.`,
    commands.length > 0 &&
      `A command refers to a path in your checkout (${nameSome(commands.map((words) => words.slice(words[1] === '-c' ? 2 : 0).join(' ')))}). ${effect} Use a path relative to the repository's root.`,
  ].filter((warning) => warning !== false);
}

/** Returns the programs on a PATH that are links to sources, such as those of `npm link`. */
async function listLinkedPrograms(searchPath: string, checkout: UserCheckout): Promise<string[]> {
  const folders = new Set(listNamedPaths(searchPath).filter((folder) => !isSource(folder, checkout)));
  const entries = await Promise.all([...folders].map((each) => readdir(each, { withFileTypes: true }).catch(() => [])));
  return entries
    .flat()
    .filter(
      (entry) => entry.isSymbolicLink() && isSource(followLinks(path.join(entry.parentPath, entry.name)), checkout),
    )
    .map(({ name }) => name);
}
