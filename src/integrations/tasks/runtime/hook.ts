import { AsyncLocalStorage } from 'node:async_hooks';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { rm, writeFile } from 'node:fs/promises';
import { createServer, type IncomingMessage } from 'node:http';
import path from 'node:path';
import { HOOK_SECONDS } from '../../adapters/shared/task.ts';
import type { CodingAdapter } from '../../../contract/run/pipeline.ts';
import { formatRefusalAnswer, NO_OBJECTION } from '../../coding-judge/hook/message.ts';
import { createSocketFolder } from '../../../lib/socket-folder.ts';
import { quoteForShell } from '../../../values/plain-text.ts';
import { resolveExisting } from '../../../agent-runtime/sandbox-settings.ts';

/** Returns why a call is refused, or undefined if it may run. `gone` fires if the client no longer waits. */
export type AnswerCall = (message: string, gone: AbortSignal) => Promise<string | undefined>;

export interface HookSocket {
  readonly socket: string;
  /** Refuses further calls, and resolves when the calls in progress are recorded. */
  close(): Promise<void>;
}

const MAX_MESSAGE_BYTES = 32 * 2 ** 20;
const FAILURE = 'Mandate could not judge this call, so it did not run.';

/** Answers the hook of one turn on a Unix socket, and writes the script that asks there. */
export async function startHook(
  adapter: CodingAdapter,
  script: string,
  searchPath: string,
  answerCall: AnswerCall,
): Promise<HookSocket> {
  // The workspace's path may be too long for a socket.
  const folder = await createSocketFolder('mandate-hook-');
  const socket = path.join(folder, 'socket');
  // Keeps the agents of other runs from making calls in this one's name.
  const secret = `/${randomUUID()}`;
  const inActivity = AsyncLocalStorage.snapshot();
  const inProgress = new Set<Promise<void>>();
  const server = createServer((request, response) => {
    if (request.url !== secret) return void response.writeHead(403).end();
    const gone = new AbortController();
    response.once('close', () => gone.abort());
    const answered = inActivity(async () => answerCall(await readBody(request), gone.signal))
      .catch((error: unknown) => `${FAILURE} ${String(error)}`)
      .then(
        (refusal) =>
          void response.end(`mandate ${refusal === undefined ? NO_OBJECTION : formatRefusalAnswer(adapter, refusal)}`),
      )
      .finally(() => inProgress.delete(answered));
    inProgress.add(answered);
  });
  await once(server.listen(socket), 'listening');
  // The agent's PATH can have folders of its clone.
  const folders = searchPath.split(path.delimiter).filter((each) => path.isAbsolute(each));
  const start = `PATH=${quoteForShell(resolveExisting(folders).join(path.delimiter))}\n`;
  await writeFile(script, start + createScript(adapter, socket, secret), { mode: 0o600 });
  return {
    socket,
    async close() {
      server.close();
      server.closeAllConnections();
      await Promise.all(inProgress);
      await rm(folder, { recursive: true, force: true });
    },
  };
}

async function readBody(request: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > MAX_MESSAGE_BYTES) throw new Error(`The call has more than ${MAX_MESSAGE_BYTES} bytes.`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString('utf8');
}

const ASK_WITH_NODE = `const [, socketPath, path] = process.argv;
process.stdin.pipe(require('http').request({ socketPath, path, method: 'POST', agent: false }, (answer) => answer.pipe(process.stdout)));`;

/**
 * Some clients run a call if its hook fails, so the script always prints an answer. It uses the program that starts
 * fastest: socat, which the sandbox needs on Linux, then curl, then Node.
 */
function createScript(adapter: CodingAdapter, socket: string, secret: string): string {
  const address = `UNIX-CONNECT:${socket.replaceAll(/[^\w./-]/gu, String.raw`\$&`)},shut-none`;
  return `if command -v socat >/dev/null; then
  LC_ALL=C
  message=$(cat)
  answer=$(printf 'POST ${secret} HTTP/1.0\\r\\nContent-Length: %s\\r\\n\\r\\n%s' \${#message} "$message" |
    socat -t ${HOOK_SECONDS} - ${quoteForShell(address)} 2>/dev/null)
  answer=\${answer#*'\r\n\r\n'}
elif command -v curl >/dev/null; then
  answer=$(curl --disable --silent --noproxy '*' --header Expect: --unix-socket ${quoteForShell(socket)} --data-binary @- http://localhost${secret})
else
  answer=$(${quoteForShell(process.execPath)} -e ${quoteForShell(ASK_WITH_NODE)} ${quoteForShell(socket)} ${secret} 2>/dev/null)
fi
case $answer in
  "mandate "*) printf %s "\${answer#mandate }" ;;
  *) printf %s ${quoteForShell(formatRefusalAnswer(adapter, FAILURE))} ;;
esac
`;
}
