import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { z } from 'zod';
import { getClientFolder, type Env } from '../../../files/client-places.ts';
import { getHomeFolder } from '../../../files/home.ts';
import { quoteForShell } from '../../../values/plain-text.ts';
import { BEDROCK, isSwitchedOn, VERTEX } from '../shared/clouds.ts';
import { causeOfStatus, HOOK_SECONDS, type ClientEvent, type ClientTurn, type TaskAdapter } from '../shared/task.ts';
import { readJsonSettings } from '../shared/user-files.ts';
import { listLeftOut, mirrorClaudeFolder, readOuterInstructions, readRestrictions } from './user-settings.ts';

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
  z.discriminatedUnion('subtype', [
    z.object({ type: z.literal('system'), subtype: z.literal('init'), session_id: z.string() }),
    z.object({
      type: z.literal('system'),
      subtype: z.literal('hook_response'),
      hook_event: z.literal('PreToolUse'),
      outcome: z.string(),
      exit_code: z.number().optional(),
      stderr: z.string().catch(''),
    }),
  ]),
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

const Login = z.object({ claudeAiOauth: z.object({ expiresAt: z.number() }) });
const Settings = z.object({ env: z.record(z.string(), z.coerce.string()) }).catch({ env: {} });

const WITHOUT_TERMINAL = [
  '--print',
  '--verbose',
  '--output-format',
  'stream-json',
  '--strict-mcp-config',
  '--include-hook-events',
];
const HELPERS = 'Skill,Agent';
const READING = `Read,Grep,Glob,${HELPERS}`;
const WRITING = 'Bash,Edit,Write,NotebookEdit';
// This command asks no model. `auth status` often ends before it has renewed the login.
const RENEW = [
  '--print',
  '/cost',
  '--tools',
  '',
  '--strict-mcp-config',
  '--no-session-persistence',
  '--settings',
  '{"disableAllHooks":true}',
];
const RENEWAL_MS = 5 * 60_000;
// Settings can have variables, and these would turn hooks off or change their command.
const KEEP_HOOKS = { CLAUDE_CODE_SIMPLE: '', CLAUDE_CODE_SAFE_MODE: '', CLAUDE_CODE_SHELL_PREFIX: '' };

export const task: TaskAdapter = {
  hasLogin: (_env, succeeds) => succeeds(['auth', 'status']),

  // A renewal needs a lock in the client's folder, which the sandbox keeps read-only.
  findRenewal(env) {
    if (env['ANTHROPIC_API_KEY'] || env['ANTHROPIC_AUTH_TOKEN'] || env['CLAUDE_CODE_OAUTH_TOKEN']) return undefined;
    const { data } = Login.safeParse(readJsonSettings(path.join(getClientFolder('claude', env), '.credentials.json')));
    const isDue =
      data === undefined ? process.platform === 'darwin' : data.claudeAiOauth.expiresAt < Date.now() + RENEWAL_MS;
    return isDue ? RENEW : undefined;
  },

  findCloud(given) {
    const file = path.join(getClientFolder('claude', given), 'settings.json');
    const env = { ...given, ...Settings.parse(readJsonSettings(file)).env };
    if (isSwitchedOn(env['CLAUDE_CODE_USE_BEDROCK'])) return { cloud: BEDROCK, env };
    return isSwitchedOn(env['CLAUDE_CODE_USE_VERTEX']) ? { cloud: VERTEX, env } : undefined;
  },

  personalFiles: [
    'CLAUDE*.md',
    'AGENTS.md',
    '.claude/*.md',
    '.claude/settings*.json',
    ...['agents', 'commands', 'hooks', 'output-styles', 'rules', 'skills'].map((name) => `.claude/${name}/**`),
  ],

  listLeftOut,

  async start(turn) {
    const { env, home, hookScript, session, model, isPlan, isSandboxed, usd } = turn;
    const hook = {
      type: 'command',
      command: `/bin/sh ${quoteForShell(hookScript)}`,
      timeout: HOOK_SECONDS,
      onFailure: 'block',
    };
    const settings = {
      disableAllHooks: false,
      env: KEEP_HOOKS,
      permissions: readRestrictions(turn),
      // These commands reach no hook.
      disableSkillShellExecution: true,
      // Its classifier would refuse subagents wherever it is not available.
      useAutoModeDuringPlan: false,
      hooks: { PreToolUse: [{ matcher: '*', hooks: [hook] }] },
      // Its own sandbox does not start inside another.
      ...(isSandboxed && { sandbox: { enabled: false } }),
    };
    const [mirror, instructions] = [path.join(home, 'claude'), path.join(home, 'instructions.md')];
    const linked = isSandboxed ? await mirrorClaudeFolder(turn, mirror) : [];
    const outer = readOuterInstructions(turn);
    await writeFile(instructions, outer);
    const input = toCommandInput(turn);
    const tools = isPlan
      ? ['--permission-mode', 'plan', '--tools', READING, '--allowedTools', HELPERS]
      : ['--permission-mode', 'dontAsk', '--tools', `${READING},${WRITING}`, '--allowedTools', `${WRITING},${HELPERS}`];
    return {
      args: [
        ...WITHOUT_TERMINAL,
        ...tools,
        '--settings',
        JSON.stringify(settings),
        ...(outer === '' ? [] : ['--append-system-prompt-file', instructions]),
        ...(input === undefined ? [] : ['--input-format', 'stream-json']),
        ...(usd === undefined ? [] : ['--max-budget-usd', usd.toFixed(4)]),
        ...(model === undefined ? [] : ['--model', model]),
        ...(session === undefined ? [] : ['--resume', session]),
      ],
      input,
      env: isSandboxed ? { CLAUDE_CONFIG_DIR: mirror, CLAUDE_SECURESTORAGE_CONFIG_DIR: getLoginFolder(env) } : {},
      write: [mirror, path.join(getClientFolder('claude', env), '.credentials.json')],
      // On macOS, its login is in the keychain.
      read: [...linked, instructions, path.join(env['HOME'] ?? getHomeFolder(), 'Library/Keychains')],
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
          if (line.subtype === 'init') return [{ type: 'session', id: line.session_id }];
          // With the code 2, a hook blocks the call.
          if (line.outcome !== 'error' || line.exit_code === 2) return [];
          return [{ type: 'hook failed', said: line.stderr.trim() || `exit code ${line.exit_code}` }];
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

/**
 * Keeps the login where it is. In the sandbox's own home folder, a renewed login would be lost. The entry in the keychain
 * is named after this value.
 */
function getLoginFolder(env: Env): string {
  return process.platform === 'darwin' ? (env['CLAUDE_CONFIG_DIR'] ?? '') : getClientFolder('claude', env);
}

/** Claude Code runs a command only at the start of a message's last part. Later turns have it in their session. */
function toCommandInput({ objective, prompt, session }: ClientTurn): string | undefined {
  if (session !== undefined || !/^\/[\w:-]+(?:\s|$)/.test(objective)) return undefined;
  const content = [prompt, objective].map((text) => ({ type: 'text', text }));
  return `${JSON.stringify({ type: 'user', message: { role: 'user', content } })}\n`;
}

function sum(tokens: z.infer<typeof Tokens> | undefined): number {
  return tokens === undefined ? 0 : tokens.input_tokens + tokens.cache_creation_input_tokens + tokens.output_tokens;
}

/** Other errors than an exit code come from the hook, or from the client before it has asked the hook. */
function hasRun({ type, is_error: isError, content }: z.infer<typeof Block>): boolean {
  return (
    type === 'tool_result' && (isError !== true || (typeof content === 'string' && content.startsWith('Exit code')))
  );
}
