import type { Implementation, ServerCapabilities, Tool } from '@modelcontextprotocol/server';
import { CODING_CLIENTS, listClientsWith } from './coding-clients.ts';

// The pipe of each session loads this file, so it has no schemas.

/** The largest message of a client or a server. */
export const MAX_MESSAGE_BYTES = 64 * 1_024 * 1_024;

export const SERVER_NAME = /^\w[\w.-]{0,63}$/;

type Texts = Readonly<Record<string, string>>;

/** How to start or reach an MCP server. */
export type Launch =
  | { readonly command: string; readonly args: readonly string[]; readonly env: Texts; readonly cwd?: string }
  | { readonly url: string; readonly headers: Texts; readonly isSse?: boolean };

/** Applies a function to each text of a server's settings. */
export function mapTexts(launch: Launch, change: (text: string) => string): Launch {
  return JSON.parse(JSON.stringify(launch), (_, value: unknown) =>
    typeof value === 'string' ? change(value) : value,
  ) as Launch;
}

/** A server behind the gateway. */
export interface McpServer {
  /** The same in all sessions of a project. */
  readonly id: string;
  /** Rules name its tools `NAME/TOOL`. */
  readonly name: string;
  readonly launch: Launch;
  /** Variables that programs need, such as PATH. */
  readonly baseEnv: Texts;
  /** How long a call may stay silent. Default: as long as the client waits. */
  readonly timeoutSeconds?: number;
}

/** The first line that a pipe sends to Mandate. */
export interface Greeting {
  readonly session: string;
  readonly folder: string;
  /** Missing for Mandate's own tools. */
  readonly server?: McpServer;
}

/** What a server says about itself. */
export interface ServerProfile {
  readonly serverInfo: Implementation;
  readonly capabilities: ServerCapabilities;
  readonly instructions?: string;
  readonly tools: readonly Tool[];
}

export interface McpClient {
  /** The name of the agent in sessions and requests. */
  readonly agent: string;
  /** How long it waits for the result of a call, with a margin. */
  readonly patienceSeconds: number;
  /** Set if it leaves out a server that takes a second to start. */
  readonly isHurried?: true;
}

const CLIENTS = listClientsWith('mcp').map((agent) => ({ agent, ...CODING_CLIENTS[agent].mcp }));

/** Returns the client that sends this name, or the defaults for others. */
export function identifyClient(name: string | undefined): McpClient {
  return CLIENTS.find((client) => client.name.test(name ?? '')) ?? { agent: 'mcp', patienceSeconds: 50 };
}

export const REQUEST_APPROVAL: Tool = {
  name: 'request_approval',
  description:
    'Asks a person to approve something before you do it yourself. Waits for the decision. An approval covers exactly this action, once.',
  inputSchema: {
    type: 'object',
    properties: {
      action: {
        type: 'string',
        minLength: 1,
        maxLength: 200,
        description: 'What you will do, in one line that a person understands without the conversation',
      },
      details: {
        type: 'string',
        maxLength: 10_000,
        description: 'The exact command, text or change, and what could go wrong',
      },
    },
    required: ['action'],
    additionalProperties: false,
  },
};

export const CHECK_REQUEST: Tool = {
  name: 'check_request',
  description:
    'Continues a request that waited for a person, and returns the decision or the result. Without request_id, lists the open requests.',
  inputSchema: {
    type: 'object',
    properties: {
      request_id: { type: 'string', description: 'The id from the answer that said "Waiting"' },
      wait: { type: 'boolean', description: 'Whether to wait for the decision. Default: true' },
    },
    additionalProperties: false,
  },
};

/** The same tool beside those of another server. */
export const GATEWAY_CHECK: Tool = { ...CHECK_REQUEST, name: 'mandate_check_request' };

/** Some clients show their model only the first 240 characters of the instructions. */
export const OWN_PROFILE: ServerProfile = {
  serverInfo: { name: 'mandate', version: '1' },
  capabilities: { tools: {} },
  instructions:
    'Lets a person approve what you do: request_approval, then check_request. A request that waits is not a failure: continue with other work.',
  tools: [REQUEST_APPROVAL, CHECK_REQUEST],
};

/** Returns the tools that the gateway offers. Clients would refuse "Waiting" from a tool with an output schema. */
export function listOfferedTools(tools: readonly Tool[]): Tool[] {
  const others = tools.filter(({ name }) => name !== GATEWAY_CHECK.name);
  return [...others.map(({ outputSchema: _schema, execution: _tasks, ...tool }) => tool), GATEWAY_CHECK];
}

/** What the rules need to know about a tool of a server. */
export interface ServerTool {
  readonly server: string;
  readonly name: string;
  readonly isReading: boolean;
  /** The folder of the session. */
  readonly folder: string;
  /** Set if the server runs on Mandate's machine, where it could reach this folder. */
  readonly dataFolder?: string;
}
