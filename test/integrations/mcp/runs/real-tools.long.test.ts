import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { readConfigFile } from '../../../../src/config/file.ts';
import { loadConfiguredKinds } from '../../../../src/config/kinds.ts';
import { PINS_FILE } from '../../../../src/contract/dispatch/mcp-server.ts';
import type { JsonObject } from '../../../../src/contract/json.ts';
import { ServerSession } from '../../../../src/integrations/mcp/runs/session.ts';
import { describeKindForModel, parseActionWithItsKind, replaceConfiguredKinds } from '../../../../src/kinds/table.ts';
import { runHosted } from '../../../cli/support/hosts.ts';
import { listenForTest } from '../support/conformant.ts';
import {
  installApiServers,
  installGitServer,
  installPlaywrightServer,
  installRealServers,
  installSqliteServer,
} from '../support/real-servers.ts';

interface RealServer {
  /** `api` refuses every request. */
  readonly launch: (api: string) => Promise<object>;
  readonly count: number;
  readonly call: readonly [tool: string, input: JsonObject, title: string];
}

const node = process.execPath;
const PAGE = '1f2e3d4c-5b6a-4789-8abc-0123456789ab';

const SERVERS: Readonly<Record<string, RealServer>> = {
  notion: {
    launch: async (api) => ({
      command: [node, (await installApiServers()).notion],
      env: { NOTION_TOKEN: 'dummy', BASE_URL: api },
    }),
    count: 24,
    call: ['API-patch-page', { page_id: PAGE, archived: true }, `Patch page: ${PAGE}`],
  },
  kubernetes: {
    launch: async (api) => ({
      command: [node, (await installApiServers()).kubernetes],
      env: { K8S_SERVER: api, K8S_TOKEN: 'dummy' },
    }),
    count: 23,
    call: ['kubectl_scale', { name: 'web', replicas: 3 }, 'Kubectl scale: name web, replicas 3'],
  },
  files: {
    launch: async () => ({ command: [node, (await installRealServers()).filesystem, '.'] }),
    count: 14,
    call: ['move_file', { source: 'a.txt', destination: 'b.txt' }, 'Move file: source a.txt, destination b.txt'],
  },
  memory: {
    launch: async () => ({ command: [node, (await installRealServers()).memory] }),
    count: 9,
    call: ['delete_entities', { entityNames: ['Kestrel'] }, 'Delete entities: entity names Kestrel'],
  },
  browser: {
    launch: async () => ({ command: [node, await installPlaywrightServer()] }),
    count: 25,
    call: ['browser_click', { element: 'Save', target: 'e10' }, 'Browser click: element Save, target e10'],
  },
  git: {
    launch: async () => ({ command: [await installGitServer()] }),
    count: 12,
    call: ['git_commit', { repo_path: 'shop', message: 'Fix it' }, 'Git commit: repo path shop'],
  },
  db: {
    launch: async () => ({ command: [await installSqliteServer(), '--db-path', 'ledger.db'] }),
    count: 6,
    call: ['write_query', { query: 'DELETE FROM drafts WHERE id = 7' }, 'Write query'],
  },
};

it.each(Object.entries(SERVERS))(
  'every tool of the server %s is pinned, and loads as an action',
  async (name, { launch, count, call: [tool, payload, summary] }) => {
    const folder = mkdtempSync(path.join(os.tmpdir(), 'real-tools-'));
    onTestFinished(() => {
      replaceConfiguredKinds([]);
      rmSync(folder, { recursive: true });
    });
    const api = await listenForTest((_, response) => response.writeHead(401).end());
    const server = await launch(api.url);
    const configure = (actions: string[]) => {
      const file = path.join(folder, 'mandate.yaml');
      writeFileSync(file, JSON.stringify({ mcp: { [name]: { ...server, actions } } }));
      return readConfigFile(file);
    };
    const env = { PATH: process.env['PATH'], HOME: folder, MANDATE_DATA: path.join(folder, 'data') };
    const session = new ServerSession(configure([]).mcpServers[0]!, { credentials: {}, env, dataFolder: folder });
    const tools = await session.listTools();
    await session.close();
    if ('reason' in tools) throw new Error(tools.reason);

    const config = configure(tools.map((each) => each.name));
    const { exitCode, stderr } = await runHosted(['mcp', 'pin'], env, folder);
    // Some of these servers get a made-up token, which is written into their entry.
    const warnings = stderr.split('\n').filter((line) => line !== '' && !/_TOKEN: this looks like a secret/.test(line));
    expect({ exitCode, warnings }).toEqual({ exitCode: 0, warnings: [] });
    await loadConfiguredKinds(config);

    const pins = JSON.parse(readFileSync(path.join(folder, PINS_FILE), 'utf8'));
    expect(tools).toHaveLength(count);
    for (const each of tools) {
      expect(pins[`${name}/${each.name}`].inputSchema).toEqual(each.inputSchema);
      expect(describeKindForModel(`${name}/${each.name}`).schema).toBeDefined();
    }
    expect(parseActionWithItsKind({ kind: `${name}/${tool}`, target: {}, payload })).toMatchObject({ summary });
  },
  600_000,
);
