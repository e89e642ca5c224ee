import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { getHomeFolder } from '../files/home.ts';
import { abortAfter } from '../lib/abort-after.ts';
import { parseRemoteAddress, removeCredentials } from './address.ts';
import {
  askGit,
  createRemoteError,
  git,
  GitError,
  listGitConfig,
  readGitSetting,
  tryGit,
  type GitCall,
  type GitOptions,
  type Setting,
} from './git.ts';

/** The branches of a remote. */
export interface Branches {
  readonly commits: ReadonlyMap<string, string>;
  readonly defaultBranch: string | undefined;
}

const ANSWER_SECONDS = 45;
// `unshallow` also completes a history that was cut before. Git's option of that name fails if there is none.
const DEPTHS = { none: 1, recent: 200, whole: undefined, unshallow: 2 ** 31 - 1 };
const ACCESS_SETTING = /^(?:(?:credential|http|url|ssh)\.|core\.sshcommand\n)/;

/** Returns the address of a checkout's remote, with its credentials. */
export async function readRemoteUrl(name: string, checkout: GitCall): Promise<string> {
  return resolveUrl(await readFirst(`remote.${name}.url`, checkout), ['--', name], checkout);
}

/**
 * Returns the repository that `git push NAME` writes to, with its credentials. Some people fetch with HTTPS and push with
 * SSH; that is one repository, and keeps one address.
 */
export async function readPushUrl(name: string, checkout: GitCall): Promise<string> {
  const [url, written] = await Promise.all([
    readRemoteUrl(name, checkout),
    readFirst(`remote.${name}.pushurl`, checkout),
  ]);
  return written === '' || isSameRepository(written, url) ? url : resolveUrl(written, ['--push', '--', name], checkout);
}

async function readFirst(setting: string, checkout: GitCall): Promise<string> {
  return (await readGitSetting(setting, checkout))[0] ?? '';
}

async function resolveUrl(written: string, args: readonly string[], checkout: GitCall): Promise<string> {
  // Git applies `insteadOf` again at each use. Only an abbreviation such as `gh:` would not tell approvers the host.
  if (parseRemoteAddress(written)?.host.includes('.')) return written;
  const url = await git(['remote', 'get-url', ...args], checkout);
  if (url.includes('://') || parseRemoteAddress(url) !== undefined) return url;
  const root = await askGit(['rev-parse', '--show-toplevel'], checkout);
  return path.resolve(root ?? checkout.cwd, url.replace(/^~(?=\/)/, checkout.env['HOME'] ?? getHomeFolder()));
}

/**
 * Adds to the options how a checkout reaches a remote: its own settings for credentials, SSH and proxies, and the
 * credentials in the remote's address. Adds nothing if the checkout is not on this machine.
 */
export async function addAccess(folder: string, remote: string, options: GitOptions): Promise<GitOptions> {
  if (!existsSync(folder)) return options;
  const checkout = { ...options, cwd: folder, asUser: true };
  const list = async (call: GitCall): Promise<string[]> =>
    (await listGitConfig(call)).filter((entry) => ACCESS_SETTING.test(entry));
  const [inside, outside, names] = await Promise.all([
    list(checkout),
    list(outsideCheckouts(options)),
    askGit(['remote'], checkout),
  ]);
  const config = inside
    .filter((entry) => !outside.includes(entry))
    .map((entry): Setting => {
      const [name = '', ...value] = entry.split('\n');
      return [name, value.length === 0 ? 'true' : value.join('\n')];
    });
  for (const name of names?.split('\n').filter(Boolean) ?? []) {
    const urls = await Promise.all([readRemoteUrl(name, checkout), readPushUrl(name, checkout)]);
    const url = urls.find((each) => removeCredentials(each) === remote);
    if (url === undefined) continue;
    if (url !== remote) config.push([`url.${url}.insteadOf`, remote]);
    const pushUrl = (await readGitSetting(`remote.${name}.pushurl`, checkout)).at(-1);
    if (pushUrl !== undefined && isSameRepository(pushUrl, remote))
      config.push([`url.${pushUrl}.pushInsteadOf`, remote]);
    break;
  }
  return { ...options, config: [...(options.config ?? []), ...config] };
}

function isSameRepository(one: string, other: string): boolean {
  const [first, second] = [parseRemoteAddress(one), parseRemoteAddress(other)];
  return first !== undefined && first.host === second?.host && first.path === second.path;
}

/** Returns a call with the user's global configuration alone. */
function outsideCheckouts(options: GitOptions): GitCall {
  return {
    ...options,
    cwd: tmpdir(),
    asUser: true,
    variables: { GIT_DIR: path.join(tmpdir(), '.mandate-none', 'git') },
  };
}

/** Asks a remote for its default branch and for the branches that match a pattern. */
export async function listBranches(remote: string, pattern: string, options: GitOptions): Promise<Branches> {
  const timeout = abortAfter(ANSWER_SECONDS * 1_000);
  const signal = options.signal === undefined ? timeout : AbortSignal.any([options.signal, timeout]);
  const args = ['ls-remote', '--symref', '--', remote, 'HEAD', `refs/heads/${pattern}`];
  const { ok, stdout, said } = await tryGit(args, outsideCheckouts({ ...options, signal })).catch((error: unknown) => {
    if (!timeout.aborted) throw error;
    return { ok: false, stdout: '', said: `no answer in ${ANSWER_SECONDS} seconds` };
  });
  if (!ok) throw explainUnreachable(remote, said);
  const text = stdout.toString();
  const found = [...text.matchAll(/^(\w+)\trefs\/heads\/(.+)$/gm)];
  return {
    commits: new Map(found.map(([, commit = '', branch = '']) => [branch, commit])),
    defaultBranch: /^ref: refs\/heads\/(.+)\tHEAD$/m.exec(text)?.[1],
  };
}

/** Returns the commit of a branch on a remote, or undefined if the branch does not exist. */
export async function findTip(remote: string, branch: string, options: GitOptions): Promise<string | undefined> {
  return (await listBranches(remote, branch, options)).commits.get(branch);
}

/** Fetches a commit into the repository of the call. Throws if the remote does not have it. */
export async function fetchCommit(
  { remote, commit }: { readonly remote: string; readonly commit: string },
  history: keyof typeof DEPTHS,
  repository: GitCall,
): Promise<void> {
  const call = { ...repository, asUser: true, variables: { GIT_DIR: repository.cwd } };
  const depth = history === 'whole' ? [] : [`--depth=${DEPTHS[history]}`];
  const args = ['fetch', '--quiet', '--no-tags', '--no-recurse-submodules', ...depth, '--', remote, commit];
  // Older versions of the protocol only give out the tips of branches, and the branch may have moved.
  const { ok, said } = await tryGit(args, { ...call, config: [...(call.config ?? []), ['protocol.version', '2']] });
  if (ok) return;
  if (!/not our ref|unadvertised object|couldn't find remote ref/.test(said)) throw explainUnreachable(remote, said);
  throw new GitError(
    `The remote ${remote} does not have the base ${commit.slice(0, 12)}. Its history may have been rewritten. Start a new run.`,
  );
}

function explainUnreachable(remote: string, said: string): GitError {
  return createRemoteError(
    `The remote ${remote} cannot be read. Git said: ${said.replace(/\.?$/, '.')} Check that this works without a prompt: git ls-remote ${remote}`,
    said,
  );
}
