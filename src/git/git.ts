import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { killProcessGroup } from '../lib/process-group.ts';
import { redactSecrets } from '../values/secrets.ts';

export interface GitOptions {
  /** The user's environment, in which git finds credentials. */
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly signal?: AbortSignal | undefined;
  /** Settings of git in addition to the user's global ones. */
  readonly config?: readonly Setting[] | undefined;
  /** See `rememberAnswers`. */
  readonly answers?: Map<string, Promise<GitResult>> | undefined;
}

export type Setting = readonly [name: string, value: string];

/** One call of git. */
export interface GitCall extends GitOptions {
  /** The folder in which git runs. */
  readonly cwd: string;
  /** Whether the user's configuration applies. Without it, no filter or diff driver exists, and results are the same everywhere. */
  readonly asUser?: boolean;
  /** The account that runs git. Default: that of this process. */
  readonly user?: { readonly uid: number; readonly gid: number } | undefined;
  readonly variables?: Readonly<Record<string, string>>;
  readonly input?: string | Buffer;
  /** Ends git when its output is longer. */
  readonly maxBytes?: number;
}

export interface GitResult {
  readonly ok: boolean;
  readonly stdout: Buffer;
  /** Git's error output in one line, without credentials. */
  readonly said: string;
}

/** A problem with a repository or a remote. The message is written for users. */
export class GitError extends Error {
  override readonly name = 'GitError';
}

/** Git couldn't connect to a remote, as opposed to being refused by it. */
export class GitConnectionError extends GitError {}

// The messages of curl, ssh and git's own protocol. Git runs with LC_ALL=C, so they aren't translated.
const NO_CONNECTION =
  /Could not resolve (?:host|proxy)|(?:Failed|Couldn't) (?:to )?connect to|ssh: connect to host|unable to (?:connect to|look up)/;

/** Creates the error for a command that failed to use a remote. `said` is git's error output. */
export function createRemoteError(message: string, said: string): GitError {
  return NO_CONNECTION.test(said) ? new GitConnectionError(message) : new GitError(message);
}

// Git knows this name on Windows too, where it cannot open Node's `os.devNull`.
export const NO_FILE = '/dev/null';
const NO_PROGRAMS: readonly Setting[] = [
  ['core.hooksPath', NO_FILE],
  ['core.fsmonitor', 'false'],
  ['gc.auto', '0'],
  ['maintenance.auto', 'false'],
  ['protocol.ext.allow', 'never'],
];
// Git reads these files even without a configuration.
const NO_USER_FILES: readonly Setting[] = [
  ['core.attributesFile', NO_FILE],
  ['core.excludesFile', NO_FILE],
];
// Other variables of git could select another repository, as in a hook, or change the output.
const USER_VARIABLE = /^GIT_(?:SSH|SSL|ASKPASS|PROXY|HTTP|CONFIG_(?:GLOBAL|SYSTEM|NOSYSTEM)|AUTHOR|COMMITTER|CEILING)/;
const QUESTIONS = ['--version', 'config', 'ls-remote', 'remote', 'rev-parse', 'symbolic-ref'];
const MAX_SAID = 2_000;

/** Runs git and returns its output without the last line break. Throws a `GitError` if git fails. */
export async function git(args: readonly string[], call: GitCall): Promise<string> {
  return (await gitBytes(args, call)).toString().replace(/\n$/, '');
}

/** Runs git and returns its exact output. Throws a `GitError` if git fails. */
export async function gitBytes(args: readonly string[], call: GitCall): Promise<Buffer> {
  const { ok, stdout, said } = await tryGit(args, call);
  if (!ok) throw new GitError(`The command git ${args[0]} failed in ${call.cwd}: ${said}`);
  return stdout;
}

/** Runs git and returns its output, or undefined if it fails. */
export async function askGit(args: readonly string[], call: GitCall): Promise<string | undefined> {
  const { ok, stdout } = await tryGit(args, call);
  return ok ? stdout.toString().trim() : undefined;
}

/** Runs git. Throws only if git cannot start or the signal aborts. */
export function tryGit(args: readonly string[], call: GitCall): Promise<GitResult> {
  const { answers, asUser, cwd, config = [], variables } = call;
  if (answers === undefined || asUser !== true || !QUESTIONS.includes(args[0] ?? '')) return spawnGit(args, call);
  const key = JSON.stringify([args, cwd, config, variables]);
  const answer = answers.get(key) ?? spawnGit(args, call);
  answers.set(key, answer);
  return answer;
}

/**
 * Returns options with which each question about the user's checkout or a remote starts git only once. They are for one
 * short step that changes neither.
 */
export function rememberAnswers(options: GitOptions): GitOptions {
  return { ...options, answers: new Map() };
}

function spawnGit(args: readonly string[], call: GitCall): Promise<GitResult> {
  const { cwd, user, signal, input, maxBytes = Infinity } = call;
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    // A new session has no terminal on which ssh could ask for a password.
    const child = spawn('git', args, { ...user, cwd, env: createEnvironment(call), detached: true, windowsHide: true });
    const chunks: Buffer[] = [];
    let size = 0;
    let stderr = '';
    const end = (): void => killProcessGroup(child, 'SIGTERM');
    const abort = (): void => {
      end();
      reject(signal?.reason);
    };
    signal?.addEventListener('abort', abort, { once: true });
    child.stdout.on('data', (chunk: Buffer) => {
      size += chunk.length;
      chunks.push(chunk);
      if (size > maxBytes) end();
    });
    child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr = (stderr + text).slice(-10 * MAX_SAID)));
    child.stdin.on('error', () => undefined).end(input);
    child.once('error', ({ message }) => {
      // Node reports a missing folder as a missing program.
      const missing = `The folder ${cwd} does not exist. Check its path.`;
      const failed = `Git cannot be started (${message}). Install it, then check with: git --version`;
      reject(new GitError(existsSync(cwd) ? failed : missing));
    });
    child.once('close', (code) => {
      signal?.removeEventListener('abort', abort);
      const said = redactSecrets(stderr)
        .replace(/[\s\p{Cc}]+/gu, ' ')
        .trim()
        .slice(-MAX_SAID);
      resolve({ ok: code === 0, stdout: Buffer.concat(chunks), said });
    });
  });
}

