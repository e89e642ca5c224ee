import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createMandate, type Mandate as Client } from '../../src/client.ts';
import type { InboxRow } from '../../src/contract/approval/inbox-row.ts';
import { actionWorkflowId } from '../../src/contract/ids.ts';
import { startPageServer, type PageServer } from '../../src/server/server.ts';
import { createCallsOn } from './call-world.ts';
import { castVote } from './cast-vote.ts';
import { startMandate, type Mandate } from './mandate.ts';
import { until } from './until.ts';
import { withVersion } from './with-version.ts';

const SECRET = 'secret-of-the-hooks';

interface Sender {
  readonly client?: string;
  readonly session?: string;
  readonly secret?: string;
  readonly isAttended?: boolean;
  readonly isVisitor?: boolean;
  readonly signal?: AbortSignal;
}

/** A project whose coding agents send their calls to a running Mandate. */
export class HookWorld {
  readonly mandate: Mandate;
  readonly client: Client;
  readonly project = mkdtempSync(join(tmpdir(), 'mandate-calls-'));
  private server: PageServer;

  private constructor(mandate: Mandate, server: PageServer) {
    this.mandate = mandate;
    this.client = createMandate(mandate.client);
    this.server = server;
  }

  static async start(): Promise<HookWorld> {
    const mandate = await startMandate();
    return new HookWorld(mandate, await startPage(mandate));
  }

  async restartServer(): Promise<void> {
    await this.server.close();
    this.server = await startPage(this.mandate);
  }

  async stop(): Promise<void> {
    await this.server.close();
    await this.mandate.stop();
    rmSync(this.project, { recursive: true });
  }

  /** Sets how long a call waits for an approval. */
  waitFor(time: string): void {
    this.writeRules(`wait: ${time}\ndeny: [skip-checks]\nask: [publish]\n`);
  }

  writeRules(text: string): void {
    writeFileSync(join(this.project, 'mandate.rules.yaml'), withVersion(text));
  }

  /** Sends the text of a message, and returns the answer or the status of a failure. */
  async send(
    text: string,
    { client = 'claude', secret = SECRET, isAttended, isVisitor, signal }: Sender = {},
  ): Promise<string> {
    const answer = await fetch(`http://127.0.0.1:${this.server.port}/agent-calls`, {
      method: 'POST',
      headers: {
        Authorization: `Bearer ${secret}`,
        'X-Agent-Client': client,
        ...(isAttended === true && { 'X-Agent-Attended': '1' }),
        ...(isVisitor === true && { 'X-Agent-Visitor': '1' }),
      },
      body: text,
      ...(signal !== undefined && { signal }),
    });
    return answer.ok ? answer.text() : String(answer.status);
  }

  /** Sends a call of a shell command. */
  call(command: string, sender: Sender = {}): Promise<string> {
    const { session = 's1' } = sender;
    // Models describe the same call differently each time.
    const input = { command, description: session };
    return this.send(
      JSON.stringify({ session_id: session, cwd: this.project, tool_name: 'Bash', tool_input: input }),
      sender,
    );
  }

  /** Sends another event of a session. */
  event(name: string, sender: Sender = {}): Promise<string> {
    const { session = 's1' } = sender;
    return this.send(JSON.stringify({ session_id: session, cwd: this.project, hook_event_name: name }), sender);
  }

  /** Returns the open request about a command. */
  requestAbout(command: string): Promise<InboxRow> {
    return until(`a request about ${command}`, async () =>
      (await this.client.inbox()).find(({ title }) => title === command),
    );
  }

  /** Decides the open request about a command, and returns its id. */
  async decide(command: string, verdict: 'approve' | 'reject', edits?: { allowed_for: string }): Promise<string> {
    const { requestId } = await this.requestAbout(command);
    const decision = { by: 'ana', verdict, reason: 'because I say so' };
    await castVote(this.client, requestId, { ...decision, ...(edits !== undefined && { edits }) });
    return requestId;
  }

  /** Deletes the ended workflow of a request, as Temporal does after the retention. */
  async deleteWorkflow(requestId: string): Promise<void> {
    const workflow = this.mandate.client.workflow.getHandle(actionWorkflowId(requestId));
    // An approved call would wait for its claim.
    await workflow.cancel().catch(() => undefined);
    await workflow.result();
    const { workflowService, options } = this.mandate.client;
    const { workflowId } = workflow;
    await workflowService.deleteWorkflowExecution({
      namespace: options.namespace,
      workflowExecution: { workflowId },
    });
    await until('the deletion', () =>
      workflow.describe().then(
        () => false,
        () => true,
      ),
    );
  }
}

function startPage(mandate: Mandate): Promise<PageServer> {
  return startPageServer(
    {
      store: mandate.store,
      mandate: createMandate(mandate.client),
      cancelStandingApproval: () => Promise.resolve(undefined),
      operators: undefined,
      calls: createCallsOn(mandate),
      agentCalls: { hookSecret: SECRET, user: 'ana', env: process.env },
    },
    '127.0.0.1',
    0,
  );
}
