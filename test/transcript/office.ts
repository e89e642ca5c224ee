import { createMandate, type Mandate as Client, type TranscriptEntry } from '../../src/client.ts';
import { cancelStandingRequest } from '../../src/client/standing-approval.ts';
import { PINS_FILE } from '../../src/contract/dispatch/mcp-server.ts';
import type { ServerOptions } from '../../src/server/routes.ts';
import { startPageServer, type PageServer } from '../../src/server/server.ts';
import { BANK_COMMAND } from '../integrations/mcp/runs/bank.ts';
import { castVote } from '../support/cast-vote.ts';
import { PageWorld } from '../support/page-world.ts';
import { tokenFor } from '../support/tokens.ts';
import { until } from '../support/until.ts';
import { startChatModel, type Call, type ChatModel, type Step } from '../workflows/built-in-agent/chat-model.ts';
import { Run, World } from '../workflows/workflow-agent/world.ts';

/** Sam starts the job, Ana approves it and Otto owns it. Gus is the operator, and Ida the auditor. */
const PEOPLE = ['sam', 'ana', 'otto', 'gus', 'ida'] as const;
export type Person = (typeof PEOPLE)[number];
export const ROLES = { operators: [{ id: 'gus' }], auditors: [{ id: 'ida' }] };

const TEXT = { type: 'string' };
const INTEGER = { type: 'integer' };
const inputSchema = {
  type: 'object',
  properties: { to: TEXT, says: TEXT, error: TEXT, fault: TEXT, path: TEXT, until: TEXT, amount: INTEGER },
};

const JOB = {
  name: 'pay',
  inputs: { job: { type: 'string' } },
  stages: [
    {
      kind: 'agent',
      name: 'work',
      agent: { id: 'payer', workflow: 'built-in', objective: 'Do {{inputs.job}}.', timeoutSeconds: 3_600 },
      plan: { agent: true, exact: true, replan: true, recheck: false, approval: { approvers: [{ id: 'ana' }] } },
      actions: [{ kind: 'bank/pay', approval: 'rules' }],
      reads: ['bank', 'vault'],
    },
  ],
};

const RULES = `version: 2
allow: [{ tool: bank/pay }]
deny:
  - { tool: [bank/pay, bank/balance], when: "input.to == 'mallory'", because: Mallory is blocked }
`;

const FILES = {
  'pay.json': JSON.stringify(JOB),
  'tools.json': JSON.stringify(['balance', 'pay'].map((name) => ({ name, inputSchema }))),
  [PINS_FILE]: JSON.stringify(
    Object.fromEntries(['bank/balance', 'bank/pay', 'vault/balance'].map((name) => [name, { inputSchema }])),
  ),
  'mandate.rules.yaml': RULES,
  'diary.txt': 'The Okapi is overdrawn.',
};

export const pay = (to: string, amount = 5): Call => ['bank__pay', { to, amount }];
export const look = (input: object): Call => ['bank__balance', { to: 'us', ...input }];
export const end = (name: string, text: string): Call => [name, { text }];

/** Returns a step at which the model waits until it's released. */
export function hold(answer: string | readonly Call[]): { step: Step; release: () => void } {
  let isHeld = true;
  return { step: () => until('the release', () => !isHeld).then(() => answer), release: () => void (isHeld = false) };
}

/** A team server on which the built-in agent pays bills. The results of the server `vault` aren't kept. */
export class Office extends World {
  url = '';
  pages!: PageWorld;
  chat!: ChatModel;
  readonly tokens = {} as Record<Person, string>;
  private server!: PageServer;

  override async open({ env }: { env?: Record<string, string> } = {}): Promise<void> {
    this.chat = await startChatModel();
    const bank = { command: BANK_COMMAND, stateless: true, read: ['balance'] };
    const mcp = { bank: { ...bank, actions: ['pay'] }, vault: { ...bank, keepResults: false } };
    const pipelines = [{ name: 'pay', file: 'pay.json', starters: [{ id: 'sam' }], owners: [{ id: 'otto' }] }];
    await super.open({
      roles: ['worker', 'executor', 'models'],
      config: { ...ROLES, model: this.chat.settings, mcp, pipelines },
      files: FILES,
      env: { MANDATE_TRUST_NAMESPACE: 'no', ...env },
    });
    const { store, client } = this.mandate;
    for (const person of PEOPLE) this.tokens[person] = await tokenFor(store, person);
    const options: ServerOptions = {
      ...ROLES,
      store,
      mandate: this.client,
      cancelStandingApproval: (id) => cancelStandingRequest(client, id),
      log: () => undefined,
    };
    this.server = await startPageServer(options, '127.0.0.1', 0);
    this.url = `http://127.0.0.1:${this.server.port}`;
    this.pages = new PageWorld(store, options);
  }

  as(person: Person): Client {
    return createMandate({ url: this.url, token: this.tokens[person] });
  }

  async startJob(steps: Step[], more: { dryRun?: true } = {}): Promise<Run> {
    const inputs = { job: this.chat.addJob(steps).name };
    const { runId } = await this.as('sam').start({ pipeline: 'pay', inputs, requester: 'sam', ...more });
    return new Run(this, runId);
  }

  async approve(run: Run): Promise<void> {
    await castVote(this.as('ana'), await run.request(), { verdict: 'approve' });
  }

  async read(run: Run, person: Person = 'otto'): Promise<readonly TranscriptEntry[]> {
    return (await this.as(person).transcript(run.id)).entries;
  }

  async waitForEntries(run: Run, count: number): Promise<void> {
    await until('the entries', async () => (await this.read(run)).length >= count);
  }

  async readPage(person: Person, path: string): Promise<string> {
    return (await this.pages.get(path, await this.pages.signIn(person))).text();
  }

  override async close(): Promise<void> {
    await this.server.close();
    await super.close();
    this.chat.close();
  }
}
