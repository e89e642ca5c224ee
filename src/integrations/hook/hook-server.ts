import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isProcessAlive } from '../../dev/is-alive.ts';
import { readOptionalText } from '../../files/read-file.ts';
import { replaceFile } from '../../files/replace-file.ts';
import { HOOK_FOLDER } from '../../files/hook/folder.ts';

export { HOOK_FOLDER };

/** Holds the process ID of a server that is starting in the background. */
export const STARTING_FILE = 'starting';
/** Exists after `mandate dev --stop`, until Mandate is started again. */
export const STOPPED_FILE = 'stopped';
export const SERVER_FILE = 'server.conf';

/** The running Mandate that the hooks ask. */
export interface HookServer {
  readonly pid: number;
  readonly url: string;
  readonly authorization: string;
}

/** Returns the secret that the hooks of coding agents send. Only this user can read it. */
export function ensureHookSecret(dataFolder: string): string {
  const file = join(dataFolder, HOOK_FOLDER, 'hook-secret');
  const existing = readOptionalText(file);
  if (existing !== '') return existing;
  mkdirSync(join(dataFolder, HOOK_FOLDER), { recursive: true, mode: 0o700 });
  // Loaded on demand, because a hook must start fast.
  const secret = process.getBuiltinModule('node:crypto').randomBytes(32).toString('base64url');
  writeFileSync(file, secret, { mode: 0o600 });
  return secret;
}

/**
 * Writes the server's address for the hooks, in the format that `post.bash` reads. Its first line has the process ID, so
 * that hooks do not ask a server that was killed. Returns a function that deletes the file.
 */
export function announceServerToHooks(dataFolder: string, url: string, secret: string): () => void {
  const folder = join(dataFolder, HOOK_FOLDER);
  const file = join(folder, SERVER_FILE);
  const text = `# ${process.pid}\nurl = "${url}"\nheader = "Authorization: Bearer ${secret}"\nheader = "Content-Type: text/plain"\n`;
  // A hook that read an empty file would start another server.
  replaceFile(file, text);
  for (const name of [STARTING_FILE, STOPPED_FILE]) rmSync(join(folder, name), { force: true });
  return () => {
    // Another server may have taken its place.
    if (readOptionalText(file) === text) rmSync(file);
  };
}

/** Returns the server that was announced in the folder of the hooks, if its process is alive. */
export function findRunningHookServer(hookFolder: string): HookServer | undefined {
  const text = readOptionalText(join(hookFolder, SERVER_FILE));
  const [, pid = '', url = '', authorization = ''] =
    /^# (\d+)\nurl = "([^"]+)"\nheader = "Authorization: ([^"]+)"/.exec(text) ?? [];
  return isProcessAlive(Number(pid)) ? { pid: Number(pid), url, authorization } : undefined;
}

interface PostOptions {
  readonly headers?: Readonly<Record<string, string>>;
  /** Default: none. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
  /** Receives the text of the answer so far. */
  readonly onText?: (text: string) => void;
}

/** Sends a message to the server. Returns undefined if it does not answer. */
export function postToServer(
  { url, authorization }: HookServer,
  client: string,
  message: string,
  { headers: further, timeoutMs = 0, signal, onText }: PostOptions = {},
): Promise<{ readonly status: number | undefined; readonly text: string } | undefined> {
  // Loaded on demand, because a hook must start fast.
  const { request } = process.getBuiltinModule('node:http');
  return new Promise((resolve) => {
    const headers = {
      ...further,
      Authorization: authorization,
      'Content-Type': 'text/plain',
      'X-Agent-Client': client,
    };
    const sent = request(url, { method: 'POST', headers, agent: false, timeout: timeoutMs, signal }, (response) => {
      let text = '';
      response.setEncoding('utf8');
      response.on('data', (part: string) => {
        text += part;
        onText?.(text);
      });
      response.on('end', () => resolve({ status: response.statusCode, text }));
      response.on('error', () => resolve(undefined));
    });
    sent.on('timeout', () => sent.destroy());
    sent.on('error', () => resolve(undefined));
    // With a text, Node would encode the headers as UTF-8 too.
    sent.end(Buffer.from(message));
  });
}

/** Returns whether the server gives a sign of life. Its process may be suspended, or another one with the same ID. */
export async function isAnswering(server: HookServer, timeoutMs: number): Promise<boolean> {
  // Only the server of this data folder accepts its secret. It then rejects the message, which has no client.
  return (await postToServer(server, 'none', '', { timeoutMs }))?.status === 400;
}

/** Continues a server that was suspended, such as with Ctrl-Z. A running process ignores this. */
export function wakeServer({ pid }: HookServer): void {
  try {
    if (process.platform !== 'win32') process.kill(pid, 'SIGCONT');
  } catch {
    // The process has ended, or belongs to another user.
  }
}
