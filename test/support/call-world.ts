import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Calls } from '../../src/integrations/calls/gate.ts';
import { createMandate, type Mandate as Client } from '../../src/client.ts';
import { CallAnswer, OutcomeAnswer, type CallOutcome, type ToolCallInput } from '../../src/contract/call/call.ts';
import type { ServerOptions } from '../../src/server/routes.ts';
import { startPageServer, type PageServer } from '../../src/server/server.ts';
import { getStoreLocation } from '../../src/config/config.ts';
import { openDatabase } from '../../src/store/open.ts';
import { issueAgentKey } from './agent-key.ts';
import { createCallsOn } from './call-deps.ts';
import { startMandate, type Mandate } from './mandate.ts';
import { until } from './until.ts';
import { withVersion } from './with-version.ts';

export { createCallsOn };

type StartOptions = NonNullable<Parameters<typeof startMandate>[0]> & {
  /** The text of the rules file. Default: every call asks ana. */
  readonly rules?: string;
  readonly server?: Partial<ServerOptions>;
};

/** A running Mandate with its API and a key of the agent `support`. */
export class CallWorld {
  readonly mandate: Mandate;
  readonly client: Client;
  readonly key: string;
  readonly calls: Calls;
  private readonly rulesFile: string;
  private readonly options: Partial<ServerOptions>;
  private server: PageServer | undefined;
  private port = 0;

  private constructor(mandate: Mandate, key: string, options: Partial<ServerOptions>) {
    this.mandate = mandate;
    this.client = createMandate(mandate.client);
    this.key = key;
    this.options = options;
    this.rulesFile = join(mandate.folder, 'mandate.rules.yaml');
    this.calls = createCallsOn(mandate, this.rulesFile);
  }

  static async start({ rules = '', server = {}, ...options }: StartOptions = {}): Promise<CallWorld> {
    const mandate = await startMandate({ roles: ['worker'], approvalRules: {}, ...options });
    const world = new CallWorld(mandate, await issueAgentKey(mandate.store, 'support'), server);
    world.writeRules(rules);
    await world.startServer();
    return world;
  }

  get url(): string {
    return `http://127.0.0.1:${this.port}`;
  }

  writeRules(text: string): void {
    writeFileSync(this.rulesFile, withVersion(text));
  }

  /** Makes all tools idle, so that the next call with facts neither waits nor has to look them up again. */
  async clearTurns(): Promise<void> {
    const database = await openDatabase(getStoreLocation(this.mandate.config));
    try {
      await database.write((tx) => tx.deleteFrom('tool_turns').execute());
    } finally {
      await database.close();
    }
  }

  /** Starts the server, at the same address after `stopServer`. */
  async startServer(): Promise<void> {
    const { mandate, client, calls } = this;
    const options: ServerOptions = {
      store: mandate.store,
      mandate: client,
      cancelStandingApproval: () => Promise.resolve(undefined),
      operators: undefined,
      loadRules: calls.loadRules,
      log: () => undefined,
      calls,
      ...this.options,
    };
    this.server = await startPageServer(options, '127.0.0.1', this.port);
    this.port = this.server.port;
  }

  async stopServer(): Promise<void> {
    await this.server?.close();
    this.server = undefined;
  }

  async stop(): Promise<void> {
    await this.stopServer();
    await this.mandate.stop();
  }

  /** Sends a text or JSON to a path below `/api`. */
  post(
    path: string,
    body: unknown,
    { key = this.key, signal }: { key?: string; signal?: AbortSignal } = {},
  ): Promise<Response> {
    return fetch(`${this.url}/api${path}`, {
      method: 'POST',
      headers: { Authorization: `Bearer ${key}` },
      body: typeof body === 'string' ? body : JSON.stringify(body),
      ...(signal !== undefined && { signal }),
    });
  }

  /** Sends a call with a new attempt, unless it has one or `undefined`. It doesn't wait for its tool's turn. */
  async call(call: ToolCallInput, signal?: AbortSignal): Promise<CallAnswer> {
    if (call.context !== undefined) await this.clearTurns();
    return CallAnswer.parse(await this.send('/calls', { attempt: randomUUID(), ...call }, signal));
  }

  async report(id: string, outcome: CallOutcome): Promise<OutcomeAnswer> {
    return OutcomeAnswer.parse(await this.send(`/calls/${id}/outcome`, outcome));
  }

  /** Sends the same body again while the server is unavailable, as clients do. */
  private async send(path: string, body: unknown, signal?: AbortSignal): Promise<unknown> {
    const response = await until('an answer', async () => {
      const each = await this.post(path, body, signal && { signal });
      return each.status !== 503 && each;
    });
    if (!response.ok) throw new Error(`${response.status}: ${await response.text()}`);
    return response.json();
  }
}
