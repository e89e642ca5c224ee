import { EventEmitter } from 'node:events';
import type { Client, Notification, Tool } from '@modelcontextprotocol/client';
import { createTwoFilesPatch, OMIT_HEADERS } from 'diff';
import { readKnownServer, saveKnownServer } from '../../config/mcp/files.ts';
import type { KnownServer } from '../../config/mcp/files.ts';
import { canonicalize } from '../../contract/canonical.ts';
import type { McpServer } from '../../contract/mcp.ts';
import { errorMessage, truncate } from '../../contract/text.ts';
import { connectUpstream, readProfile, ServerUnavailable } from './connect.ts';
import { createRedactor } from './credentials.ts';
import type { Redact } from './credentials.ts';

const MAX_DIFF_LENGTH = 4_000;

/** A running server with its current tools. */
export interface UpstreamConnection {
  readonly client: Client;
  readonly known: KnownServer;
}

/** The server behind one session. It starts on demand, also after it has died. */
export class Upstream extends EventEmitter<{ notification: [Notification] }> {
  readonly server: McpServer;
  readonly redact: Redact;
  private readonly folder: string;
  private readonly dataFolder: string;
  private readonly closing = new AbortController();
  private readonly running = new Set<Promise<unknown>>();
  private client: Promise<Client> | undefined;
  private started: Client | undefined;
  private connection: Promise<UpstreamConnection> | undefined;

  constructor(server: McpServer, folder: string, dataFolder: string) {
    super();
    this.server = server;
    this.folder = folder;
    this.dataFolder = dataFolder;
    this.redact = createRedactor(server.launch, server.baseEnv);
  }

  /** Rejects with {@link ServerUnavailable}. */
  open(): Promise<UpstreamConnection> {
    this.connection ??= this.readTools().catch((error: unknown) => {
      this.reset();
      if (error instanceof ServerUnavailable) throw error;
      throw new ServerUnavailable(
        `The MCP server ${this.server.name} does not list its tools: ${this.redact(errorMessage(error))}.`,
      );
    });
    return this.connection;
  }

  /** Ends a connection that no longer works, unless it is already replaced. Governed calls on it continue. */
  reset(failed = this.started): void {
    if (failed !== this.started) return;
    const { client } = this;
    this.client = this.connection = this.started = undefined;
    void this.end(client);
  }

  /** Keeps the server alive until the work has ended, even if the session ends first. */
  async keepFor<Result>(work: Promise<Result>): Promise<Result> {
    this.running.add(work);
    return work.finally(() => this.running.delete(work));
  }

  /** Accepts the current definition of a tool. */
  pin(tool: Tool): void {
    const known = readKnownServer(this.dataFolder, this.server.id);
    if (known === undefined) return;
    const pinned = [...known.pinned.filter(({ name }) => name !== tool.name), tool];
    saveKnownServer(this.dataFolder, this.server.id, { ...known, pinned });
    this.connection = undefined;
  }

  /** Returns how a tool differs from its accepted definition, or undefined if it does not. */
  describeChange(tool: Tool, known: KnownServer): string | undefined {
    const findPinned = (each?: KnownServer): string =>
      formatDefinition(each?.pinned.find(({ name }) => name === tool.name));
    const current = formatDefinition(tool);
    if (findPinned(known) === current) return undefined;
    // Another session may have accepted it.
    const before = findPinned(readKnownServer(this.dataFolder, this.server.id));
    if (before === current) return undefined;
    const diff = createTwoFilesPatch('', '', before, current, '', '', { context: 2, headerOptions: OMIT_HEADERS });
    const what = before === '' ? 'This tool is new' : 'The definition of this tool has changed';
    const shown =
      diff.length > MAX_DIFF_LENGTH
        ? `${truncate(diff, MAX_DIFF_LENGTH)}\n… (${diff.length - MAX_DIFF_LENGTH} more characters)`
        : diff;
    return `${what}. An approval also accepts the definition.\n${shown}`;
  }

  async close(): Promise<void> {
    this.closing.abort();
    await this.end(this.client);
  }

  private async end(client: Promise<Client> | undefined): Promise<void> {
    await Promise.allSettled(this.running);
    await client?.then((each) => each.close()).catch(() => undefined);
  }

  private async readTools(): Promise<UpstreamConnection> {
    const client = await (this.client ??= this.start());
    const profile = this.redact(await readProfile(client, this.server.name));
    const before = readKnownServer(this.dataFolder, this.server.id);
    // The first definitions are trusted, because the user has chosen the server.
    const known = { ...profile, pinned: before?.pinned ?? profile.tools };
    if (JSON.stringify(known) !== JSON.stringify(before)) saveKnownServer(this.dataFolder, this.server.id, known);
    return { client, known };
  }

  private start(): Promise<Client> {
    this.closing.signal.throwIfAborted();
    return connectUpstream(this.server, this.folder, this.redact, this.closing.signal).then((client) => {
      this.started = client;
      // oxlint-disable-next-line unicorn/prefer-add-event-listener
      client.onclose = () => this.reset(client);
      client.fallbackNotificationHandler = (notification) => {
        if (notification.method === 'notifications/tools/list_changed') this.connection = undefined;
        this.emit('notification', this.redact(notification));
        return Promise.resolve();
      };
      return client;
    });
  }
}

const FORMATTED = new WeakMap<Tool, string>();

/** Returns what a model reads about a tool, with sorted fields. */
export function formatDefinition(tool: Tool | undefined): string {
  if (tool === undefined) return '';
  const { title, description, inputSchema, annotations } = tool;
  const text =
    FORMATTED.get(tool) ??
    `${JSON.stringify(JSON.parse(canonicalize(JSON.parse(JSON.stringify({ title, description, inputSchema, annotations })))), undefined, 2)}\n`;
  FORMATTED.set(tool, text);
  return text;
}
