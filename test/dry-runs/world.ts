import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { Client as TemporalClient } from '@temporalio/client';
import Sqlite from 'libsql';
import { createReadActivities } from '../../src/activities/read-activities.ts';
import { createMandate, type Mandate as Client } from '../../src/client.ts';
import { registerDirectReads } from '../../src/client/read-from-worker.ts';
import { PINS_FILE } from '../../src/contract/dispatch/mcp-server.ts';
import type { ServerOptions } from '../../src/server/routes.ts';
import { startPageServer } from '../../src/server/server.ts';
import { startModel } from '../agents/support/model.ts';
import { startMandate } from '../support/mandate.ts';
import { createPipelineFolder, type PipelineFolder } from '../support/named-pipelines.ts';
import { PageWorld } from '../support/page-world.ts';
import { startReceiver } from '../support/receiver.ts';
import { tokenFor } from '../support/tokens.ts';

const PROGRAM = new URL('../integrations/mcp/fixtures/records.mjs', import.meta.url);
const ACTIONS = ['erase', 'refund', 'rename', 'close'];

export const FACT = 'zebra-crossing';
export const ONLY_READ = 'Elm Street';

export type Call = readonly [name: string, input: object];

export const CALLS = {
  read: ['crm__get_customer', { name: 'anna' }],
  deniedRead: ['crm__get_notes', { name: 'anna' }],
  /** Has a key and a budget. */
  allowed: ['crm__refund', { name: 'anna' }],
  withoutKey: ['crm__close', { name: 'anna' }],
  /** Has a fact. */
  asked: ['crm__rename', { name: 'anna' }],
  denied: ['crm__erase', { name: 'anna' }],
  question: ['ask_person', { text: 'Which Anna do you mean?' }],
  giveUp: ['give_up', { text: 'There is no such customer.' }],
} as const satisfies Record<string, Call>;

export const EXPLANATION = 'I have looked after Anna.';

export const JOB = {
  name: 'care',
  title: 'Look after {{inputs.customer}}',
  inputs: { customer: { type: 'string' } },
  objective: 'Look after {{inputs.customer}}.',
  reads: ['crm'],
  actions: ACTIONS.map((name) => `crm/${name}`),
  approvers: ['ana'],
  runIfAllowed: true,
};

const RULES = `version: 2
facts:
  customer: { fetch: get_customer, with: { name: input.name } }
deny:
  - { tool: erase|get_notes, because: customers are kept }
ask:
  - { tool: rename, show: { Tier: context.customer.tier }, approvers: [ana] }
allow:
  - { tool: refund, budget: { max: 5, per: 24h } }
  - { tool: close|get_customer }
`;

/** A model that makes one of `calls` in each reply of a turn, and then ends with its explanation. */
export async function startScriptedModel() {
  const script = { calls: [] as readonly Call[], asked: 0, held: Promise.resolve() };
  const server = await startModel(async (replies, body) => {
    script.asked += 1;
    await script.held;
    const [name, input] = script.calls[replies] ?? ['finish', { text: EXPLANATION }];
    const calls = [{ id: `call_${replies}`, type: 'function', function: { name, arguments: JSON.stringify(input) } }];
    const choices = [{ finish_reason: 'stop', message: { role: 'assistant', tool_calls: calls } }];
    return {
      status: 200,
      body: { choices, usage: { prompt_tokens: Math.ceil(body.length / 3), completion_tokens: 9 } },
    };
  });
  return Object.assign(script, {
    url: `${server.url}/v1`,
    close: () => server.close(),
    /** Delays all replies until the returned function is called. */
    hold(): () => void {
      let release = (): void => undefined;
      script.held = new Promise((resolve) => (release = resolve));
      return release;
    },
  });
}

/** Creates a project with the job `care`. Olga operates, Owen owns the job, Sam may start it, and Ana approves. */
export async function createProject(modelUrl: string, config: object = {}): Promise<PipelineFolder> {
  const tools: { name: string }[] = (await import(PROGRAM.href)).RECORD_TOOLS;
  const actions = ACTIONS.map((tool) => (tool === 'refund' ? { tool, key: ['name'] } : tool));
  const command = [process.execPath, fileURLToPath(PROGRAM)];
  const customer = JSON.stringify({ tier: FACT, address: ONLY_READ });
  return createPipelineFolder({
    'mandate.yaml': {
      model: { url: modelUrl, name: 'scripted' },
      mcp: { crm: { command, stateless: true, read: ['get_customer', 'get_notes'], actions } },
      ...config,
    },
    [PINS_FILE]: JSON.stringify(Object.fromEntries(tools.map(({ name, ...pin }) => [`crm/${name}`, pin]))),
    'mandate.rules.yaml': RULES,
    'care.yaml': JOB,
    'anna.json': JSON.stringify({ content: [{ type: 'text', text: customer }] }),
  });
}

