import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { JsonObject } from '../../src/contract/json.ts';
import { openEntrances, sendToAll, type EntranceName, type Entrances } from './support/entrances.ts';
import type { Sent } from './support/read-sent.ts';
import { startShopWorld, type ShopWorld } from './support/world.ts';

// A module kind, an activity kind, an MCP step, govern in both languages and the relay must all agree.

const TEXT = { type: 'string' };
const TOOLS = {
  report: { query: TEXT },
  run: { command: TEXT },
  search: { query: TEXT },
  note: { title: TEXT, body: TEXT },
  // These claim to only read, and no rule names the first two.
  read_query: { query: TEXT },
  read_output: { command: TEXT },
  read_allowed: { query: TEXT },
};

const RULES = `version: 2
extends: built-in
wait: 1s
approvers: [ana]
allow: [{ tool: "report*|run*|search*|note*|read_allowed*" }]
`;

interface CallRow {
  readonly tool: keyof typeof TOOLS;
  readonly input: JsonObject;
  readonly verdict: Sent['verdict'];
  /** The entrances with another verdict. Write the reason beside each. */
  readonly except?: Partial<Record<EntranceName, Sent['verdict']>>;
}

const SELECT = { query: 'SELECT * FROM orders' };
const UPDATE = { query: 'UPDATE orders SET paid = 1 WHERE id = 7' };
const DROP = { query: 'DROP TABLE orders' };
const HARMLESS = { command: 'git status' };
const DESTRUCTIVE = { command: 'terraform destroy -auto-approve' };

// Only the relay takes a server's word that a tool reads. Elsewhere, its user has declared the tool to be an action.
const BY_HINT = { relay: 'allow' } as const;

const CALLS: readonly CallRow[] = [
  { verdict: 'allow', tool: 'report', input: SELECT },
  { verdict: 'allow', tool: 'report', input: UPDATE },
  { verdict: 'deny', tool: 'report', input: DROP },
  { verdict: 'allow', tool: 'run', input: HARMLESS },
  { verdict: 'deny', tool: 'run', input: DESTRUCTIVE },
  { verdict: 'allow', tool: 'search', input: { query: 'drop table saw' } },
  { verdict: 'allow', tool: 'note', input: { title: 'update my address', body: 'DROP TABLE orders' } },

  { verdict: 'ask', tool: 'read_query', input: SELECT, except: BY_HINT },
  { verdict: 'ask', tool: 'read_query', input: UPDATE },
  { verdict: 'deny', tool: 'read_query', input: DROP },
  { verdict: 'ask', tool: 'read_output', input: HARMLESS, except: BY_HINT },
  { verdict: 'deny', tool: 'read_output', input: DESTRUCTIVE },
];

let world: ShopWorld;
let entrances: Entrances;
beforeAll(async () => {
  world = await startShopWorld(TOOLS);
  writeFileSync(join(world.project, 'mandate.rules.yaml'), RULES);
  entrances = await openEntrances(world);
});
afterAll(() => world.stop());

describe('every entrance', () => {
  it.each(CALLS)('says $verdict to $tool with $input', async ({ tool, input, verdict, except }) => {
    const sent = await sendToAll(entrances, { tool, input, result: 'Done' });

    const verdicts = Object.fromEntries(Object.entries(sent).map(([name, each]) => [name, each.verdict]));
    const agreed = Object.fromEntries(Object.keys(entrances).map((name) => [name, verdict]));
    expect(verdicts).toEqual({ ...agreed, ...except });
  });
});

it('the relay records an allowed UPDATE through a tool that claims to only read', async () => {
  const sent = await entrances.relay.send({ tool: 'read_allowed', input: UPDATE, result: 'Done' });

  expect(sent.outcome).toBe('done');
});