function createEnvironment({ env, asUser = false, config = [], variables }: GitCall): NodeJS.ProcessEnv {
  const kept = Object.entries(env).filter(([name]) => !name.startsWith('GIT_') || (asUser && USER_VARIABLE.test(name)));
  const settings = [...(asUser ? listSettings(env) : NO_USER_FILES), ...config, ...NO_PROGRAMS];
  const numbered = settings.flatMap(([name, value], index) => [
    [`GIT_CONFIG_KEY_${index}`, name],
    [`GIT_CONFIG_VALUE_${index}`, value],
  ]);
  return {
    GIT_ASKPASS: '',
    ...Object.fromEntries([...kept, ...numbered]),
    // In an agent's clone, an entry such as node_modules/.bin would find a git that the agent has written.
    PATH: env['PATH']
      ?.split(path.delimiter)
      .map((folder) => path.resolve(folder))
      .join(path.delimiter),
    ...(asUser ? {} : { GIT_CONFIG_GLOBAL: NO_FILE, GIT_CONFIG_NOSYSTEM: '1', GIT_ATTR_NOSYSTEM: '1' }),
    GIT_CONFIG_COUNT: String(settings.length),
    GIT_TERMINAL_PROMPT: '0',
    GCM_INTERACTIVE: 'never',
    SSH_ASKPASS_REQUIRE: 'never',
    // Reading a checkout must neither refresh its index nor download the missing objects of a partial clone.
    GIT_OPTIONAL_LOCKS: '0',
    GIT_NO_LAZY_FETCH: '1',
    LC_ALL: 'C',
    ...variables,
  };
}

/** Returns the settings that an environment gives to git. */
function listSettings(env: GitOptions['env']): Setting[] {
  return Array.from({ length: Number(env['GIT_CONFIG_COUNT']) || 0 }, (_, index) => [
    env[`GIT_CONFIG_KEY_${index}`] ?? '',
    env[`GIT_CONFIG_VALUE_${index}`] ?? '',
  ]);
}

/** Returns the values of a setting in the user's configuration, the one that applies last. */
export async function listValues(name: string, checkout: GitCall, type?: 'path'): Promise<string[]> {
  const args = ['config', '-z', ...(type === undefined ? [] : [`--type=${type}`]), '--get-all', name];
  const values = splitEntries((await tryGit(args, checkout)).stdout.toString());
  return NO_PROGRAMS.some(([own]) => own === name) ? values.slice(0, -1) : values;
}

/** Returns the entries of the user's configuration, each with a line break between its name and its value. */
export async function listGitConfig(checkout: GitCall): Promise<string[]> {
  return splitEntries((await tryGit(['config', '--list', '-z'], checkout)).stdout.toString());
}

/** Returns the values of a setting as they are written. Git has only the middle of a name in its own case. */
export async function readGitSetting(name: string, checkout: GitCall): Promise<string[]> {
  const start = `${name.replaceAll(/^[^.]+|[^.]+$/g, (part) => part.toLowerCase())}\n`;
  return (await listGitConfig(checkout)).flatMap((entry) =>
    entry.startsWith(start) ? [entry.slice(start.length)] : [],
  );
}

/** Splits the output of a command with the option `-z`. */
export function splitEntries(output: string): string[] {
  return output.split('\0').slice(0, -1);
}
