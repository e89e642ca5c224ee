import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { PINS_FILE } from '../../../../src/contract/dispatch/mcp-server.ts';

export const BANK_COMMAND = [process.execPath, fileURLToPath(new URL('../fixtures/bank.mjs', import.meta.url))];

const TEXTS = ['to', 'fault', 'until', 'error', 'says', 'tenant', 'path', 'sql'];
const FIELDS = { ...Object.fromEntries(TEXTS.map((name) => [name, { type: 'string' }])), amount: { type: 'number' } };

/** Gives the bank in a folder tools that declare their arguments. `more` adds fields to each. */
export function declareTools(folder: string, more: object = {}, moreTools: string[] = []) {
  const inputSchema = { type: 'object', properties: { ...FIELDS, ...more } };
  const tools = ['pay', 'file', 'note', 'book', 'hold', ...moreTools].map((name) => ({
    name,
    description: `Calls ${name}.`,
    inputSchema,
  }));
  writeFileSync(path.join(folder, 'tools.json'), JSON.stringify(tools));
  return tools;
}

/** Declares the tools, and pins them for the server `bank`. */
export function pinBank(folder: string, more: object = {}, moreTools: string[] = []): void {
  const pins = declareTools(folder, more, moreTools).map(({ name, ...pinned }) => [`bank/${name}`, pinned]);
  writeFileSync(path.join(folder, PINS_FILE), JSON.stringify(Object.fromEntries(pins)));
}

/** Returns the calls that have reached the bank, such as `pay ana 5`. */
export function listBankCalls(folder: string, to = ''): string[] {
  const file = path.join(folder, 'calls.txt');
  return (existsSync(file) ? readFileSync(file, 'utf8').split('\n') : []).filter((line) => line && line.includes(to));
}
