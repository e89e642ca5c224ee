import path from 'node:path';
import { parseEnv } from 'node:util';
import { z } from 'zod';
import { getClientFolder } from '../../../files/client-places.ts';
import { readOptionalText } from '../../../files/read-file.ts';
import { quoteForShell } from '../../../values/plain-text.ts';
import { isSwitchedOn, VERTEX } from '../shared/clouds.ts';
import { HOOK_SECONDS, type ClientEvent, type Problem, type TaskAdapter } from '../shared/task.ts';
import {
  addCommand,
  disableOwnHooks,
  listKeys,
  mirrorFolder,
  withNames,
  readJsonSettings,
  recreateFile,
} from '../shared/user-files.ts';

const Line = z.discriminatedUnion('type', [
  z.object({ type: z.literal('init'), session_id: z.string() }),
  z.object({ type: z.literal('message'), role: z.literal('assistant'), content: z.string() }),
  z.object({ type: z.literal('tool_use') }),
  z.object({ type: z.literal('tool_result'), status: z.literal('success') }),
  z.object({
    type: z.literal('result'),
    status: z.string(),
    error: z.object({ message: z.string() }).optional(),
    stats: z.object({ input_tokens: z.number(), cached: z.number().catch(0), output_tokens: z.number() }).optional(),
  }),
]);

const Settings = z
  .looseObject({
    hooksConfig: z
      .looseObject({ enabled: z.boolean().optional(), disabled: z.array(z.string()).optional() })
      .optional(),
    hooks: z.looseObject({ BeforeTool: z.array(z.unknown()).optional() }).optional(),
    security: z.looseObject({ auth: z.looseObject({ selectedType: z.string().optional() }).optional() }).optional(),
  })
  .catch({});

const HOOK_NAME = 'mandate-run';
const LOGIN_VARIABLES = ['GEMINI_API_KEY', 'GOOGLE_GENAI_USE_VERTEXAI', 'GOOGLE_GENAI_USE_GCA'];

// The last two are the HTTP statuses 401 and 429, modulo 256.
const EXIT_CODES = new Map<number | null, Problem['cause']>([
  [41, 'login'],
  [42, 'lost session'],
  [145, 'login'],
  [173, 'usage limit'],
]);

const readFrom = (folder: string): z.infer<typeof Settings> =>
  Settings.parse(readJsonSettings(path.join(folder, 'settings.json')));

export const task: TaskAdapter = {
  async hasLogin(env) {
    if (LOGIN_VARIABLES.some((name) => env[name])) return true;
    return readFrom(getClientFolder('gemini', env)).security?.auth?.selectedType !== undefined;
  },

  findCloud(given) {
    const folder = getClientFolder('gemini', given);
    const env = { ...parseEnv(readOptionalText(path.join(folder, '.env'))), ...given };
    const chosen = readFrom(folder).security?.auth?.selectedType;
    const isChosen = chosen === undefined ? isSwitchedOn(env['GOOGLE_GENAI_USE_VERTEXAI']) : chosen === 'vertex-ai';
    return isChosen ? { cloud: VERTEX, env } : undefined;
  },

  refuseProject(tree) {
    const { enabled, disabled = [] } = readFrom(path.join(tree, '.gemini')).hooksConfig ?? {};
    if (enabled !== false && !disabled.includes(HOOK_NAME)) return undefined;
    return 'The file .gemini/settings.json turns hooks off, so Mandate could not judge the calls of Gemini CLI. Remove hooksConfig from the file, or choose another agent.';
  },

  personalFiles: [
    'GEMINI.md',
    '.geminiignore',
    '.agents/skills/**',
    '.gemini/settings.json',
    ...['agents', 'commands', 'hooks', 'policies', 'skills'].map((name) => `.gemini/${name}/**`),
  ],

  listLeftOut: (env) => [
    withNames('MCP servers', listKeys(readFrom(getClientFolder('gemini', env)), 'mcpServers')),
    'extensions',
  ],

  async start(turn) {
    const { env, tree, home, hookScript, session, model, isPlan } = turn;
    const own = getClientFolder('gemini', env);
    const mirror = path.join(home, '.gemini');
    const linked = await mirrorFolder(own, mirror, {
      link: /^(?:\.env|oauth_creds\.json|gemini-credentials\.json|google_accounts\.json|GEMINI\.md|agents|hooks|policies|skills)$/,
    });
    await mirrorFolder(path.join(own, '../.agents'), path.join(home, '.agents'), { link: /^skills$/ });
    const hook = {
      name: HOOK_NAME,
      type: 'command',
      command: `/bin/sh ${quoteForShell(hookScript)}`,
      timeout: HOOK_SECONDS * 1_000,
    };
    const settings = JSON.parse(disableOwnHooks(JSON.stringify(readFrom(own)))) as z.infer<typeof Settings>;
    const { enabled = true, disabled = [] } = settings.hooksConfig ?? {};
    const others = enabled ? settings.hooks : undefined;
    const hooks = {
      hooksConfig: { enabled: true, disabled: disabled.filter((name) => name !== HOOK_NAME) },
      hooks: { ...others, BeforeTool: [...(others?.BeforeTool ?? []), { matcher: '.*', hooks: [hook] }] },
    };
    await recreateFile(path.join(mirror, 'settings.json'), JSON.stringify({ ...settings, ...hooks, mcpServers: {} }));
    return {
      args: [
        '--output-format',
        'stream-json',
        '--approval-mode',
        isPlan ? 'default' : 'yolo',
        ...(model === undefined ? [] : ['--model', model]),
        ...(session === undefined ? [] : ['--resume', session]),
      ],
      input: addCommand(turn, (name) =>
        [path.join(tree, '.gemini'), own].map((folder) => path.join(folder, 'commands', `${name}.toml`)),
      ),
      // Its own sandbox is a container, in which the hook would not reach Mandate.
      env: { GEMINI_CLI_HOME: home, GEMINI_CLI_TRUST_WORKSPACE: 'true', GEMINI_SANDBOX: 'false' },
      write: [mirror, path.join(own, 'oauth_creds.json'), path.join(own, 'gemini-credentials.json')],
      read: [...linked, path.join(home, '.agents')],
    };
  },

  createReader() {
    // Messages arrive in pieces.
    let text = '';
    const flush = (): ClientEvent[] => {
      const events: ClientEvent[] = text === '' ? [] : [{ type: 'message', text }];
      text = '';
      return events;
    };
    return (given): ClientEvent[] => {
      const { data: line } = Line.safeParse(given);
      switch (line?.type) {
        case undefined:
          return [];
        case 'init':
          return [{ type: 'session', id: line.session_id }];
        case 'message':
          text += line.content;
          return [];
        case 'tool_use':
          return flush();
        case 'tool_result':
          return [{ type: 'executed' }];
        case 'result': {
          const { input_tokens: input = 0, cached = 0, output_tokens: output = 0 } = line.stats ?? {};
          const problem = { message: line.error?.message ?? line.status };
          const end: ClientEvent = line.status === 'success' ? { type: 'finished' } : { type: 'failed', problem };
          return [...flush(), { type: 'usage', used: { tokens: input - cached + output } }, end];
        }
      }
    };
  },

  explainExit: (code) => EXIT_CODES.get(code),
};
