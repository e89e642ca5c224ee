import { existsSync } from 'node:fs';
import path from 'node:path';
import type { Base } from '../../../contract/agent/change.ts';
import { nameSome, quoteBranch, quoteForShell } from '../../../values/plain-text.ts';
import { removeCredentials } from '../../../git/address.ts';
import { findForge } from '../../../git/forge.ts';
import {
  askGit,
  git,
  GitError,
  readGitSetting,
  splitEntries,
  tryGit,
  type GitCall,
  type GitOptions,
} from '../../../git/git.ts';
import { omitPersonalFiles } from './personal-files.ts';
import { addAccess, listBranches, readPushUrl, readRemoteUrl, type Branches } from '../../../git/remote.ts';
import { refuseDefaultBranch } from '../../../git/default-branch.ts';

interface Wanted {
  /** A folder of the user's checkout. */
  readonly folder: string;
  /** The name of a remote. Default: that of the current branch, or else `origin` or the only one. */
  readonly remote?: string | undefined;
  /** A branch of the remote. Default: its default branch. */
  readonly base?: string | undefined;
  /** The name of the remote to push to. Default: as git's settings say, or else `remote`. */
  readonly pushRemote?: string | undefined;
  /** The branch to push to. If it exists, the agent starts from its tip. */
  readonly branch?: string | undefined;
  /** False if the work is not pushed. */
  readonly isPushed?: boolean;
}

export interface FoundBase extends Base {
  /** The name in the checkout of the remote that the work is merged into. */
  readonly remoteName: string;
  /** The name of the remote that gets the commit, if it is another. */
  readonly pushName?: string;
}

/** A remote of the checkout, as it is now. */
interface Remote extends Branches {
  readonly name: string;
  readonly url: string;
}

// The first version that takes settings from the environment and can ignore the global ones.
const OLDEST_GIT = { major: 2, minor: 32 };
// The name that GitHub's manual and command line give to the repository of which `origin` is a fork.
const UPSTREAM = 'upstream';

/** Returns the commit from which an agent starts, as the remote has it now. Only reads the checkout. */
export async function findBase(wanted: Wanted, options: GitOptions): Promise<FoundBase> {
  const checkout = { ...options, cwd: wanted.folder, asUser: true };
  await requireCheckout(checkout);
  const current = await readCurrentBranch(checkout);
  const names = (await git(['remote'], checkout)).split('\n').filter(Boolean);
  const first = await openRemote(await chooseRemote(wanted.remote, current, names, checkout), checkout, options);
  const mayBeFork = wanted.remote === undefined && first.name !== UPSTREAM && names.includes(UPSTREAM);
  const upstream = mayBeFork
    ? await findUpstream(first, chooseTip(first, wanted.base, current), checkout, options)
    : undefined;
  const source = upstream ?? first;
  const tip = chooseTip(source, wanted.base, current);

  const pushName = (await choosePushRemote(wanted, current, names, checkout)) ?? first.name;
  const pushUrl = removeCredentials(await readPushUrl(pushName, checkout));
  if (wanted.isPushed !== false && path.isAbsolute(pushUrl) && pushUrl !== source.url && !existsSync(pushUrl)) {
    throw new GitError(
      `The remote ${pushName} doesn't accept pushes: its push URL is ${path.relative(wanted.folder, pushUrl)}. To push to your fork: git config remote.pushDefault NAME`,
    );
  }
  const named = { remoteName: source.name, ...(pushName !== source.name && { pushName }) };
  const fresh = { ...tip, ...named, ...(pushUrl !== source.url && { pushRemote: pushUrl }) };
  const { branch } = wanted;
  if (branch === undefined) return fresh;
  const destination =
    [source, first].find(({ url }) => url === pushUrl) ??
    (await listBranches(pushUrl, '*', await addAccess(wanted.folder, pushUrl, options)));
  const refusal = refuseDefaultBranch({ remote: pushName, branch }, destination);
  if (refusal !== undefined) throw new GitError(refusal);
  const commit = destination.commits.get(branch);
  if (commit === undefined) return fresh;
  const isItself = pushUrl === tip.remote && branch === tip.branch;
  return { remote: pushUrl, branch, commit, mergesInto: isItself ? chooseTip(source) : tip, ...named };
}

