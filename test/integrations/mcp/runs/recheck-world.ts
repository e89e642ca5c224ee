import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { PINS_FILE } from '../../../../src/contract/dispatch/mcp-server.ts';
import type { MandateOptions } from '../../../support/open-mandate.ts';
import { tool } from '../../../workflows/workflow-agent/model.ts';
import { ANA, World, type Run } from '../../../workflows/workflow-agent/world.ts';
import { BANK_COMMAND, listBankCalls } from './bank.ts';
import { act, someone } from './crm-world.ts';
import { CRM_COMMAND, CRM_SETTINGS, pinCrm } from './crm.ts';

const FIELDS = ['to', 'fault', 'path', 'until'].map((name) => [name, { type: 'string' }]);
const inputSchema = { type: 'object', properties: Object.fromEntries(FIELDS) };
export const TOOLS = ['balance', 'changed', 'pay'].map((name) => ({ name, inputSchema }));
const SERVERS = {
  bank: { command: BANK_COMMAND, read: ['balance'], actions: ['pay'], stateless: true },
  vault: { command: BANK_COMMAND, read: ['balance', 'changed'], keepResults: false },
  crm: { command: CRM_COMMAND, ...CRM_SETTINGS },
};

export const keepPlan = () => tool('send', { type: 'keep_plan', reason: 'It is only noise' });
export const clearPlan = () => tool('send', { type: 'clear_plan' });

export interface Job {
  readonly run: Run;
  /** Names the account, and the file with its balance. */
  readonly to: string;
  readonly setBalance: (text: string) => void;
  readonly listCalls: () => string[];
}

/** Workflow agents whose plans rest on a balance that a test can change. */
export class RecheckWorld extends World {
  protected override readonly kinds = { names: [], module: new URL(import.meta.url) };

  async openBank(options: MandateOptions = {}): Promise<void> {
    const pins = ['bank', 'vault'].flatMap((server) => TOOLS.map(({ name }) => [`${server}/${name}`, { inputSchema }]));
    const files = {
      'tools.json': JSON.stringify(TOOLS),
      [PINS_FILE]: JSON.stringify({ ...Object.fromEntries(pins), ...JSON.parse(pinCrm('crm')) }),
      'mandate.rules.yaml': 'version: 2\nallow: [{ tool: bank/pay }]\n',
    };
    await this.open({ ...options, config: { mcp: SERVERS }, files });
    await this.startWorker();
  }

  startRun(id = 'oncall'): Promise<Run> {
    const plan = { agent: true, exact: true, replan: true, approval: ANA } as const;
    return this.start({
      agent: { id },
      stage: { plan, reads: Object.keys(SERVERS), actions: [{ kind: 'bank/pay', approval: 'rules' }] },
    });
  }

  /** Returns a run whose plan waits for its decision. */
  async plan({ read = 'bank/balance', balance = 'open', input = {}, agent = 'oncall' } = {}): Promise<Job> {
    const to = someone();
    const setBalance = (text: string) => writeFileSync(path.join(this.folder, to), text);
    setBalance(balance);
    const run = await this.startRun(agent);
    const prompt = await (await run.next()).step(tool('read', read, { to, fault: 'file', path: to, ...input }));
    (await prompt.step(act('bank/pay', { to }))).finish();
    await run.request();
    const listCalls = () =>
      listBankCalls(this.folder).flatMap((line) => (line.includes(to) ? line.split(' ').slice(0, 1) : []));
    return { run, to, setBalance, listCalls };
  }

  /** Changes the balance, approves the plan, and returns the model's first request in the turn about that. */
  async approveChanged({ run, setBalance }: Job, balance = 'frozen', turn = 2) {
    setBalance(balance);
    await run.decide('approve');
    return run.nextInTurn(turn);
  }

  async readAgent({ agentId }: Run) {
    return (await this.mandate.store.agents.get(agentId))!;
  }
}
