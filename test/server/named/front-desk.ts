import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { createMandate, type Mandate as Client } from '../../../src/client.ts';
import { createApiAccessProof } from '../../../src/client/prove-order.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import type { ServerOptions } from '../../../src/server/routes.ts';
import { startPageServer, type PageServer } from '../../../src/server/server.ts';
import { issueStartKey } from '../../support/agent-key.ts';
import { aGate } from '../../support/pipelines.ts';
import { tokenFor } from '../../support/tokens.ts';
import { Offboarding } from '../../workflows/plan/offboarding.ts';
import { Run } from '../../workflows/workflow-agent/world.ts';

const PEOPLE = ['gus', 'ana', 'sam', 'tom', 'eve'] as const;
type Person = (typeof PEOPLE)[number];

const OFFBOARD = {
  name: 'offboard',
  title: 'Offboard {{inputs.employee}}',
  inputs: { employee: { type: 'string' }, password: { type: 'string', default: 'none' } },
  stages: [
    {
      kind: 'agent',
      name: 'work',
      agent: { id: 'oncall', workflow: 'oncall', objective: 'Offboard {{inputs.employee}}.' },
      plan: { agent: true, exact: true, replan: true, approval: { approvers: [{ id: 'ana' }, { id: 'tom' }] } },
      actions: [{ kind: 'transfer_files', approval: 'none' }],
    },
  ],
};

const ERASURE = {
  name: 'erasure',
  description: "Erases a customer's data once Ana has approved it.",
  inputs: {
    customer: { type: 'number', description: "The number on the customer's invoices" },
    request_text: { type: 'string', description: 'What the customer wrote' },
    region: { type: 'string', choices: ['EU', 'US'] },
    notify: { type: 'boolean', default: true },
    days: { type: 'number', default: 30 },
    ticket: { type: 'string', pattern: 'T-*', default: 'T-{{run.requester}}' },
  },
  stages: [aGate({ approvers: [{ id: 'ana' }] })],
};
export const ERASURE_INPUTS = { customer: 42, request_text: 'Forget me', region: 'EU' };

const FILES = {
  offboard: OFFBOARD,
  erasure: ERASURE,
  single: { name: 'single', stages: ERASURE.stages },
  broken: { name: 'broken', stages: [] },
};

/**
 * A team's server with listed pipelines. Gus operates it, Ana approves, and Eve only has an account. Sam, Tom and the
 * start keys `helpdesk` and `portal` are starters.
 */
export class FrontDesk extends Offboarding {
  url = '';
  options!: ServerOptions;
  readonly tokens = {} as Record<Person, string>;
  readonly keys = { helpdesk: '', portal: '' };
  /** The `run_ended` and `run_failed` events that the webhook has received. */
  readonly ends: { run: string; details: JsonObject }[] = [];
  private server!: PageServer;
  private readonly webhook = createServer((request, response) => {
    void json(request).then((event) => {
      this.ends.push((event as { data: FrontDesk['ends'][number] }).data);
      return response.end();
    });
  });

  override async open(): Promise<void> {
    await once(this.webhook.listen(0, '127.0.0.1'), 'listening');
    const operators = [{ id: 'gus' }];
    const starters = ['sam', 'tom', 'helpdesk', 'portal'].map((id) => ({ id }));
    const pipelines = Object.keys(FILES).map((name) => {
      return { name, file: `${name}.json`, starters, maxOpenRuns: name === 'single' ? 1 : 50 };
    });
    await super.open({
      config: { operators, pipelines, routes: { run_ended: ['tickets'], run_failed: ['tickets'] } },
      files: Object.fromEntries(Object.entries(FILES).map(([name, each]) => [`${name}.json`, JSON.stringify(each)])),
      env: {
        MANDATE_TRUST_NAMESPACE: 'no',
        MANDATE_NOTIFY_WEBHOOKS: `tickets http://127.0.0.1:${(this.webhook.address() as AddressInfo).port}/`,
        MANDATE_NOTIFY_SECRET: `whsec_${Buffer.alloc(32, 7).toString('base64')}`,
      },
    });
    const { store } = this.mandate;
    for (const person of PEOPLE) this.tokens[person] = await tokenFor(store, person);
    for (const name of ['helpdesk', 'portal'] as const) this.keys[name] = await issueStartKey(store, name);
    const cancelStandingApproval = async () => undefined;
    this.options = { store, mandate: this.client, operators, cancelStandingApproval, log: () => undefined };
    this.server = await startPageServer(this.options, '127.0.0.1', 0);
    this.url = `http://127.0.0.1:${this.server.port}`;
  }

  /** Returns a person's client for the API. */
  as(person: Person): Client {
    return createMandate({ url: this.url, token: this.tokens[person] });
  }

  proof(person: Person): string {
    return createApiAccessProof(this.tokens[person]);
  }

  /** Posts a body, or gets the path without one. */
  async send(bearer: string, path: string, body?: object): Promise<{ status: number; body: object }> {
    const post = body && { method: 'POST', body: JSON.stringify(body) };
    const response = await fetch(`${this.url}/api${path}`, { headers: { Authorization: `Bearer ${bearer}` }, ...post });
    return { status: response.status, body: (await response.json()) as object };
  }

  async startByName(bearer: string, name: string, inputs: object): Promise<Run> {
    const runId = `${name}-${randomUUID()}`;
    const { status, body } = await this.send(bearer, `/pipelines/${name}/runs`, { runId, inputs });
    if (status !== 200 && status !== 202) throw new Error(JSON.stringify(body));
    return new Run(this, runId);
  }

  override async close(): Promise<void> {
    await this.server.close();
    await super.close();
    this.webhook.close().closeAllConnections();
  }
}
