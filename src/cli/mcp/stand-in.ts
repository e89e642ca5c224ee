import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { readKnownServer } from '../../config/mcp/files.ts';
import { GATEWAYS_FOLDER, RENEW_MS } from '../../config/mcp/gateways.ts';
import type { RunningGateway } from '../../config/mcp/gateways.ts';
import { identifyClient, listOfferedTools, OWN_PROFILE } from '../../contract/mcp.ts';
import type { Greeting, ServerProfile } from '../../contract/mcp.ts';
import { findProjectFolder } from '../../judge/project.ts';
import { HOOK_FOLDER } from '../agent/hook-server.ts';

/** A JSON-RPC message. */
export interface RpcMessage {
  readonly id?: unknown;
  readonly method?: string;
  readonly params?: Readonly<Record<string, unknown>>;
  readonly result?: { readonly tools?: readonly { readonly name: string }[] };
}

const CLIENT_INFO = 'io.modelcontextprotocol/clientInfo';
// The latest first.
const HANDSHAKE_VERSIONS = ['2025-11-25', '2025-06-18', '2025-03-26', '2024-11-05'];
const DISCOVERED_VERSIONS = ['2026-07-28'];
const UNCACHED = { resultType: 'complete', ttlMs: 0, cacheScope: 'private' };
const OPENING: readonly unknown[] = ['server/discover', 'initialize', 'tools/list'];

/** Answers the first requests of a session while Mandate or the server starts, and tells the hooks about the session. */
export class StandIn {
  private readonly greeting: Greeting;
  private readonly dataFolder: string;
  private client = identifyClient(undefined);
  private tools: readonly { readonly name: string }[] | undefined;
  private renewal: NodeJS.Timeout | undefined;

  constructor(greeting: Greeting, dataFolder: string) {
    this.greeting = greeting;
    this.dataFolder = dataFolder;
  }

  noteRequest({ params }: RpcMessage): void {
    const meta = params?.['_meta'] as Readonly<Record<string, unknown>> | undefined;
    const info = (params?.['clientInfo'] ?? meta?.[CLIENT_INFO]) as { readonly name?: unknown } | undefined;
    if (typeof info?.name === 'string') this.client = identifyClient(info.name);
  }

  mayAnswer({ method }: RpcMessage): boolean {
    return OPENING.includes(method) && this.tools === undefined;
  }

  isHurried(): boolean {
    return this.client.isHurried === true;
  }

  /** Returns the answer to a request, from the last known profile of the server. */
  answer({ method, params }: RpcMessage): object | undefined {
    if (!OPENING.includes(method)) return undefined;
    const { server } = this.greeting;
    const profile: ServerProfile | undefined =
      server === undefined ? OWN_PROFILE : readKnownServer(this.dataFolder, server.id);
    if (profile === undefined) return undefined;
    const { serverInfo, capabilities, instructions } = profile;
    if (method === 'server/discover') {
      const _meta = { 'io.modelcontextprotocol/serverInfo': serverInfo };
      return { result: { supportedVersions: DISCOVERED_VERSIONS, capabilities, instructions, _meta, ...UNCACHED } };
    }
    if (method === 'initialize') {
      const protocolVersion =
        HANDSHAKE_VERSIONS.find((each) => each === params?.['protocolVersion']) ?? HANDSHAKE_VERSIONS[0];
      return { result: { protocolVersion, serverInfo, capabilities, instructions } };
    }
    const tools = server === undefined ? profile.tools : listOfferedTools(profile.tools);
    this.announce(tools);
    return { result: { tools, ...UNCACHED } };
  }

  /** Returns whether an answer of Mandate has other tools than the client knows. */
  noteAnswer({ method }: RpcMessage, { result }: RpcMessage): boolean {
    if (method !== 'tools/list' || result?.tools === undefined) return false;
    const isNew = JSON.stringify(result.tools) !== JSON.stringify(this.tools);
    this.announce(result.tools);
    return isNew;
  }

  /** Writes the file by which hooks know that the gateway asks people about these tools. */
  private announce(tools: readonly { readonly name: string }[]): void {
    this.tools = tools;
    const { server, folder } = this.greeting;
    if (server === undefined) return;
    const file = join(this.dataFolder, HOOK_FOLDER, GATEWAYS_FOLDER, String(process.pid));
    const gateway: RunningGateway = {
      client: this.client.agent,
      project: findProjectFolder(folder),
      server: server.name,
      tools: tools.map(({ name }) => name),
    };
    const write = (): void => {
      try {
        mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
        writeFileSync(file, JSON.stringify(gateway));
      } catch {
        // The hook then asks too.
      }
    };
    write();
    if (this.renewal === undefined) process.on('exit', () => rmSync(file, { force: true }));
    clearInterval(this.renewal);
    this.renewal = setInterval(write, RENEW_MS).unref();
  }
}
