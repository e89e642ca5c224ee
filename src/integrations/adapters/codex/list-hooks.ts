import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Env } from '../../../files/client-places.ts';

const LIST_ID = 2;

interface CodexHook {
  readonly command?: string;
  readonly key?: string;
  readonly currentHash?: string;
  readonly trustStatus?: string;
}

interface Answer {
  readonly id?: unknown;
  readonly result?: { readonly data?: readonly { readonly hooks?: readonly CodexHook[] }[] };
}

/** Asks `codex app-server` for the hooks of a folder. Returns undefined if Codex is missing or does not answer. */
export async function listCodexHooks(
  [program = '', ...args]: readonly string[],
  folder: string,
  env: Env,
  timeoutMs: number,
): Promise<readonly CodexHook[] | undefined> {
  // The option `timeout` would keep this process running for that long when Codex is missing.
  const signal = AbortSignal.timeout(timeoutMs);
  const codex = spawn(program, args, { cwd: folder, env, stdio: ['pipe', 'pipe', 'ignore'], signal });
  codex.on('error', () => undefined);
  codex.stdin.on('error', () => undefined);
  for (const message of [
    { id: 1, method: 'initialize', params: { clientInfo: { name: 'mandate', title: 'Mandate', version: '1' } } },
    { method: 'initialized' },
    { id: LIST_ID, method: 'hooks/list', params: { cwds: [folder] } },
  ]) {
    codex.stdin.write(`${JSON.stringify(message)}\n`);
  }
  try {
    for await (const line of createInterface({ input: codex.stdout })) {
      const { id, result } = JSON.parse(line) as Answer;
      if (id === LIST_ID) return result?.data?.flatMap(({ hooks = [] }) => hooks);
    }
    return undefined;
  } catch {
    return undefined;
  } finally {
    codex.kill();
  }
}
