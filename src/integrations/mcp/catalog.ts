import type { Tool } from '@modelcontextprotocol/server';
import { isRecord } from '../../values/own-value.ts';
import { readKnownServer, saveKnownServer } from '../../config/mcp/files.ts';
import type { ServerProfile } from '../../contract/mcp.ts';
import { describeHttpStatus, type NoAnswer } from './link.ts';
import { copyEnvelope, createOwnRequest, META, type Packet, type RpcFields } from './message.ts';
import type { Sending, Upstream } from './upstream.ts';

const MAX_PAGES = 1_000;

export interface Served {
  readonly upstream: Upstream;
  readonly catalog: ToolCatalog;
}

/** Learns what a server offers from the answers that pass, and asks for the tools if the client has not. */
export class ToolCatalog {
  private readonly upstream: Upstream;
  private readonly dataFolder: string;
  private introduction: Omit<ServerProfile, 'tools'> | undefined;
  private tools: readonly Tool[] | undefined;
  private listing: Promise<readonly Tool[] | NoAnswer> | undefined;

  constructor(upstream: Upstream, dataFolder: string) {
    this.upstream = upstream;
    this.dataFolder = dataFolder;
  }

  note({ rpc: { method, params } }: Packet, { rpc: { result } }: Packet): void {
    if (!isRecord(result)) return;
    if (method === 'initialize' || method === 'server/discover') {
      const { capabilities, instructions, supportedVersions: versions, _meta: meta } = result;
      const serverInfo = result['serverInfo'] ?? (meta as RpcFields | undefined)?.[`${META}serverInfo`];
      this.introduction = { serverInfo, capabilities, instructions, versions } as Omit<ServerProfile, 'tools'>;
    }
    if (method !== 'tools/list') return;
    if (params?.['cursor'] || result['nextCursor']) this.reset();
    else this.accept(readTools(result));
  }

  reset(): void {
    this.tools = undefined;
  }

  /** Returns the current definition of a tool, or undefined if the server does not list it. */
  async find(name: string, request: Packet): Promise<Tool | NoAnswer | undefined> {
    const known = this.tools?.find((tool) => tool.name === name);
    if (known !== undefined) return known;
    const tools = await this.list(request.rpc.params?._meta ?? {});
    return 'why' in tools ? tools : tools.find((tool) => tool.name === name);
  }

  /** Reads all pages. `meta` is that of a client's request. */
  list(meta: RpcFields): Promise<readonly Tool[] | NoAnswer> {
    return (this.listing ??= this.readPages(copyEnvelope(meta)).finally(() => (this.listing = undefined)));
  }

  private async readPages(params: RpcFields): Promise<readonly Tool[] | NoAnswer> {
    const tools = await readToolPages(this.upstream, params);
    return 'why' in tools ? tools : this.accept(tools);
  }

  private accept(tools: readonly Tool[]): readonly Tool[] {
    this.tools = tools;
    const { id, name } = this.upstream.server;
    try {
      const before = readKnownServer(this.dataFolder, id);
      const blank = { serverInfo: { name, version: '' }, capabilities: { tools: {} } };
      // The first definitions are trusted, because the user has chosen the server.
      const known = { ...(this.introduction ?? before ?? blank), tools, pinned: before?.pinned ?? tools };
      if (JSON.stringify(known) !== JSON.stringify(before)) saveKnownServer(this.dataFolder, id, known);
    } catch {
      // Calls then ask, as for a new tool.
    }
    return tools;
  }
}

export async function readToolPages(
  upstream: Upstream,
  params: RpcFields,
  sending: Sending = {},
): Promise<readonly Tool[] | NoAnswer> {
  const tools = new Map<string, Tool>();
  // Some servers repeat their last page.
  const cursors = new Set<unknown>();
  for (let cursor: unknown; cursors.size < MAX_PAGES && !cursors.has(cursor);) {
    cursors.add(cursor);
    const page = await upstream.request(createOwnRequest('tools/list', { ...params, cursor }), {
      timeoutSeconds: upstream.startSeconds,
      ...sending,
    });
    if ('why' in page) return { ...page, isSent: false };
    const { result, error } = page.rpc;
    if (!isRecord(result))
      return { why: `does not list its tools: ${error?.message}`, isSent: false, ...describeHttpStatus(page) };
    for (const tool of readTools(result)) tools.set(tool.name, tool);
    cursor = result['nextCursor'] || undefined;
  }
  return [...tools.values()];
}

export function readTools({ tools }: RpcFields): Tool[] {
  return Array.isArray(tools)
    ? (tools as unknown[]).filter((tool): tool is Tool => typeof (tool as Tool | null)?.name === 'string')
    : [];
}
