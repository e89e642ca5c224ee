import { Client, SSEClientTransport, StreamableHTTPClientTransport } from '@modelcontextprotocol/client';
import type { Tool, Transport } from '@modelcontextprotocol/client';
import { StdioClientTransport } from '@modelcontextprotocol/client/stdio';
import { MAX_MESSAGE_BYTES } from '../../contract/mcp.ts';
import type { McpServer, ServerProfile } from '../../contract/mcp.ts';
import { errorMessage } from '../../contract/text.ts';
import { isProgramMissing } from '../../lib/find-program.ts';
import type { Redact } from './credentials.ts';

// A server may first have to be downloaded.
const START_SECONDS = 45;
const KEPT_ERROR_OUTPUT = 400;

/** Thrown if a server cannot be started or reached, so that no call was sent. */
export class ServerUnavailable extends Error {}

/** Starts or reaches a server, without offering it roots, sampling or elicitation. */
export async function connectUpstream(
  server: McpServer,
  folder: string,
  redact: Redact,
  signal: AbortSignal,
): Promise<Client> {
  const { name, launch } = server;
  let errorOutput = '';
  const transport = createTransport(server, folder, (text) => {
    errorOutput = redact(errorOutput + text).slice(-KEPT_ERROR_OUTPUT);
  });
  // With a command, negotiation would start the server twice.
  const negotiates = 'url' in launch && launch.isSse !== true;
  const client = new Client(
    { name: 'mandate', version: '1' },
    negotiates ? { versionNegotiation: { mode: 'auto' } } : {},
  );
  try {
    await client.connect(transport, { timeout: START_SECONDS * 1_000, signal });
    return client;
  } catch (error) {
    await transport.close();
    const why = redact(await describeStartError(server, error));
    const output = errorOutput.trim() === '' ? '' : ` Its last output: ${errorOutput.replaceAll(/\s+/g, ' ').trim()}`;
    throw new ServerUnavailable(
      `The MCP server ${name} cannot be ${'url' in launch ? 'reached' : 'started'}: ${why}.${output}`,
    );
  }
}

function createTransport({ launch, baseEnv }: McpServer, folder: string, onError: (text: string) => void): Transport {
  if ('url' in launch) {
    // Older servers speak only SSE.
    // oxlint-disable-next-line typescript/no-deprecated
    const Remote = launch.isSse === true ? SSEClientTransport : StreamableHTTPClientTransport;
    return new Remote(new URL(launch.url), { requestInit: { headers: launch.headers } });
  }
  const transport = new StdioClientTransport({
    command: launch.command,
    args: [...launch.args],
    env: { ...baseEnv, ...launch.env },
    cwd: launch.cwd ?? folder,
    stderr: 'pipe',
    maxBufferSize: MAX_MESSAGE_BYTES,
  });
  transport.stderr?.on('data', (part: Buffer) => onError(part.toString()));
  return transport;
}

async function describeStartError({ launch, baseEnv }: McpServer, error: unknown): Promise<string> {
  const { code, status, cause } = error as { code?: unknown; status?: unknown; cause?: unknown };
  if ('command' in launch && (await isProgramMissing(code, launch.command, { ...baseEnv, ...launch.env }['PATH'])))
    return `the program ${launch.command} or its folder was not found`;
  if (code === 'CONNECTION_CLOSED') return 'it has ended';
  if (code === 'REQUEST_TIMEOUT') return `it has not answered within ${START_SECONDS} s`;
  if (status === 401 || (error instanceof Error && error.name === 'UnauthorizedError'))
    return 'it refuses the credentials. Mandate sends fixed headers, and cannot sign in with OAuth';
  return [error, ...(cause === undefined ? [] : [cause])].map(errorMessage).join(': ').slice(0, 300);
}

/** Reads what a server offers. Keeps only the capabilities that the gateway passes on. */
export async function readProfile(client: Client, name: string): Promise<ServerProfile> {
  const { tools: hasTools, resources, prompts, completions, logging } = client.getServerCapabilities() ?? {};
  const tools: Tool[] = [];
  for (let cursor = hasTools && ''; typeof cursor === 'string';) {
    const page = await client.request(
      { method: 'tools/list', params: cursor === '' ? {} : { cursor } },
      { timeout: START_SECONDS * 1_000 },
    );
    // Some servers repeat their last page.
    const fresh = page.tools.filter((tool) => !tools.some((each) => each.name === tool.name));
    tools.push(...fresh);
    cursor = fresh.length > 0 ? page.nextCursor || undefined : undefined;
  }
  const instructions = client.getInstructions();
  return {
    serverInfo: client.getServerVersion() ?? { name, version: '' },
    capabilities: {
      tools: { listChanged: true },
      ...(resources && { resources }),
      ...(prompts && { prompts }),
      ...(completions && { completions }),
      ...(logging && { logging }),
    },
    ...(instructions !== undefined && { instructions }),
    tools,
  };
}
