import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { findRunningHookServer } from '../../../src/integrations/hook/hook-server.ts';
import { CLIENT_FORMATS } from '../../../src/cli/mcp/clients.ts';
import type { McpEntry } from '../../../src/integrations/adapters/shared/mcp.ts';
import { readEntries, writeEntry } from '../../../src/cli/mcp/settings-file.ts';
import { installRealServers } from '../../integrations/mcp/support/real-servers.ts';
import { until } from '../../support/until.ts';
import { CODING_AGENTS, installCodingAgent, type CodingAgent } from './coding-agents.ts';
import { isSelected } from './selected.ts';
import { openWorkplace, type Step, type Workplace } from './workplace.ts';

type Headers = Readonly<Record<string, string>>;

/** How a client configures MCP servers, and how its model names their tools. */
interface Dialect {
  readonly name: (server: string, tool: string) => { tool: string; namespace?: string };
  readonly local: (words: readonly string[]) => McpEntry;
  readonly remote: (url: string, headers: Headers) => McpEntry;
}

const local = ([command, ...args]: readonly string[]): McpEntry => ({ command, args });

const DIALECTS: Readonly<Record<keyof typeof CODING_AGENTS, Dialect>> = {
  claude: {
    name: (server, tool) => ({ tool: `mcp__${server}__${tool}` }),
    local,
    remote: (url, headers) => ({ type: 'http', url, headers }),
  },
  codex: {
    name: (server, tool) => ({ namespace: `mcp__${server}`, tool }),
    local,
    remote: (url, http_headers) => ({ url, http_headers, required: true }),
  },
  gemini: {
    name: (server, tool) => ({ tool: `mcp_${server}_${tool}` }),
    local,
    remote: (httpUrl, headers) => ({ httpUrl, headers }),
  },
  opencode: {
    name: (server, tool) => ({ tool: `${server}_${tool}` }),
    local: (command) => ({ type: 'local', command }),
    remote: (url, headers) => ({ type: 'remote', url, headers }),
  },
};

interface McpClient {
  readonly id: keyof typeof CODING_AGENTS;
  readonly agent: CodingAgent;
  readonly program: string;
}

/** A project with hooks, whose server `files` is wrapped. Mandate is not running. */
export interface McpWorkplace {
  readonly workplace: Workplace;
  /** Runs a session while a person acts. The person gives up when the session ends. */
  readonly attend: (steps: readonly Step[], person: () => Promise<unknown>) => Promise<readonly string[]>;
  readonly use: (server: string, tool: string, input: object) => Step;
  readonly path: (name: string) => string;
  readonly read: (name: string) => string;
  readonly findRequest: (title: string) => Promise<string>;
  readonly approve: (title: string) => Promise<void>;
  readonly setServer: (name: string, entry: McpEntry) => void;
  readonly useHttp: (access: { key: string; url: string }) => void;
}

export async function listMcpClients(): Promise<McpClient[]> {
  const clients = Object.entries(CODING_AGENTS)
    .filter(([id]) => isSelected(id))
    .map(async ([id, agent]) => ({
      id: id as McpClient['id'],
      agent,
      program: (await installCodingAgent(agent)) ?? '',
    }));
  return (await Promise.all(clients)).filter(({ program }) => program !== '');
}

export async function openMcpWorkplace({ id, agent, program }: McpClient): Promise<McpWorkplace> {
  const { filesystem } = await installRealServers();
  let project = '';
  const files = (url: string): Headers => {
    const own = agent.files(url);
    if (id === 'claude')
      return {
        '.claude/settings.json': JSON.stringify({
          permissions: { allow: ['Bash', 'mcp__files', 'mcp__shop', 'mcp__slow', 'mcp__mandate'] },
        }),
      };
    // Codex reads the settings of a project only if people trust it.
    return id === 'codex'
      ? { '.codex/config.toml': `${own['.codex/config.toml']}[projects."${project}"]\ntrust_level = "trusted"\n` }
      : own;
  };
  // The hook would ask about these calls too.
  const workplace = await openWorkplace(
    { ...agent, files },
    program,
    'extends: built-in\nask:\n  - tool: "*write_file|*move_file"\n',
  );
  ({ project } = workplace);
  const path = (name: string): string => join(project, name);
  const read = (name: string): string => readFileSync(path(name), 'utf8');
  const { field = '', files: [name = ''] = [] } = CLIENT_FORMATS.find(({ client }) => client === id) ?? {};
  const place = { file: path(name), field };
  const setServer = (server: string, entry: McpEntry): void =>
    writeFileSync(place.file, writeEntry(place, read(name), server, entry));
  mkdirSync(dirname(place.file), { recursive: true });
  writeFileSync(place.file, id === 'codex' ? '' : '{}');
  writeFileSync(path('a.txt'), 'old text');
  setServer('files', DIALECTS[id].local(['node', filesystem, project]));
  await workplace.mandate('mcp', 'wrap', '--yes');
  // As on a busy machine: by itself, Codex waits only a second for a server.
  if (id === 'codex') {
    for (const [server, entry] of readEntries(place, read(name))) {
      const args = ['-c', 'sleep 3; exec "$@"', 'sh', entry['command'], entry['args']].flat();
      setServer(server, { ...entry, command: 'sh', args });
    }
  }

  let results: readonly string[] | undefined;
  const findRequest = (title: string): Promise<string> =>
    until(`a request about ${title}`, async () => {
      if (results !== undefined)
        throw new Error(`The session ended early:\n${[...results, workplace.output()].join('\n')}`);
      if (findRunningHookServer(join(project, '..', 'data', 'judge')) === undefined) return undefined;
      const inbox = JSON.parse(await workplace.mandate('inbox', '--json')) as { requestId: string; title: string }[];
      return inbox.find((each) => each.title.startsWith(title))?.requestId;
    });
  return {
    workplace,
    path,
    read,
    findRequest,
    setServer,
    async attend(steps, person) {
      const session = workplace.session(steps).then((told) => (results = told));
      const [told] = await Promise.all([session, person()]).finally(() => (results = undefined));
      return told;
    },
    use: (server, tool, input) => ({ ...DIALECTS[id].name(server, tool), input }),
    approve: async (title) => void (await workplace.mandate('approve', await findRequest(title))),
    useHttp: ({ key, url }) =>
      setServer('files', DIALECTS[id].remote(`${url}/mcp/files`, { Authorization: `Bearer ${key}` })),
  };
}
