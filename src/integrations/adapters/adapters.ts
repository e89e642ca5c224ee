import type { AgentClient, ClientWith } from '../../contract/coding-clients.ts';
import * as claude from './claude/index.ts';
import * as codex from './codex/index.ts';
import * as copilot from './copilot/index.ts';
import * as cursor from './cursor/index.ts';
import * as gemini from './gemini/index.ts';
import * as grok from './grok/index.ts';
import * as opencode from './opencode/index.ts';
import type { CheckAdapter } from './shared/check.ts';
import type { HookAdapter } from './shared/hook.ts';
import type { McpAdapter } from './shared/mcp.ts';
import type { ReadSessions } from './shared/sessions.ts';
import type { TaskAdapter } from './shared/task.ts';

/** The code of a coding client. Each member is a file in the client's folder. */
interface Adapter {
  readonly hook: HookAdapter;
  /** Missing if the client makes no call without an account. */
  readonly check?: CheckAdapter;
  readonly sessions?: ReadSessions;
}

/** A row of the table with `mcp` or `task` needs the code for it. */
export const ADAPTERS: Readonly<
  Record<AgentClient, Adapter> &
    Record<ClientWith<'mcp'>, { readonly mcp: McpAdapter }> &
    Record<ClientWith<'task'>, { readonly task: TaskAdapter }>
> = { claude, codex, gemini, opencode, copilot, cursor, grok };
