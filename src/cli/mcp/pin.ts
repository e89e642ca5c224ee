import { existsSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { Tool } from '@modelcontextprotocol/server';
import { readConfig, type Config } from '../../config/config.ts';
import { takeCredentials } from '../../config/kinds.ts';
import { listServerCredentials, PINS_FILE, type RunServer } from '../../contract/dispatch/mcp-server.ts';
import { summarizeIssues } from '../../contract/issues.ts';
import { isReadingTool } from '../../integrations/mcp/judgement.ts';
import { PinnedTool, readPins, type Pins } from '../../integrations/mcp/kinds/pins.ts';
import { ServerSession } from '../../integrations/mcp/runs/session.ts';
import { countText } from '../../policy/review/phrases.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { invalidInput } from '../errors.ts';
import { printAnswer, printToStderr } from '../output.ts';
import { fitText } from '../wrap-text.ts';

interface ListedServer {
  readonly server: RunServer;
  readonly tools: readonly Tool[];
}

/** Starts each server, saves the definitions of its listed tools, and names the others. */
export async function pinTools({ json = false }: { readonly json?: boolean }): Promise<void> {
  const { env } = process;
  const { mcpServers } = readProjectConfig(env);
  const folder = mcpServers[0]?.folder;
  if (folder === undefined)
    throw invalidInput('The configuration has no servers under "mcp", so there is nothing to pin.', { field: 'mcp' });

  const credentials = takeCredentials(env, mcpServers.flatMap(listServerCredentials));
  const listed: ListedServer[] = [];
  for (const server of mcpServers) listed.push({ server, tools: await readLiveTools(server, credentials, env) });
  const pins: Pins = Object.fromEntries(listed.flatMap(selectPins));
  const changed = listChanged(folder, pins);
  const file = path.join(folder, PINS_FILE);
  writeFileSync(file, `${JSON.stringify(pins, null, 2)}\n`);

  const lines = [...listed.map(describeServer), ...(changed.length > 0 ? [`Changed: ${changed.join(', ')}`] : [])];
  printAnswer(json, { file, tools: Object.keys(pins), changed }, () =>
    [...lines, `Saved ${PINS_FILE}. Review and commit it, and restart Mandate if it's running.`]
      .map((line) => fitText('', escapeControls(line)))
      .join('\n'),
  );
  const doubtful = listed.flatMap(({ server, tools }) =>
    tools
      .filter((tool) => server.read.includes(tool.name) && !isReadingTool(tool))
      .map(({ name }) => `${server.name}/${name}`),
  );
  if (doubtful.length > 0)
    printToStderr(
      `Warning: the tools under "read" run without approval, so check that these only read: ${doubtful.join(', ')}`,
    );
}

/** A project's own commands find its configuration without any variable. */
function readProjectConfig(env: NodeJS.ProcessEnv): Config {
  const own = path.resolve('mandate.yaml');
  return readConfig(env['MANDATE_CONFIG'] || !existsSync(own) ? env : { ...env, MANDATE_CONFIG: own });
}

async function readLiveTools(
  server: RunServer,
  credentials: Readonly<Record<string, string>>,
  env: NodeJS.ProcessEnv,
): Promise<readonly Tool[]> {
  const session = new ServerSession(server, credentials, env);
  const tools = await session.listTools().finally(() => session.close());
  if ('reason' in tools) throw refusePinning(tools.reason);
  return tools;
}

function listToolNames({ read, actions }: RunServer): string[] {
  return [...read, ...actions.map(({ tool }) => tool)];
}

function selectPins({ server, tools }: ListedServer): [string, PinnedTool][] {
  return listToolNames(server).map((name) => {
    const tool = tools.find((each) => each.name === name);
    if (tool === undefined)
      throw refusePinning(
        `The MCP server ${server.name} has no tool ${name}. It has: ${tools.map((each) => each.name).join(', ')}`,
      );
    const { data, error } = PinnedTool.safeParse({
      description: tool.description ?? undefined,
      inputSchema: tool.inputSchema,
    });
    if (error !== undefined) throw refusePinning(`${server.name}/${name} is invalid: ${summarizeIssues(error, tool)}`);
    return [`${server.name}/${name}`, JSON.parse(JSON.stringify(data)) as PinnedTool];
  });
}

function listChanged(folder: string, pins: Pins): string[] {
  try {
    const before = readPins(folder);
    return Object.keys(pins).filter((name) => name in before && !isDeepStrictEqual(before[name], pins[name]));
  } catch {
    // This command is how an unreadable file is repaired.
    return [];
  }
}

function describeServer({ server, tools }: ListedServer): string {
  const listed = listToolNames(server);
  const others = tools.map(({ name }) => name).filter((name) => !listed.includes(name));
  const count = `${server.name}: pinned ${tools.length - others.length} of ${countText(tools.length, 'tool')}.`;
  return others.length === 0 ? count : `${count} Not listed: ${others.join(', ')}`;
}

function refusePinning(cause: string): Error {
  return invalidInput(`Nothing was pinned. ${escapeControls(cause)}`, { field: 'mcp' });
}