/** Returns the tools that have changed something. */
export function listEffects(project: PipelineFolder): string[] {
  const file = project.locate('crm.jsonl');
  const lines = existsSync(file) ? readFileSync(file, 'utf8').trim().split('\n') : [];
  return lines.map((line) => (JSON.parse(line) as { tool: string }).tool).filter((tool) => ACTIONS.includes(tool));
}

const PEOPLE = ['olga', 'owen', 'sam', 'ana'] as const;
export type Person = (typeof PEOPLE)[number];

// Each has rows once a real run has asked, acted or notified.
const TABLES = [
  'requests',
  'proposals',
  'effect_claims',
  'action_keys',
  'action_digests',
  'listed_steps',
  'budget_uses',
  'call_log',
  'decisions',
  'rejections',
  'limiter_leases',
  'locks',
];

export type Team = Awaited<ReturnType<typeof openTeam>>;

/** Starts a team's server for that project, with a channel for every run's end. */
export async function openTeam() {
  const [model, receiver] = [await startScriptedModel(), await startReceiver()];
  const operators = [{ id: 'olga' }];
  const project = await createProject(model.url, {
    operators,
    pipelines: [
      {
        name: 'care',
        file: 'care.yaml',
        starters: [{ id: 'sam' }, { id: 'portal' }],
        owners: [{ id: 'owen' }],
        maxOpenRuns: 1,
      },
    ],
    routes: { run_ended: ['tickets'], run_failed: ['tickets'] },
  });
  const env = {
    MANDATE_CONFIG: project.config,
    MANDATE_TRUST_NAMESPACE: 'no',
    MANDATE_NOTIFY_WEBHOOKS: `tickets ${receiver.url}/ok`,
    MANDATE_NOTIFY_SECRET: receiver.env['MANDATE_WEBHOOK_SECRET'] ?? '',
  };
  const mandate = await startMandate({ env, roles: ['worker', 'executor', 'models'] });
  const { store, client } = mandate;
  const tokens = {} as Record<Person, string>;
  for (const person of PEOPLE) tokens[person] = await tokenFor(store, person);
  // As in `mandate serve`, the server reads from the database.
  const serversClient = new TemporalClient({ ...client.options, connection: client.connection });
  registerDirectReads(serversClient, createReadActivities({ store }));
  const options: ServerOptions = {
    store,
    mandate: createMandate(serversClient),
    operators,
    cancelStandingApproval: async () => undefined,
    log: () => undefined,
  };
  const server = await startPageServer(options, '127.0.0.1', 0);
  const url = `http://127.0.0.1:${server.port}`;
  const pages = new PageWorld(store, options);
  const file = path.join(mandate.folder, 'mandate.db');

  function query<Row>(statement: string): Row[] {
    const database = new Sqlite(file, { timeout: 30_000 });
    try {
      return database.prepare(statement).all() as Row[];
    } finally {
      database.close();
    }
  }

  return {
    mandate,
    model,
    project,
    env,
    tokens,
    url,
    pages,
    file,
    query,
    /** Returns a person's client for the API. */
    as: (person: Person): Client => createMandate({ url, token: tokens[person] }),

    /** Opens the form as Sam, and returns a function that sends it. */
    async openForm() {
      const cookie = await pages.signIn('sam');
      const html = await (await pages.get('/pipelines/care', cookie)).text();
      const hidden = [...html.matchAll(/<input type="hidden" name="(\w+)" value="([^"]*)"/g)];
      const fields = {
        ...Object.fromEntries(hidden.map(([, name, value]) => [name, value])),
        'inputs.customer': 'anna',
      };
      return (more: Record<string, string> = {}) => pages.send('/pipelines/care', { ...fields, ...more }, cookie);
    },

    /** Returns everything that only a real run may leave behind. */
    listTraces(): string[] {
      const filled = TABLES.filter((table) => query(`select 1 from ${table} limit 1`).length > 0);
      const notices = query<{ notification: string }>('select notification from notices')
        .map(({ notification }) => JSON.parse(notification) as { class: string; run: string })
        .filter(({ run }) => run.startsWith('care-'));
      const counted = query('select 1 from tallies where allowed + asked + denied > 0').map(() => 'tallies');
      return [...filled, ...notices.map((each) => each.class), ...counted, ...listEffects(project)];
    },

    async close(): Promise<void> {
      await server.close();
      await mandate.stop();
      model.close();
      await receiver.close();
      await project.remove();
    },
  };
}
