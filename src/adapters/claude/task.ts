import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { z } from 'zod';
import { getClientFolder } from '../../files/client-places.ts';
import { quoteForShell } from '../../policy/plain-text.ts';
import { causeOfStatus, HOOK_SECONDS } from '../shared/task.ts';
import type { ClientEvent, TaskAdapter } from '../shared/task.ts';

const Tokens = z.object({
  input_tokens: z.number().catch(0),
  cache_creation_input_tokens: z.number().catch(0),
  output_tokens: z.number().catch(0),
});

const Block = z.object({
  type: z.string(),
  text: z.string().optional(),
  is_error: z.boolean().optional(),
  content: z.unknown().optional(),
});

const Line = z.discriminatedUnion('type', [
  z.object({ type: z.literal('system'), subtype: z.literal('init'), session_id: z.string() }),
  z.object({
    type: z.literal('assistant'),
    error: z.string().optional(),
    message: z.object({ id: z.string().optional(), content: z.array(Block), usage: Tokens.optional() }),
  }),
  z.object({ type: z.literal('user'), message: z.object({ content: z.array(Block) }) }),
  z.object({
    type: z.literal('rate_limit_event'),
    rate_limit_info: z.object({ status: z.string(), resetsAt: z.number().optional() }),
  }),
  z.object({
    type: z.literal('result'),
    subtype: z.string().optional(),
    // Errors can have the subtype `success`.
    is_error: z.boolean(),
    api_error_status: z.number().nullish(),
    result: z.string().optional(),
    errors: z.array(z.string()).optional(),
    total_cost_usd: z.number().optional(),
    usage: Tokens.optional(),
  }),
]);

const WITHOUT_TERMINAL = ['--print', '--verbose', '--output-format', 'stream-json', '--strict-mcp-config'];
const READING = 'Read,Grep,Glob';
const WRITING = 'Bash,Edit,Write';
const STATE_FOLDERS = ['projects', 'session-env'];

export const task: TaskAdapter = {
  hasLogin: (_env, succeeds) => succeeds(['auth', 'status']),

  async start({ env, hookScript, session, isPlan, isSandboxed, usd }) {
    const hook = {
      type: 'command',
      command: `sh ${quoteForShell(hookScript)}`,
      timeout: HOOK_SECONDS,
      onFailure: 'block',
    };
    const settings = {
      disableAllHooks: false,
      hooks: { PreToolUse: [{ matcher: '*', hooks: [hook] }] },
      // Its own sandbox does not start inside another.
      ...(isSandboxed && { sandbox: { enabled: false } }),
    };
    const state = STATE_FOLDERS.map((name) => path.join(getClientFolder('claude', env), name));
    if (isSandboxed) await Promise.all(state.map((folder) => mkdir(folder, { recursive: true, mode: 0o700 })));
    const tools = isPlan
      ? ['--permission-mode', 'plan', '--tools', READING]
      : ['--permission-mode', 'dontAsk', '--tools', `${READING},${WRITING}`, '--allowedTools', WRITING];
    return {
      args: [
        ...WITHOUT_TERMINAL,
        ...tools,
        '--settings',
        JSON.stringify(settings),
        ...(usd === undefined ? [] : ['--max-budget-usd', usd.toFixed(4)]),
        ...(session === undefined ? [] : ['--resume', session]),
      ],
      env: {},
      write: [...state, path.join(getClientFolder('claude', env), '.credentials.json')],
    };
  },

  createReader() {
    // Each block of a message repeats its usage. Only the result has the final count.
    const counted = new Map<string | undefined, number>();
    let untilMs: number | undefined;
    let isLoginRefused = false;
    return (given): ClientEvent[] => {
      const { data: line } = Line.safeParse(given);
      switch (line?.type) {
        case undefined:
          return [];
        case 'system':
          return [{ type: 'session', id: line.session_id }];
        case 'assistant': {
          isLoginRefused ||= line.error === 'authentication_failed';
          if (line.error !== undefined) return [];
          const { id, content, usage } = line.message;
          const tokens = counted.has(id) ? 0 : sum(usage);
          if (!counted.has(id)) counted.set(id, tokens);
          const texts = content.flatMap(({ text }) => (text ? [{ type: 'message', text } as const] : []));
          return tokens === 0 ? texts : [...texts, { type: 'usage', used: { tokens } }];
        }
        case 'user':
          return line.message.content.filter(hasRun).map(() => ({ type: 'executed' }));
        case 'rate_limit_event': {
          const { status, resetsAt } = line.rate_limit_info;
          untilMs = status === 'rejected' && resetsAt !== undefined ? resetsAt * 1_000 : undefined;
          return [];
        }
        case 'result': {
          const { total_cost_usd: usd, result, errors = [] } = line;
          const tokens = Math.max(sum(line.usage) - [...counted.values()].reduce((all, each) => all + each, 0), 0);
          const events: ClientEvent[] = [{ type: 'usage', used: { tokens } }];
          if (usd) events.push({ type: 'usage', used: { usd }, isTotal: true });
          if (!line.is_error)
            return [...events, ...(result ? [{ type: 'message', text: result } as const] : []), { type: 'finished' }];
          const own = line.subtype === 'error_max_budget_usd' ? 'budget' : isLoginRefused ? 'login' : undefined;
          const cause = own ?? causeOfStatus(line.api_error_status);
          return [...events, { type: 'failed', problem: { message: result ?? errors.join(' '), cause, untilMs } }];
        }
      }
    };
  },

  explainExit: (_code, log) => (log.includes('No conversation found') ? 'lost session' : undefined),
};

function sum(tokens: z.infer<typeof Tokens> | undefined): number {
  return tokens === undefined ? 0 : tokens.input_tokens + tokens.cache_creation_input_tokens + tokens.output_tokens;
}

/** Other errors than an exit code come from the hook, or from the client before it has asked the hook. */
function hasRun({ type, is_error: isError, content }: z.infer<typeof Block>): boolean {
  return (
    type === 'tool_result' && (isError !== true || (typeof content === 'string' && content.startsWith('Exit code')))
  );
}
