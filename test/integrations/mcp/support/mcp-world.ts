import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import {
  Client,
  StreamableHTTPClientTransport,
  type CallToolResult,
  type ClientOptions,
  type RequestOptions,
  type Transport,
} from '@modelcontextprotocol/client';
import { StdioClientTransport } from '@modelcontextprotocol/client/stdio';
import type { InboxRow } from '../../../../src/contract/approval/inbox-row.ts';
import { MAX_MESSAGE_BYTES } from '../../../../src/contract/mcp.ts';
import { built, temporalSettings } from '../../../cli/support/built.ts';
import { runHosted } from '../../../cli/support/hosts.ts';
import { openCli, type Cli, type Running } from '../../../cli/support/mandate-cli.ts';
import { startProcess, type Ended } from '../../../cli/support/running.ts';
import { until } from '../../../support/until.ts';
import { withVersion } from '../../../support/with-version.ts';

export const BANK = fileURLToPath(new URL('../fixtures/bank.mjs', import.meta.url));
export const FOR_BANK = ['--for', `'${process.execPath}' '${BANK}'`];

// A busy machine must not end a call.
const PATIENT = { timeout: 240_000 };
// Mandate waits longest for this client.
const CLIENT = { name: 'claude-code', version: '1' };

/** A Mandate in its own process, with its own data folder. */
export class McpWorld {
  readonly cli: Cli;
  page = '';
  private dev: Running | undefined;
  private readonly projects: Project[] = [];

  private constructor(cli: Cli) {
    this.cli = cli;
  }

  static async open(env: Record<string, string> = {}): Promise<McpWorld> {
    return new McpWorld(await openCli(env));
  }

  async start(): Promise<void> {
    const dev = (this.dev = this.cli.start(['dev', '--json']));
    await dev.sees(/Ready/);
    await until('the addresses', () => dev.output.stdout.endsWith('}\n'));
    this.page = (JSON.parse(dev.output.stdout) as { page: string }).page;
  }

  /** Starts only the web server, for a world whose settings name a Temporal server. */
  async serve(): Promise<void> {
    const server = (this.dev = this.cli.start(['serve', '--listen', '127.0.0.1:0', '--json']));
    await until('the address', () => server.output.stdout.endsWith('}\n'));
    this.page = (JSON.parse(server.output.stdout) as { page: string }).page;
  }

  /** Returns what Mandate has logged. */
  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<string> {
    const { dev } = this;
    this.dev = undefined;
    dev?.kill(signal);
    return (await dev?.ended())?.stderr ?? '';
  }

  /** Makes Mandate hang until the returned function is called. */
  freeze(): () => void {
    const { dev } = this;
    dev?.kill('SIGSTOP');
    return () => dev?.kill('SIGCONT');
  }

  addProject(rules = ''): Project {
    const project = new Project(this);
    project.write('mandate.rules.yaml', withVersion(rules));
    this.projects.push(project);
    return project;
  }

  async removeProjects(): Promise<void> {
    await Promise.all(this.projects.splice(0).map((project) => project.remove()));
  }

  async remove(): Promise<void> {
    await this.removeProjects();
    await this.stop();
    await this.cli.run(['dev', '--stop']);
    await this.cli.remove();
  }

  /** Returns the open requests whose title has a text. */
  async listRequests(text: string): Promise<InboxRow[]> {
    return (await this.cli.json<InboxRow[]>(['inbox'])).filter(({ title }) => title.includes(text));
  }

  async listUnknown(): Promise<string[]> {
    return (await this.cli.json<{ draftId: string }[]>(['inbox', '--unknown'])).map(({ draftId }) => draftId);
  }

  async findRequest(text: string): Promise<string> {
    return until(`a request about ${text}`, async () => (await this.listRequests(text))[0]?.requestId);
  }

  async decide(
    text: string,
    verdict: 'approve' | 'reject' = 'approve',
    ...options: readonly string[]
  ): Promise<string> {
    const requestId = await this.findRequest(text);
    await this.cli.json([verdict, requestId, '--reason', 'because I say so', ...options]);
    return requestId;
  }
}

/** A folder with rules, in which clients start sessions. */
export class Project {
  readonly folder = realpathSync(mkdtempSync(join(tmpdir(), 'mandate-mcp-')));
  /** The client that later sessions claim to be. */
  clientName = CLIENT.name;
  private readonly world: McpWorld;
  private readonly clients: { close(): Promise<unknown> }[] = [];

  constructor(world: McpWorld) {
    this.world = world;
  }

  write(name: string, content: string | Buffer): void {
    mkdirSync(dirname(join(this.folder, name)), { recursive: true });
    writeFileSync(join(this.folder, name), content);
  }

  read(name: string): string | undefined {
    return existsSync(join(this.folder, name)) ? readFileSync(join(this.folder, name), 'utf8') : undefined;
  }

  /** Returns the calls that the bank has received. */
  calls(): string[] {
    return this.read('calls.txt')?.trim().split('\n') ?? [];
  }

