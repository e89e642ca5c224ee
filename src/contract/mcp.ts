import type { Implementation, ServerCapabilities, Tool } from '@modelcontextprotocol/server';
import { CODING_CLIENTS, listClientsWith } from './coding-clients.ts';

// The pipe of each session loads this file, so it has no schemas.

/** The largest message of a client or a server. */
export const MAX_MESSAGE_BYTES = 64 * 1_024 * 1_024;

export const SERVER_NAME = /^\w[\w.-]{0,63}$/;

type Texts = Readonly<Record<string, string>>;

/** Without a `clientId`, Mandate registers itself. */
export interface OAuthSettings {
  readonly clientId?: string;
  readonly clientSecret?: string;
  readonly scope?: string;
  /** The audience of the token, in place of the one that the server names. */
  readonly resource?: string;
  readonly redirectUrl?: string;
}

/** The time limits that the settings of a client have for a server. */
interface ClientLimits {
  readonly startSeconds?: number;
  readonly callSeconds?: number;
}

/** How to start or reach an MCP server. */
export type Launch = ClientLimits &
  (
    | {
        readonly command: string;
        readonly args: readonly string[];
        readonly env: Texts;
        readonly cwd?: string;
        readonly envFile?: string;
      }
    | {
        readonly url: string;
        readonly headers: Texts;
        readonly isSse?: boolean;
        /** False if the settings forbid a sign-in. */
        readonly oauth?: OAuthSettings | false;
      }
  );

/** Applies a function to each text of a server's settings. */
export function mapTexts<Settings>(settings: Settings, change: (text: string) => string): Settings {
  return JSON.parse(JSON.stringify(settings), (_, value: unknown) =>
    typeof value === 'string' ? change(value) : value,
  ) as Settings;
}

/** A server behind the relay. */
export interface McpServer {
  /** The same in all sessions of a project. */
  readonly id: string;
  /** Rules name its tools `NAME/TOOL`. */
  readonly name: string;
  readonly launch: Launch;
  /** The variables that a local server gets beside its own. */
  readonly baseEnv: Texts;
  /** Set if its name alone does not find it. */
  readonly isUnwrapped?: true;
  /** Set if its errors reach people who may not see its results, which its output could quote after a call. */
  readonly hasPrivateOutput?: true;
  /** How long a call may stay silent. Default: as long as the client waits. */
  readonly timeoutSeconds?: number;
}

/** What a server says about itself. */
export interface ServerProfile {
  readonly serverInfo: Implementation;
  readonly capabilities: ServerCapabilities;
  readonly instructions?: string;
  /** Set if it speaks a protocol without sessions. */
  readonly versions?: readonly string[];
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

/** What the rules need to know about a tool of a server. */
export interface ServerTool {
  readonly server: string;
  readonly name: string;
  readonly isReading: boolean;
  /** The folder of the session. */
  readonly folder: string;
  /** Set if the server runs on Mandate's machine, where it could reach this folder. */
  readonly dataFolder?: string;
  /** The variables of that machine which move the settings of coding clients, such as CODEX_HOME. */
  readonly variables?: Texts;
  /** Further files of Mandate on that machine, such as its configuration. */
  readonly ownFiles?: readonly string[];
  /** The pipelines and modules of that configuration. Unlike `ownFiles`, they may be read. */
  readonly loadedFiles?: readonly string[];
  /** The folders against which the server may resolve a relative path, besides `folder`. */
  readonly roots?: readonly string[];
}
