import type { Base } from '../../contract/agent/change.ts';
import { removeCredentials } from './address.ts';
import { askGit, git, GitError, splitEntries, tryGit } from './git.ts';
import type { GitCall, GitOptions } from './git.ts';
import { addAccess, listBranches, readRemoteUrl } from './remote.ts';

interface Wanted {
  /** A folder of the user's checkout. */
  readonly folder: string;
  /** The name of a remote. Default: that of the current branch, or else `origin` or the only one. */
  readonly remote?: string | undefined;
  /** A branch of the remote. Default: its default branch. */
  readonly base?: string | undefined;
}

interface FoundBase extends Base {
  /** The remote's name in the checkout. */
  readonly remoteName: string;
}

// The first version that takes settings from the environment and can ignore the global ones.
const OLDEST_GIT = { major: 2, minor: 32 };
const MAX_NAMED = 3;

/** Returns the commit from which an agent starts, as the remote has it now. Only reads the checkout. */
export async function findBase({ folder, remote: wanted, base }: Wanted, options: GitOptions): Promise<FoundBase> {
  const checkout = { ...options, cwd: folder, asUser: true };
  await requireCheckout(checkout);
  const current = await readCurrentBranch(checkout);
  const remoteName = await chooseRemote(wanted, current, checkout);
  const remote = removeCredentials(await readRemoteUrl(remoteName, checkout));
  const { commits, defaultBranch } = await listBranches(remote, '*', await addAccess(folder, remote, options));
  if (commits.size === 0) {
    throw new GitError(`The remote ${remoteName} is empty. Push a first commit: git push -u ${remoteName} HEAD`);
  }
  const candidates =
    base === undefined
      ? [defaultBranch, current, 'main', 'master']
      : [base, base.startsWith(`${remoteName}/`) ? base.slice(remoteName.length + 1) : undefined];
  const branch = candidates.find((name) => name !== undefined && commits.has(name));
  const commit = commits.get(branch ?? '');
  if (branch === undefined || commit === undefined) {
    const choice = `choose one of its branches as the base: ${nameSome([...commits.keys()])}`;
    throw new GitError(
      base === undefined
        ? `The remote ${remoteName} has no default branch. Please ${choice}.`
        : `The branch ${base} is not on the remote ${remoteName}. Either ${choice}, or push it: git push -u ${remoteName} ${base}`,
    );
  }
  return { remote, remoteName, branch, commit };
}

async function requireCheckout(checkout: GitCall): Promise<void> {
  const { cwd } = checkout;
  const version = await git(['--version'], checkout);
  const [major = 0, minor = 0] = version.match(/\d+/g)?.map(Number) ?? [];
  if (major === OLDEST_GIT.major ? minor < OLDEST_GIT.minor : major < OLDEST_GIT.major) {
    throw new GitError(`Git is too old: ${version}. Install git ${OLDEST_GIT.major}.${OLDEST_GIT.minor} or newer.`);
  }
  const { ok, said } = await tryGit(['rev-parse', '--git-dir'], checkout);
  if (ok) return;
  throw new GitError(
    said.includes('not a git repository')
      ? `The folder ${cwd} is not in a git repository. Change to your repository, or create one: git init`
      : `The repository ${cwd} cannot be read. Git said: ${said}`,
  );
}

function readCurrentBranch(checkout: GitCall): Promise<string | undefined> {
  return askGit(['symbolic-ref', '--quiet', '--short', 'HEAD'], checkout);
}

async function chooseRemote(
  wanted: string | undefined,
  current: string | undefined,
  checkout: GitCall,
): Promise<string> {
  const names = (await git(['remote'], checkout)).split('\n').filter(Boolean);
  if (names.length === 0) {
    throw new GitError(`The repository ${checkout.cwd} has no remote to push to. Add one: git remote add origin URL`);
  }
  const tracked = current === undefined ? undefined : await askGit(['config', `branch.${current}.remote`], checkout);
  const candidates = wanted === undefined ? [tracked, 'origin', ...(names.length === 1 ? names : [])] : [wanted];
  const name = candidates.find((each) => each !== undefined && names.includes(each));
  if (name !== undefined) return name;
  throw new GitError(
    `The repository has no remote ${wanted ?? 'origin'}; it has ${names.join(', ')}. Name one in "repository.remote", or let your branch track one: git push -u ${names[0]} HEAD`,
  );
}

/** Returns what the checkout has and an agent that starts from this base will not see. */
export async function listWarnings(
  folder: string,
  { remoteName, branch, commit }: FoundBase,
  options: GitOptions,
): Promise<string[]> {
  const checkout = { ...options, cwd: folder, asUser: true };
  const count = async (...excluded: string[]): Promise<number> =>
    Number((await askGit(['rev-list', '--count', '--ignore-missing', 'HEAD', '--not', ...excluded], checkout)) ?? 0);
  const start = `${remoteName}/${branch}`;
  const [current, status, unpushed, ahead, submodules, lfs] = await Promise.all([
    readCurrentBranch(checkout),
    tryGit(['status', '--porcelain', '-z', '--no-renames'], checkout),
    count(commit, `--remotes=${remoteName}`),
    count(commit, `refs/remotes/${start}`),
    askGit(['cat-file', '-e', 'HEAD:.gitmodules'], checkout),
    askGit(['grep', '--quiet', 'filter=lfs', 'HEAD', '--', ':/.gitattributes'], checkout),
  ]);
  const changed = splitEntries(status.stdout.toString()).map((entry) => entry.slice('XY '.length));
  const commits = (number: number): string => (number === 1 ? '1 commit' : `${number} commits`);
  const isElsewhere = current !== undefined && current !== branch;
  const useCurrent = isElsewhere ? `, and choose ${current} as the base` : '';
  return [
    changed.length > 0 &&
      `The agent will not see your uncommitted changes (${nameSome(changed)}). To include them, commit and push them first.`,
    unpushed > 0 &&
      `The agent will not see ${commits(unpushed)} that you have not pushed. To include your work, run git push${useCurrent}.`,
    unpushed === 0 &&
      ahead > 0 &&
      isElsewhere &&
      `The agent starts from ${start}, without ${commits(ahead)} of your branch. To include your work, choose ${current} as the base.`,
    submodules !== undefined &&
      'Submodules are empty in the clone of the agent, and changes in them are not delivered.',
    lfs !== undefined && 'Files in Git LFS are only pointers in the clone of the agent.',
  ].filter((warning) => warning !== false);
}

function nameSome(names: readonly string[]): string {
  const named = names.slice(0, MAX_NAMED).join(', ');
  return names.length > MAX_NAMED ? `${named} and ${names.length - MAX_NAMED} more` : named;
}