  /** Runs a command in the folder. */
  async run(args: readonly string[], env: Record<string, string> = {}, input = ''): Promise<Ended> {
    // The pipe of a session ends its process.
    if (args[0] !== 'mcp' || args[1] === 'wrap') return runHosted(args, this.createEnv(env), this.folder, input);
    const pipe = startProcess(await built(), args, this.createEnv(env), this.folder);
    pipe.closeInput(input);
    return pipe.ended();
  }

  /** Starts a session through a pipe, which does not start Mandate. */
  connect(
    args: readonly string[] = FOR_BANK,
    env: Record<string, string> = {},
    options: ClientOptions = {},
  ): Promise<Session> {
    return this.launch([...args, '--no-start'], env, options);
  }

  async launch(
    args: readonly string[],
    env: Record<string, string> = {},
    options: ClientOptions = {},
  ): Promise<Session> {
    const pipe = { command: process.execPath, args: [await built(), 'mcp', ...args], cwd: this.folder };
    return this.open(
      new StdioClientTransport({ ...pipe, env: this.createEnv(env), maxBufferSize: MAX_MESSAGE_BYTES }),
      options,
    );
  }

  /** Starts a pipe for a client that writes its lines itself. */
  async startPipe(args: readonly string[] = FOR_BANK): Promise<RawPipe> {
    const pipe = spawn(process.execPath, [await built(), 'mcp', ...args, '--no-start'], {
      cwd: this.folder,
      env: this.createEnv({}),
    });
    const exited = once(pipe, 'exit');
    const lines = createInterface(pipe.stdout);
    let errorOutput = '';
    pipe.stderr.on('data', (part: Buffer) => (errorOutput += part.toString()));
    const end = (signal?: NodeJS.Signals): Promise<unknown> => (signal ? pipe.kill(signal) : pipe.stdin.end(), exited);
    this.clients.push({ close: () => end('SIGTERM') });
    return {
      end,
      errorOutput: () => errorOutput,
      async exchange(line) {
        pipe.stdin.write(`${line}\n`);
        const [answer] = (await once(lines, 'line')) as [string];
        return (JSON.parse(answer) as { result?: { content: { text: string }[] } }).result?.content[0]?.text ?? answer;
      },
    };
  }

  /** Only a key that was created in the project reaches its servers. */
  async createKey(agent: string): Promise<string> {
    const { stdout } = await this.run(['keys', 'create', agent, '--json']);
    return (JSON.parse(stdout) as { key: string }).key;
  }

  connectOverHttp(path: string, key: string, options: ClientOptions = {}): Promise<Session> {
    const requestInit = { headers: { Authorization: `Bearer ${key}` } };
    return this.open(new StreamableHTTPClientTransport(new URL(path, this.world.page), { requestInit }), options);
  }

  async remove(): Promise<void> {
    await Promise.all(this.clients.map((client) => client.close()));
    rmSync(this.folder, { recursive: true, force: true });
  }

  private createEnv(env: Record<string, string>): Record<string, string> {
    const { PATH = '' } = process.env;
    return {
      PATH,
      HOME: join(this.folder, 'home'),
      MANDATE_DATA: this.world.cli.folder,
      ...temporalSettings(),
      ...env,
    };
  }

  private async open(transport: Transport, options: ClientOptions): Promise<Session> {
    const client = new Client({ ...CLIENT, name: this.clientName }, options);
    this.clients.push(client);
    await client.connect(transport, PATIENT);
    return {
      client,
      async call(name, input = {}, further = {}) {
        const result = await client.callTool({ name, arguments: input }, { ...PATIENT, ...further });
        return { text: toText(result), isError: result.isError === true };
      },
    };
  }
}

export interface RawPipe {
  /** Sends a call, and returns the first text of its result. */
  exchange(line: string): Promise<string>;
  errorOutput(): string;
  /** Without a signal, closes the input. */
  end(signal?: NodeJS.Signals): Promise<unknown>;
}

/** An ended process stays in the list of a container that does not reap orphans. */
export function hasEnded(pid: number): boolean {
  return /^Z?$/.test(
    spawnSync('ps', ['-o', 'stat=', '-p', String(pid)], { encoding: 'utf8' })
      .stdout.trim()
      .slice(0, 1),
  );
}

export interface Session {
  readonly client: Client;
  /** Returns what the model reads. */
  call(
    this: void,
    name: string,
    input?: Record<string, unknown>,
    options?: RequestOptions,
  ): Promise<{ text: string; isError: boolean }>;
}

function toText({ content }: CallToolResult): string {
  return content.map((part) => (part.type === 'text' ? part.text : part.type)).join('\n');
}

/** Returns the id of the request that an answer names. */
export function findRequestId({ text }: { readonly text: string }): string {
  return /request_id "([^"]+)"/.exec(text)?.[1] ?? `none in: ${text}`;
}
