import { mkdir, rm } from 'node:fs/promises';
import path from 'node:path';
import { z } from 'zod';
import { getClientFolder } from '../../../files/client-places.ts';
import { readOptionalText } from '../../../files/read-file.ts';
import { findRepository } from '../../../judge/project.ts';
import { quoteForShell } from '../../../values/plain-text.ts';
import { HOOK_SECONDS, type ClientEvent, type ClientTurn, type Problem, type TaskAdapter } from '../shared/task.ts';
import { listCodexHooks } from './list-hooks.ts';
import { addCommand, disableOwnHooks, mirrorFolder, recreateFile } from '../shared/user-files.ts';

const Line = z.discriminatedUnion('type', [
  z.object({ type: z.literal('thread.started'), thread_id: z.string() }),
  z.object({
    type: z.literal('item.completed'),
    item: z.object({
      type: z.string(),
      text: z.string().optional(),
      status: z.string().optional(),
      exit_code: z.number().nullish(),
    }),
  }),
  z.object({
    type: z.literal('turn.completed'),
    usage: z.object({ input_tokens: z.number(), cached_input_tokens: z.number().catch(0), output_tokens: z.number() }),
  }),
  z.object({ type: z.literal('turn.failed'), error: z.object({ message: z.string() }) }),
]);

const ANSWER_MS = 60_000;
const CALLS = ['command_execution', 'file_change', 'mcp_tool_call'];

export const task: TaskAdapter = {
  async hasLogin(env, succeeds) {
    const settings = readOptionalText(path.join(getClientFolder('codex', env), 'config.toml'));
    const hasOwnProvider =
      /^\s*model_provider\s*=/m.test(settings) && !/requires_openai_auth\s*=\s*true/.test(settings);
    return Boolean(env['CODEX_API_KEY']) || hasOwnProvider || succeeds(['login', 'status']);
  },

  personalFiles: [
    'AGENTS*.md',
    '.agents/skills/**',
    '.codex/*.*',
    '.codex/agents/**',
    '.codex/hooks/**',
    '.codex/rules/**',
    '.codex/skills/**',
  ],

  listLeftOut: (_env, _checkout, isSandboxed) => [
    'web search',
    'plugins',
    ...(isSandboxed ? ['MCP servers that need the network or a login', "the settings of Codex's own sandbox"] : []),
  ],

  async start(turn) {
    const { env, home, session, model, isPlan, isSandboxed } = turn;
    const mirror = path.join(home, 'codex');
    const own = getClientFolder('codex', env);
    const linked = await mirrorFolder(own, mirror, {
      link: /^(?:auth\.json|AGENTS.*\.md|agents|hooks|rules|\.env)$/,
      copy: /config\.toml$/,
    });
    // Codex installs its own skills beside the user's.
    await rm(path.join(mirror, 'skills'), { recursive: true, force: true });
    await mirrorFolder(path.join(own, 'skills'), path.join(mirror, 'skills'), { link: /^[^.]/ });
    await copyTrust(turn, own, mirror);
    // Its own sandbox does not start inside another.
    const mode = isSandboxed ? 'danger-full-access' : isPlan ? 'read-only' : 'workspace-write';
    const settings = [
      ...(await trustHook(turn)),
      'approval_policy="never"',
      'web_search="disabled"',
      // A login shell would replace the PATH.
      'allow_login_shell=false',
      `sandbox_mode="${mode}"`,
      ...(model === undefined ? [] : [`model=${JSON.stringify(model)}`]),
    ];
    return {
      args: ['exec', ...(session === undefined ? [] : ['resume', session]), '--json', ...asOptions(settings), '-'],
      input: addCommand(turn, (name) => [path.join(own, 'prompts', `${path.basename(name)}.md`)]),
      env: { CODEX_HOME: mirror },
      write: [mirror, path.join(own, 'auth.json')],
      read: linked,
    };
  },

  createReader:
    () =>
    (given): ClientEvent[] => {
      const { data: line } = Line.safeParse(given);
      switch (line?.type) {
        case undefined:
          return [];
        case 'thread.started':
          return [{ type: 'session', id: line.thread_id }];
        case 'item.completed': {
          const { type, text = '', status, exit_code: exitCode } = line.item;
          if (type === 'agent_message') return [{ type: 'message', text }];
          return CALLS.includes(type) && (status === 'completed' || (exitCode ?? 0) > 0) ? [{ type: 'executed' }] : [];
        }
        case 'turn.completed': {
          const { input_tokens: input, cached_input_tokens: cached, output_tokens: output } = line.usage;
          return [{ type: 'usage', used: { tokens: input - cached + output }, isTotal: true }, { type: 'finished' }];
        }
        case 'turn.failed':
          return [{ type: 'failed', problem: readProblem(line.error.message) }];
      }
    },

  explainExit: (_code, log) => (/no rollout found|thread.* not found/i.test(log) ? 'lost session' : undefined),
};

