import { existsSync } from 'node:fs';
import path from 'node:path';
import { abortAfter } from '../../../lib/abort-after.ts';
import { quoteForShell } from '../../../values/plain-text.ts';
import {
  askGit,
  git,
  GitError,
  splitEntries,
  tryGit,
  type GitCall,
  type GitOptions,
  type Setting,
} from '../../../git/git.ts';
import { withGitFolder } from '../../../git/repository.ts';

/** Who commits in a checkout, and how. */
interface CommitAuthor {
  readonly name: string;
  readonly email: string;
  /** The checkout's settings for signatures, if it signs its commits. */
  readonly signing?: readonly Setting[];
}

/** A signature that failed. After `command`, another attempt may succeed. */
export class SigningError extends GitError {
  readonly command: string;

  constructor(said: string, command: string) {
    super(
      `The commit cannot be signed; the key may be locked. Git said: ${said.replace(/\.?$/, '.')} Unlock it with: ${command}`,
    );
    this.command = command;
  }
}

const NOBODY: CommitAuthor = { name: 'Mandate', email: 'mandate@localhost' };
// A key agent may ask for a passphrase or a touch.
const SIGN_SECONDS = 60;

export async function readAuthor(folder: string, options: GitOptions): Promise<CommitAuthor> {
  if (!existsSync(folder)) return NOBODY;
  // Otherwise git makes up an address from the name of the machine.
  const checkout = { ...options, cwd: folder, asUser: true, config: [['user.useConfigOnly', 'true'] as const] };
  const [identity = '', signs] = await Promise.all([
    askGit(['var', 'GIT_AUTHOR_IDENT'], checkout),
    askGit(['config', '--type=bool', 'commit.gpgsign'], checkout),
  ]);
  const [, name = NOBODY.name, email = NOBODY.email] = /^(.+) <(.*)> /.exec(identity) ?? [];
  return signs === 'true' ? { name, email, signing: await readSigning(checkout) } : { name, email };
}

async function readSigning(checkout: GitCall): Promise<Setting[]> {
  const entries = await askGit(['config', '-z', '--get-regexp', String.raw`^(gpg\.|user\.signingkey$)`], checkout);
  const root = (await askGit(['rev-parse', '--show-toplevel'], checkout)) ?? checkout.cwd;
  return splitEntries(entries ?? '').map((entry) => {
    const [name = '', ...lines] = entry.split('\n');
    const value = lines.join('\n');
    // Git finds the file of a key or a program from the root of the checkout.
    const file = path.resolve(root, value);
    return [name, value.includes('/') && existsSync(file) ? file : value];
  });
}

/** Throws a `GitError` if the checkout's commit could not be made, so that an agent does not work in vain. */
export async function requireAuthor(folder: string, isSignedOff: boolean, options: GitOptions): Promise<void> {
  const author = await readAuthor(folder, options);
  if (isSignedOff && author.email === NOBODY.email) {
    throw new GitError(
      'Git needs a name for the sign-off. Set yours: git config --global user.name NAME && git config --global user.email ADDRESS',
    );
  }
  if (author.signing === undefined) return;
  await withGitFolder('', options, async (own) => {
    const tree = await git(['mktree'], own);
    await writeCommit({ tree, parents: [], message: 'Test the key', author }, own);
  });
}

/** Returns a message with the author's `Signed-off-by`, once. */
export function signOff(message: string, { name, email }: CommitAuthor, own: GitCall): Promise<string> {
  const trailer = `Signed-off-by: ${name} <${email}>`;
  const args = ['interpret-trailers', '--no-divider', '--if-exists=addIfDifferent', '--trailer', trailer];
  return git(args, { ...own, input: `${message}\n` });
}

/** Stores a commit, and returns its id. Throws a `SigningError` if the author signs, and that fails. */
export async function writeCommit(
  {
    tree,
    parents,
    message,
    author,
  }: {
    readonly tree: string;
    readonly parents: readonly string[];
    readonly message: string;
    readonly author: CommitAuthor;
  },
  own: GitCall,
): Promise<string> {
  const { name, email, signing } = author;
  const identity = {
    GIT_AUTHOR_NAME: name,
    GIT_AUTHOR_EMAIL: email,
    GIT_COMMITTER_NAME: name,
    GIT_COMMITTER_EMAIL: email,
  };
  const args = ['commit-tree', ...parents.flatMap((parent) => ['-p', parent]), tree];
  const call = { ...own, variables: { ...own.variables, ...identity }, input: `${message}\n` };
  if (signing === undefined) return git(args, call);

  const timeout = abortAfter(SIGN_SECONDS * 1_000);
  const signal = own.signal === undefined ? timeout : AbortSignal.any([own.signal, timeout]);
  const { ok, stdout, said } = await tryGit([...args, '--gpg-sign'], { ...call, signal, config: signing }).catch(
    (error: unknown) => {
      if (!timeout.aborted) throw error;
      return { ok: false, stdout: '', said: `no signature in ${SIGN_SECONDS} seconds` };
    },
  );
  if (ok) return stdout.toString().trim();
  throw new SigningError(said, describeUnlocking(author));
}

function describeUnlocking({ email, signing }: CommitAuthor): string {
  const settings = new Map(signing);
  const key = settings.get('user.signingkey');
  const format = settings.get('gpg.format');
  if (format !== 'ssh')
    return `echo | ${format === 'x509' ? 'gpgsm' : 'gpg'} --sign --local-user ${quoteForShell(key ?? email)} > /dev/null`;
  if (key === undefined || /^(?:key::|ssh-)/.test(key)) return 'ssh-add';
  const [, home = '', file = ''] = /^(~\/)?(.*?)(?:\.pub)?$/s.exec(key) ?? [];
  return `ssh-add ${home}${quoteForShell(file)}`;
}
