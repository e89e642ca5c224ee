import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import type { ExecutionContext } from '../../src/kinds/kind.ts';
import { createConfiguredActionParser } from '../../src/kinds/action-parser.ts';

const CREDENTIALS = {
  BANK_TOKEN: 'Zq81 hfk2/\nmmd0Kx7',
  BANK_URL: 'https://bank.example',
  PROJECT_KEY: 'PAYMENTS',
};
const { BANK_TOKEN } = CREDENTIALS;
const CONTEXT = { draft: { id: 'one' }, settings: { kindCredentials: CREDENTIALS } } as unknown as ExecutionContext;

function prepare(functions: object) {
  const parse = createConfiguredActionParser({
    target: z.object({}),
    payload: z.object({}),
    undo: 'yes',
    credentials: Object.keys(CREDENTIALS),
    summarize: () => 'Pay',
    execute: async () => ({ happened: {} }),
    ...functions,
  });
  const ready = parse({ kind: 'pay', target: {}, payload: {} });
  if (!ready.ok) throw new Error(ready.reason);
  return ready;
}

describe("a module's credential", () => {
  it.each([
    ['inspect', `Signed in with ${BANK_TOKEN}`],
    ['check', `GET /pay/${encodeURIComponent(BANK_TOKEN)} failed`],
    ['context', { account: { seen: [BANK_TOKEN] } }],
    ['execute', { happened: { sent: `with ${BANK_TOKEN}` } }],
    ['lookUp', { happened: { sent: JSON.stringify([BANK_TOKEN]) } }],
  ] as const)('is removed from what %s returns', async (name, value) => {
    const returned = JSON.stringify(await prepare({ [name]: async () => value })[name]?.(CONTEXT));

    expect(returned).toContain('[removed]');
    expect(returned).not.toContain('mmd0Kx7');
  });

  it.each([
    ['message', new Error(BANK_TOKEN), '[removed]'],
    ['cause', new Error('fetch failed', { cause: new Error(BANK_TOKEN) }), 'fetch failed'],
  ])('is removed from the %s of an error in inspect', async (_, thrown, message) => {
    const ready = prepare({ inspect: () => Promise.reject(thrown) });

    const error = (await ready.inspect(CONTEXT).catch((caught: unknown) => caught)) as Error;

    expect(error.message).toEqual(message);
    expect(error.cause).toBeUndefined();
  });

  it('stays in receipts and facts if it is an address or an identifier', async () => {
    const data = { link: 'https://bank.example/payments/7', project: 'PAYMENTS' };
    const ready = prepare({ context: () => data, execute: async () => ({ happened: data }) });

    expect(await ready.context?.(CONTEXT)).toEqual(data);
    expect(await ready.execute(CONTEXT)).toEqual({ happened: data });
  });
});
