import { spawn } from 'node:child_process';
import type { Launch, McpServer } from '../../contract/mcp.ts';
import { isProgramMissing } from '../../lib/find-program.ts';
import { signalProcessGroup } from '../../lib/process-group.ts';
import type { Redact } from './credentials.ts';
import { TOO_LARGE, type LinkEvents, type ServerLink } from './link.ts';
import { onEachLine, parsePacket } from './message.ts';

// Clients wait two seconds for the pipe before they send a signal.
const GRACE_MS = 1_500;
const KEPT_OUTPUT = 400;
const IS_WINDOWS = process.platform === 'win32';
// Its input also ends if this process is killed.
const REAPER = 'read _; kill -TERM -$0 || exit; sleep 2; kill -KILL -$0';

type LocalServer = McpServer & { readonly launch: Extract<Launch, { command: string }> };

/** Starts a server in a process group of its own, which ends with the link. */
export function startLocal(
  { launch, baseEnv, hasPrivateOutput }: LocalServer,
  folder: string,
  redact: Redact,
  events: LinkEvents,
): ServerLink {
  const env = { ...baseEnv, ...launch.env };
  const options = { env, cwd: launch.cwd ?? folder, windowsHide: true };
  // On Windows, only a shell starts scripts such as npx.
  const child = IS_WINDOWS
    ? spawn([launch.command, ...launch.args].map(quoteForCmd).join(' '), { ...options, shell: true })
    : spawn(launch.command, launch.args, { ...options, detached: true });
  const endGroup = child.pid === undefined ? () => undefined : watchGroup(child.pid);
  let output = '';
  let hasSpoken = false;
  let wasCalled = false;
  const print = (text: string): void => {
    output = (output + redact(text)).slice(-KEPT_OUTPUT);
    events.onOutput(redact(text));
  };
  child.stdin.on('error', () => undefined);
  child.stderr.setEncoding('utf8').on('data', print);
  onEachLine(child.stdout, (line) => {
    if (line === undefined) return events.onFailure(TOO_LARGE);
    const packet = parsePacket(line);
    if (packet === undefined) return print(`${line}\n`);
    hasSpoken = true;
    events.onPacket(packet);
  });

  const ended = new Promise<void>((resolve) => {
    const end = (why: string): void => {
      const isQuoted = output.trim() !== '' && !(hasPrivateOutput && wasCalled);
      const last = isQuoted ? `. Its last output: ${output.replaceAll(/\s+/g, ' ').trim()}` : '';
      events.onEnd({ why: why + last, isSent: child.pid !== undefined, ...(!hasSpoken && { isFinal: true }) });
      resolve();
    };
    child.on('error', ({ code, message }: NodeJS.ErrnoException) => {
      void isProgramMissing(code, launch.command, env['PATH']).then((isMissing) =>
        end(`cannot be started: ${isMissing ? `the program ${launch.command} or its folder was not found` : message}`),
      );
    });
    child.on('exit', (code, signal) => {
      endGroup();
      // A process that has left the group may keep the streams open.
      const timer = setTimeout(() => [child.stdout, child.stderr].map((stream) => stream.destroy()), GRACE_MS);
      child.on('close', () => {
        clearTimeout(timer);
        end(`has ended ${hasSpoken ? 'during the call' : 'at its start'} (${signal ?? `exit code ${code}`})`);
      });
    });
  });

  return {
    send({ rpc, text }) {
      wasCalled ||= rpc.method === 'tools/call';
      child.stdin.write(`${text}\n`);
    },
    async close() {
      child.stdin.end();
      const timer = setTimeout(endGroup, GRACE_MS);
      await ended;
      clearTimeout(timer);
    },
  };
}

/** Returns a function that ends a process and those that it has started. */
function watchGroup(pid: number): () => void {
  if (IS_WINDOWS)
    return () =>
      void spawn('taskkill', ['/pid', String(pid), '/t', '/f'], { stdio: 'ignore' }).on('error', () => undefined);
  const reaper = spawn('/bin/sh', ['-c', REAPER, String(pid)], { detached: true, stdio: ['pipe', 'ignore', 'ignore'] });
  reaper.on('error', () => undefined).unref();
  return () => {
    reaper.stdin.destroy();
    // An image without a shell has no reaper.
    if (reaper.pid === undefined) signalProcessGroup(pid, 'SIGKILL');
  };
}

function quoteForCmd(word: string): string {
  return /^[\w@./:\\-]+$/.test(word) ? word : `"${word.replaceAll(/(\\*)("|$)/g, '$1$1$2$2')}"`;
}