/** Returns the remote and branch from which an agent starts, as the checkout names them. */
export function nameStart({ branch, mergesInto, remoteName, pushName = remoteName }: FoundBase): string {
  return `${mergesInto === undefined ? remoteName : pushName}/${branch}`;
}

async function openRemote(name: string, checkout: GitCall, options: GitOptions): Promise<Remote> {
  const url = removeCredentials(await readRemoteUrl(name, checkout));
  return { name, url, ...(await listBranches(url, '*', await addAccess(checkout.cwd, url, options))) };
}

function chooseTip({ name, url, commits, defaultBranch }: Remote, base?: string, current?: string): Base {
  if (commits.size === 0)
    throw new GitError(`The remote ${name} is empty. Push a first commit: git push -u ${name} HEAD`);
  const candidates =
    base === undefined
      ? [defaultBranch, current, 'main', 'master']
      : [base, base.startsWith(`${name}/`) ? base.slice(name.length + 1) : undefined];
  const branch = candidates.find((each) => each !== undefined && commits.has(each));
  const commit = commits.get(branch ?? '');
  if (branch !== undefined && commit !== undefined) return { remote: url, branch, commit };
  const choice = `choose one of its branches as the base: ${nameSome([...commits.keys()])}`;
  throw new GitError(
    base === undefined
      ? `The remote ${name} has no default branch. Please ${choice}.`
      : `The branch ${base} is not on the remote ${name}. Either ${choice}, or push it: git push -u ${name} ${quoteBranch(base)}`,
  );
}

/** Returns the upstream of a fork. A mirror on another server is no fork, nor is a copy with commits of its own. */
async function findUpstream(
  fork: Remote,
  tip: Base,
  checkout: GitCall,
  options: GitOptions,
): Promise<Remote | undefined> {
  const [own, other] = [fork.url, await readRemoteUrl(UPSTREAM, checkout)].map((url) => findForge(url)?.host);
  if (own !== other) return undefined;
  const isBehind = ['merge-base', '--is-ancestor', tip.commit, `refs/remotes/${UPSTREAM}/${tip.branch}`];
  const upstream = await openRemote(UPSTREAM, checkout, options).catch((error: unknown) => {
    if (error instanceof GitError) return undefined;
    throw error;
  });
  const commit = upstream?.commits.get(tip.branch);
  if (commit === undefined) return undefined;
  return commit === tip.commit || (await askGit(isBehind, checkout)) !== undefined ? upstream : undefined;
}

/** Returns the remote that the user or git's settings name for pushes. */
async function choosePushRemote(
  { remote, pushRemote, branch }: Wanted,
  current: string | undefined,
  names: readonly string[],
  checkout: GitCall,
): Promise<string | undefined> {
  const ofBranches = [branch, current].flatMap((each) => (each === undefined ? [] : [`branch.${each}.pushRemote`]));
  const values = await Promise.all([...ofBranches, 'remote.pushDefault'].map((each) => readLast(each, checkout)));
  const name = pushRemote ?? values.find(Boolean);
  if (name === undefined)
    return remote === undefined && branch !== undefined ? findOwnRemote(branch, names, checkout) : undefined;
  if (names.includes(name)) return name;
  throw new GitError(
    `The repository has no remote ${removeCredentials(name)} to push to; it has ${names.join(', ')}. Correct "repository.pushRemote", or git's setting: git config --get-regexp 'pushremote|pushdefault'`,
  );
}

