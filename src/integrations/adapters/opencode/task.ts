import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { z } from 'zod';
import { CODING_CLIENTS, type Place } from '../../../contract/coding-clients.ts';
import { locate } from '../../../files/client-places.ts';
import { causeOfStatus, type ClientEvent, type TaskAdapter } from '../shared/task.ts';
import { addCommand, mirrorFolder } from '../shared/user-files.ts';

const Line = z.discriminatedUnion('type', [
  z.object({ type: z.literal('step_start'), sessionID: z.string() }),
  z.object({ type: z.literal('text'), part: z.object({ text: z.string() }) }),
  z.object({ type: z.literal('tool_use'), part: z.object({ state: z.object({ status: z.literal('completed') }) }) }),
  z.object({
    type: z.literal('step_finish'),
    part: z.object({
      reason: z.string().optional(),
      cost: z.number(),
      tokens: z.object({ input: z.number(), output: z.number(), reasoning: z.number().catch(0) }),
    }),
  }),
  z.object({
    type: z.literal('error'),
    error: z.object({
      name: z.string(),
      data: z.object({ message: z.string().optional(), statusCode: z.number().optional() }).optional(),
    }),
  }),
  // From the plugin: opencode prints nothing while it waits for a provider.
  z.object({ type: z.literal('retry'), message: z.string(), next: z.number() }),
]);

// A shorter wait is left to opencode.
const LONG_WAIT_MS = 120_000;
const { folder: CONFIG, dataFolder: DATA } = CODING_CLIENTS.opencode;
const STATE: Place = { path: '.local/state/opencode', variables: { XDG_STATE_HOME: '.local/state' } };

export const task: TaskAdapter = {
  // It has models that need no login.
  hasLogin: () => Promise.resolve(true),

  refuseVersion: (version) =>
    Number.parseInt(version, 10) >= 2
      ? `opencode ${version} runs calls in a background service, without the hook of a run. Choose another agent, or install version 1: npm install --global opencode-ai@1`
      : undefined,

  personalFiles: [
    'AGENTS.md',
    'CLAUDE.md',
    'opencode.json*',
    '.agents/skills/**',
    '.claude/skills/**',
    ...['agent*', 'command*', 'skill*'].map((name) => `.opencode/${name}/**`),
  ],

  listLeftOut: (_env, _checkout, isSandboxed) => [
    'the plugins and tools in your own opencode folder',
    ...(isSandboxed ? ['MCP servers that need the network or a login'] : []),
  ],

  async start(turn) {
    const { env, tree, home, hookScript, session, model, isPlan } = turn;
    const [config = '', data = '', state = ''] = ['config', 'data', 'state'].map((name) => path.join(home, name));
    const mirrors = [config, data, state].map((folder) => path.join(folder, 'opencode'));
    const linked = await mirrorFolder(locate(CONFIG, env), path.join(config, 'opencode'), {
      link: /^(?:AGENTS\.md|agents?|skills?)$/,
      copy: /^(?:opencode|config)\.jsonc?$/,
    });
    await mirrorFolder(locate(DATA, env), path.join(data, 'opencode'), { link: /^auth\.json$/ });
    await mirrorFolder(locate(STATE, env), path.join(state, 'opencode'), { link: /^$/, copy: /^model\.json$/ });
    const plugin = path.join(home, 'mandate.js');
    await mkdir(home, { recursive: true });
    await writeFile(plugin, createPlugin(hookScript));
    return {
      args: [
        'run',
        '--format',
        'json',
        '--agent',
        isPlan ? 'plan' : 'build',
        ...(model === undefined ? [] : ['--model', model]),
        ...(session === undefined ? [] : ['--session', session]),
      ],
      input: addCommand(turn, (name) =>
        [path.join(tree, '.opencode'), locate(CONFIG, env)].flatMap((folder) =>
          ['commands', 'command'].map((each) => path.join(folder, each, `${name}.md`)),
        ),
      ),
      env: {
        PWD: tree,
        XDG_CONFIG_HOME: config,
        XDG_DATA_HOME: data,
        XDG_STATE_HOME: state,
        OPENCODE_CONFIG_CONTENT: JSON.stringify({
          plugin: [pathToFileURL(plugin).href],
          autoupdate: false,
          share: 'disabled',
        }),
      },
      write: [...mirrors, path.join(locate(DATA, env), 'auth.json')],
      read: [plugin, ...linked],
    };
  },

  createReader:
    () =>
    (given): ClientEvent[] => {
      const { data: line } = Line.safeParse(given);
      switch (line?.type) {
        case undefined:
          return [];
        case 'step_start':
          return [{ type: 'session', id: line.sessionID }];
        case 'text':
          return [{ type: 'message', text: line.part.text }];
        case 'tool_use':
          return [{ type: 'executed' }];
        case 'step_finish': {
          const { reason, cost: usd, tokens } = line.part;
          const usage = {
            type: 'usage',
            used: { usd, tokens: tokens.input + tokens.output + tokens.reasoning },
          } as const;
          return reason === 'tool-calls' ? [usage] : [usage, { type: 'finished' }];
        }
        case 'error': {
          const { name, data: { message = name, statusCode } = {} } = line.error;
          const cause = name === 'ProviderAuthError' ? 'login' : causeOfStatus(statusCode);
          return [{ type: 'failed', problem: { message, cause } }];
        }
        case 'retry': {
          const problem = { message: line.message, cause: 'usage limit', untilMs: line.next } as const;
          return line.next - Date.now() > LONG_WAIT_MS ? [{ type: 'failed', problem, isWaiting: true }] : [];
        }
      }
    },

  explainExit: (_code, log) => (/session not found/i.test(log) ? 'lost session' : undefined),
};

/** opencode has no hook commands, so a plugin runs the script. */
function createPlugin(hookScript: string): string {
  return `import { execFile } from 'node:child_process';

export const MandateRun = async ({ directory }) => ({
  'tool.execute.before': ({ tool, sessionID }, { args }) =>
    new Promise((resolve, reject) => {
      const hook = execFile('/bin/sh', [${JSON.stringify(hookScript)}], (error, answer) => {
        if (error) reject(new Error('Mandate could not judge this call.'));
        else if (answer === '') resolve();
        else reject(new Error(JSON.parse(answer).hookSpecificOutput.permissionDecisionReason));
      });
      hook.stdin.end(JSON.stringify({ session_id: sessionID, cwd: directory, tool_name: tool, tool_input: args }));
    }),
  event: async ({ event }) => {
    if (event.properties?.status?.type === 'retry') process.stdout.write(JSON.stringify(event.properties.status) + '\\n');
  },
});
`;
}
