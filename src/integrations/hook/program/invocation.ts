import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { CLIENT_IDS, CODING_CLIENTS, type AgentClient } from '../../../contract/coding-clients.ts';
import { USER_HOOK } from '../../../files/hook/folder.ts';

/** What the hook's program has been started with. */
export interface HookInvocation {
  /** The file that Node runs. */
  readonly script: string;
  readonly hookFolder: string;
  /** The client whose settings contain the hook. */
  readonly hookClient: AgentClient;
  /** The client that runs the hook, and whose form the answer has. */
  readonly client: AgentClient;
  /** Whether the hook is the one for events, which never refuses anything. */
  readonly isForEvents: boolean;
  /** Whether it is in the user's settings of Claude Code, and so also runs in projects without `init`. */
  readonly isUserHook: boolean;
  /** The client's message. */
  readonly text: string;
  readonly sessionFolder: string | undefined;
  readonly isAttended: boolean;
}

/** Reads the arguments, the variables and the standard input of this process. */
export function readInvocation(): HookInvocation {
  const { argv, env } = process;
  const [, script = '', name, kind] = argv;
  const hookClient = CLIENT_IDS.find((each) => each === name) ?? 'claude';
  const client = findRunningClient(hookClient);
  const { sessionVariable, attended } = CODING_CLIENTS[client];
  return {
    script,
    hookFolder: dirname(script),
    hookClient,
    client,
    isForEvents: kind === 'event',
    isUserHook: argv.at(-1) === USER_HOOK,
    // The decoder drops the byte order mark that Cursor writes on Windows.
    text: new TextDecoder().decode(readFileSync(0)),
    // Without a shell, PWD is missing or outdated.
    sessionFolder: sessionVariable === 'PWD' ? process.cwd() : sessionVariable && env[sessionVariable],
    isAttended: env['CLAUDE_CODE_SESSION_ATTENDED'] === '1' || attended === 'always',
  };
}

function findRunningClient(hookClient: AgentClient): AgentClient {
  // Grok Build also runs the hooks of Claude Code and Cursor.
  if (process.env['GROK_HOOK_EVENT']) return 'grok';
  // Copilot CLI runs those of Claude Code, with the same messages and answers. Only its hooks get this variable.
  if (hookClient === 'claude' && process.env['COPILOT_PROJECT_DIR']) return 'copilot';
  return hookClient;
}
