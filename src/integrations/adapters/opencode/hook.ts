import { getUserHookFile } from '../../../files/client-places.ts';
import { createScriptCommand, getHookProgram, NO_DATA } from '../shared/hook-command.ts';
import { createOwnFile, type HookAdapter } from '../shared/hook.ts';

export const hook: HookAdapter = {
  listFiles({ home, dataFolder, env }) {
    const file = getUserHookFile('opencode', env, home);
    return [createOwnFile(file, createScriptCommand(dataFolder, 'opencode', 'call'), createPlugin(dataFolder))];
  },
};

/** Returns the plugin for opencode 1 and 2, which have no hook commands. The plugin runs the same program. */
function createPlugin(dataFolder: string): string {
  const { program, script } = getHookProgram(dataFolder, process.platform);
  return `// Written by "mandate init". Asks Mandate about each call of a tool.
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { createInterface } from 'node:readline';

function ask(message, kind, show) {
  return new Promise((resolve, reject) => {
    const script = ${JSON.stringify(script)};
    const [program, ...start] = existsSync(script) ? [${JSON.stringify(program)}, script] : ['mandate', 'hook', ${JSON.stringify(dataFolder)}];
    const child = spawn(program, [...start, 'opencode', ...kind], { stdio: ['pipe', 'pipe', 'ignore'], windowsHide: true });
    let answer = '';
    child.stdout.on('data', (part) => (answer += part));
    createInterface({ input: child.stdout }).on('line', (line) => {
      if (line.startsWith('{"type":"progress"')) show?.(JSON.parse(line).message);
    });
    child.on('error', (error) => reject(program === 'mandate' ? new Error(${JSON.stringify(NO_DATA)}) : error));
    child.on('close', (code) => {
      if (code === 0) resolve(answer.split('\\n').at(-1));
      else reject(new Error('Mandate could not judge this call. Tell the person who runs you to run "mandate doctor".'));
    });
    child.stdin.on('error', () => undefined).end(JSON.stringify(message));
  });
}

async function judge(session_id, cwd, tool_name, tool_input, mcp_servers, show) {
  const answer = await ask({ session_id, cwd, tool_name, tool_input, mcp_servers }, [], show);
  const { permissionDecision, permissionDecisionReason } = answer === '' ? {} : JSON.parse(answer).hookSpecificOutput;
  if (permissionDecision === 'deny') throw new Error(permissionDecisionReason);
}

// Returns a text with which the agent continues, if there is one.
async function report(hook_event_name, session_id, cwd) {
  const answer = await ask({ hook_event_name, session_id, cwd }, ['event']).catch(() => '');
  return answer === '' ? undefined : JSON.parse(answer).reason;
}

// opencode 1
async function server({ client, directory }) {
  let servers;
  const show = (message) =>
    client.tui.showToast({ body: { title: 'Mandate', message, variant: 'warning', duration: 60000 } }).catch(() => undefined);
  return {
    config: async ({ mcp }) => void (servers = mcp ?? {}),
    'tool.execute.before': ({ tool, sessionID }, { args }) =>
      judge(sessionID, directory, tool, args, servers && Object.keys(servers), show),
    event: async ({ event }) => {
      if (event.type !== 'session.idle' && event.type !== 'session.deleted') return;
      const id = event.properties.sessionID ?? event.properties.info?.id;
      const text = await report(event.type, id, directory);
      if (text !== undefined) await client.session.promptAsync({ path: { id }, body: { parts: [{ type: 'text', text }] } });
    },
  };
}

const EVENTS = { 'session.execution.succeeded': 'session.idle', 'session.deleted': 'session.deleted' };

// opencode 2
async function setup(context) {
  if (context.tool?.hook === undefined) return;
  const { directory } = context.location;
  const sessions = new Set();
  await context.tool.hook('execute.before', async ({ tool, sessionID, input }) => {
    sessions.add(sessionID);
    const servers = await context.mcp.list().then(({ data }) => data.map(({ name }) => name)).catch(() => undefined);
    await judge(sessionID, directory, tool, input, servers);
  });
  const follow = async () => {
    for await (const { type, data } of context.event.subscribe()) {
      if (EVENTS[type] === undefined || !sessions.has(data.sessionID)) continue;
      report(EVENTS[type], data.sessionID, directory)
        .then((text) => text && context.session.prompt({ sessionID: data.sessionID, text }))
        .catch(() => undefined);
    }
  };
  follow().catch(() => undefined);
}

export default { id: 'mandate', server, setup };
`;
}