/** Codex trusts projects and hooks by their paths, and ignores the rules and hooks of others. */
async function copyTrust({ checkout, tree }: ClientTurn, own: string, mirror: string): Promise<void> {
  const read = (name: string): string => readOptionalText(path.join(own, name));
  const moves = [
    [`"${own}/hooks.json:`, `"${mirror}/hooks.json:`],
    [`"${own}/config.toml:`, `"${mirror}/config.toml:`],
    [`"${findRepository(checkout)?.main}"`, `"${tree}"`],
    [`"${findRepository(checkout)?.root}/.codex/`, `"${tree}/.codex/`],
  ];
  const settings = moves.reduce((text, [from = '', to = '']) => text.split(from).join(to), read('config.toml'));
  await recreateFile(path.join(mirror, 'config.toml'), settings);
  await recreateFile(path.join(mirror, 'hooks.json'), disableOwnHooks(read('hooks.json')) || '{}');
}

function asOptions(settings: readonly string[]): string[] {
  return settings.flatMap((setting) => ['-c', setting]);
}

/** Returns the settings that add the hook and trust only this hook. Codex skips other hooks without a word. */
async function trustHook({ command, env, home, hookScript }: ClientTurn): Promise<string[]> {
  const hook = `/bin/sh ${quoteForShell(hookScript)}`;
  const entry = `{type="command",command=${JSON.stringify(hook)},timeout=${HOOK_SECONDS},onFailure="block"}`;
  const settings = [`hooks.PreToolUse=[{matcher=".*",hooks=[${entry}]}]`, 'features.hooks=true'];
  // This process is not sandboxed, so it reads nothing that the agent can write.
  const folder = path.join(home, 'codex-trust');
  await mkdir(folder, { recursive: true });
  const quiet = asOptions([...settings, 'features.plugins=false', 'analytics.enabled=false']);
  const hooks = await listCodexHooks(
    [...command, 'app-server', ...quiet],
    folder,
    { ...env, CODEX_HOME: folder },
    ANSWER_MS,
  );
  const { key, currentHash } = hooks?.find((each) => each.command === hook) ?? {};
  if (key === undefined || currentHash === undefined)
    throw new Error(
      'Codex does not accept the hook that judges its calls. Update Codex: npm install --global @openai/codex',
    );
  return [...settings, `hooks.state={${JSON.stringify(key)}={trusted_hash=${JSON.stringify(currentHash)}}}`];
}

function readProblem(message: string): Problem {
  if (/\b401\b|log (?:out and sign )?in again|sign in again/i.test(message)) return { message, cause: 'login' };
  if (!/usage limit|\b429\b/i.test(message)) return { message };
  return { message, cause: 'usage limit', untilMs: readLocalTime(message, new Date()) };
}

/** Reads "try again at 3:45 PM", or "at Jan 2nd, 2027 3:45 PM", in the time zone of this machine. */
export function readLocalTime(message: string, now: Date): number | undefined {
  const [, day, time] = /try again at (?:(\w+ \d+\w\w, \d{4}) )?(\d+:\d\d [AP]M)/i.exec(message) ?? [];
  const ms = Date.parse(`${day?.replace(/(?<=\d)[a-z]{2},/, ',') ?? now.toDateString()} ${time}`);
  // The time has no seconds.
  return time === undefined || Number.isNaN(ms) ? undefined : ms + 60_000;
}
