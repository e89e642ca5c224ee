import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import type { MandateOptions } from '../../../support/open-mandate.ts';
import { until } from '../../../support/until.ts';
import { tool } from '../../../workflows/workflow-agent/model.ts';
import { World, type Run, type Setup } from '../../../workflows/workflow-agent/world.ts';

export const BANK_TOKEN = 'open-sesame-for-the-bank';
export const RULES = `version: 2
extends: built-in
deny:
  - { tool: bank/balance, when: has(input.to) && input.to == 'ceo', because: that account is private }
ask:
  - { tool: bank/balance, when: has(input.to) && input.to == 'cfo', because: that account is sensitive }
allow:
  - { tool: bank/metered, budget: { sum: input.amount, max: 5, per: 24h } }
`;

const command = ['node', fileURLToPath(new URL('../fixtures/bank.mjs', import.meta.url))];
const FIELDS = ['to', 'fault', 'error', 'path', 'sql'].map((name) => [name, { type: 'string' }]);
export const ARGUMENTS = {
  type: 'object',
  properties: { ...Object.fromEntries(FIELDS), amount: { type: 'integer' }, bytes: { type: 'integer' } },
};
const TOOLS = ['balance', 'metered', 'pay', 'changed'].map((name) => ({ name, inputSchema: ARGUMENTS }));
const SERVERS = {
  bank: {
    command,
    credentials: ['BANK_TOKEN'],
    read: ['balance', 'metered', 'changed'],
    actions: ['pay'],
    errors: ['^balance unmarked'],
    returnedError: 'failed',
  },
  // Its crashes and timeouts don't disturb the other tests.
  shaky: { command, read: ['balance'], timeoutSeconds: 2 },
  gone: { command: ['no-such-mcp-server'], read: ['balance'] },
};

export function read(input: object, name = 'bank/balance') {
  return tool('read', name, input);
}

/** A workflow agent whose stage reads with the scriptable server. */
export class ReadWorld extends World {
  async openBank(options: MandateOptions = {}): Promise<void> {
    const pins = Object.keys(SERVERS).flatMap((server) =>
      TOOLS.map(({ name }) => {
        const inputSchema =
          name === 'changed'
            ? { ...ARGUMENTS, properties: { ...ARGUMENTS.properties, removed: { type: 'string' } } }
            : ARGUMENTS;
        return [`${server}/${name}`, { description: `The pinned ${name}.`, inputSchema }];
      }),
    );
    const files = {
      'tools.json': JSON.stringify(TOOLS),
      'mandate.mcp.json': JSON.stringify(Object.fromEntries(pins)),
      'mandate.rules.yaml': RULES,
    };
    process.env['BANK_TOKEN'] = BANK_TOKEN;
    await this.open({ ...options, config: { mcp: SERVERS }, files, env: { BANK_TOKEN } });
    delete process.env['BANK_TOKEN'];
    await this.startWorker();
  }

  startReading({ stage, ...setup }: Setup = {}): Promise<Run> {
    const actions = [{ kind: 'bank/pay', approval: 'rules' as const }];
    return this.start({ ...setup, stage: { reads: ['bank'], actions, ...stage } });
  }

  /** Returns the calls that the servers have received for an account. */
  listCalls(to: string): string[] {
    const file = path.join(this.folder, 'calls.txt');
    const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : [];
    return lines.filter((line) => line.includes(` ${to} `));
  }

  async listReads(run: Run) {
    return (await run.entries('agent.event')).filter(({ event }) => event === 'read');
  }

  async readTurn(run: Run) {
    return (await this.mandate.store.agents.get(run.agentId))?.workflowTurn;
  }

  async waitForHold(run: Run): Promise<void> {
    await until('a held read', async () => (await this.readTurn(run))?.heldRead);
  }
}