/** Returns the remote to which a branch of the checkout was pushed. It may also track another branch, its base. */
async function findOwnRemote(branch: string, names: readonly string[], checkout: GitCall): Promise<string | undefined> {
  const [name, tracked] = await Promise.all(
    ['remote', 'merge'].map((each) => readLast(`branch.${branch}.${each}`, checkout)),
  );
  return tracked === `refs/heads/${branch}` ? names.find((each) => each === name) : undefined;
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

async function readLast(setting: string, checkout: GitCall): Promise<string | undefined> {
  return (await readGitSetting(setting, checkout)).at(-1);
}

function readCurrentBranch(checkout: GitCall): Promise<string | undefined> {
  return askGit(['symbolic-ref', '--quiet', '--short', 'HEAD'], checkout);
}

async function chooseRemote(
  wanted: string | undefined,
  current: string | undefined,
  names: readonly string[],
  checkout: GitCall,
): Promise<string> {
  if (names.length === 0) {
    throw new GitError(`The repository ${checkout.cwd} has no remote to push to. Add one: git remote add origin URL`);
  }
  const tracked = current === undefined ? undefined : await readLast(`branch.${current}.remote`, checkout);
  const candidates = wanted === undefined ? [tracked, 'origin', ...(names.length === 1 ? names : [])] : [wanted];
  const name = candidates.find((each) => each !== undefined && names.includes(each));
  if (name !== undefined) return name;
  throw new GitError(
    `The repository has no remote ${wanted ?? 'origin'}; it has ${names.join(', ')}. Name one with --remote (or "repository.remote"), or let your branch track one: git push -u ${names[0]} HEAD`,
  );
}

/** Returns what the checkout has and an agent that starts from this base will not see. */
export async function listWarnings(folder: string, found: FoundBase, options: GitOptions): Promise<string[]> {
  const { branch, commit, mergesInto } = found;
  const checkout = { ...options, cwd: folder, asUser: true };
  const count = async (...excluded: string[]): Promise<number> =>
    Number((await askGit(['rev-list', '--count', '--ignore-missing', 'HEAD', '--not', ...excluded], checkout)) ?? 0);
  const start = nameStart(found);
  const [current, status, unpushed, ahead, submodules = ''] = await Promise.all([
    readCurrentBranch(checkout),
    tryGit(['status', '--porcelain', '-z', '--no-renames'], checkout),
    count(commit, `--remotes=${found.remoteName}`, `--remotes=${found.pushName ?? found.remoteName}`),
    count(commit, `refs/remotes/${start}`),
    askGit(['submodule', 'status', '--', ':/'], checkout),
  ]);
  const changed = omitPersonalFiles(
    folder,
    splitEntries(status.stdout.toString()).map((entry) => entry.slice('XY '.length)),
  );
  const commits = (number: number): string => (number === 1 ? '1 commit' : `${number} commits`);
  const isElsewhere = current !== undefined && current !== branch && mergesInto === undefined;
  const empty = [...submodules.matchAll(/^-\w+ (.+)$/gm)].map(([, name = '']) => name);
  const quoted = quoteForShell(current ?? '');
  const useCurrent = isElsewhere ? `, and add --base ${quoted} or --branch ${quoted}` : '';
  return [
    changed.length > 0 &&
      `The agent will not see your uncommitted changes (${nameSome(changed)}). To include them, commit and push them first.`,
    unpushed > 0 &&
      `The agent will not see ${commits(unpushed)} that you have not pushed. To include your work, run git push${useCurrent}.`,
    unpushed === 0 &&
      ahead > 0 &&
      isElsewhere &&
      `The agent starts from ${start}, without ${commits(ahead)} of your branch. To include your work, add --base ${quoted} or --branch ${quoted}.`,
    empty.length > 0 &&
      `The agent will not see the submodules that your checkout lacks (${nameSome(empty)}). To include them, run git submodule update --init --recursive.`,
  ].filter((warning) => warning !== false);
}
