import { PINS_FILE } from '../../../src/contract/dispatch/mcp-server.ts';
import { BANK_COMMAND } from '../../integrations/mcp/runs/bank.ts';
import type { Call, Step } from './chat-model.ts';

const TEXT = { type: 'string' };
const INTEGER = { type: 'integer' };
const inputSchema = {
  type: 'object',
  properties: { to: TEXT, fault: TEXT, path: TEXT, bytes: INTEGER, amount: INTEGER },
};

/** They go beside the configuration file. */
export const BANK_FILES = {
  'tools.json': JSON.stringify(['balance', 'pay'].map((name) => ({ name, inputSchema }))),
  [PINS_FILE]: JSON.stringify({ 'bank/balance': { inputSchema }, 'bank/pay': { inputSchema } }),
  'mandate.rules.yaml': 'version: 2\nallow: [{ tool: bank/pay }]\n',
  // As long as a read may be, with three bytes for each character.
  'japanese.txt': '請求書の支払期限。'.repeat(5_500),
};

export const BANK = { command: BANK_COMMAND, stateless: true, read: ['balance'], actions: ['pay'] };

export const pay = (to: string, amount = 5): Call => ['bank__pay', { to, amount }];
export const look = (input: object): Call => ['bank__balance', input];
export const end = (name: string, text: string): Step => [[name, { text }]];
export const READ_JAPANESE = look({ fault: 'file', path: 'japanese.txt' });

export function planPayments({ replan = true, recheck = false } = {}) {
  return {
    plan: { agent: true as const, exact: true, replan, recheck, approval: { approvers: [{ id: 'ana' }] } },
    actions: [{ kind: 'bank/pay', approval: 'rules' as const }],
    reads: ['bank'],
  };
}
