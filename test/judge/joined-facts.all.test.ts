import { describe, expect, it } from 'vitest';
import type { Json } from '../../src/contract/json.ts';
import { gatherFacts } from '../../src/judge/facts/gather.ts';
import { planFacts, type FactPlan } from '../../src/judge/facts/plan.ts';
import { loadRulesText } from '../../src/rules/file.ts';

const REFUSED = 'could change the meaning';

/** Returns the argument that the fetch got. The fact `other` has the same value as `input.value`. */
async function fetchWith(expression: string, value: Json, each?: string): Promise<Json | undefined> {
  const facts = {
    other: { fetch: 'get_other', with: { text: 'input.value' } },
    found: { fetch: 'get_found', with: { text: expression }, each },
  };
  const deny = [{ tool: 'erase', when: "context.found == 'held'" }];
  const loaded = loadRulesText('rules.yaml', JSON.stringify({ version: 2, facts, deny }));
  expect(loaded.faults).toBeUndefined();
  const plan = planFacts(loaded, 'crm', 'erase') as FactPlan;
  return (await gatherFacts(plan, { value }, async (_, { text }) => text ?? null))['found'];
}

const IDS = ['42', 'A-1042', 'cus_9sX2', '3f2b8c1e-7a4d-4e0b-9c55-0d1e2f3a4b5c', 'mia.wong@example.com', '山田'];
const NAMES = ['Ada Lovelace', 'José Müller-Lüdenscheidt', 'Acme Inc.'];

// Each text has § in the place of the value, followed by values that are data there, and values that aren't.
describe.each<[string, string[], string[]]>([
  [
    "SELECT hold FROM customers WHERE name = '§'",
    [...IDS, ...NAMES, 'Smith & Sons, Ltd', 'Barnes and Noble', 'a+b@example.com', 'INV/2030/1', '#1042', ''],
    ["O''Brien", "O'Brien", 'Ada\\', 'Ada\n', 'Ada\u0000'],
  ],
  ["SELECT hold FROM customers WHERE name='§'", ['Smith & Sons'], ["O''Brien"]],
  ["SELECT hold FROM customers WHERE note = 'it''s' AND name = N'§'", NAMES, ["O''Brien"]],
  ['SELECT hold FROM customers WHERE id = §', ['42', '-7', '1.5'], ['id', '7-1', '7 OR 1', '0x2A', 'NULL', '7--', '']],
  ["SELECT hold -- the customer's\nFROM c WHERE id = § AND state = 'open'", ['42'], ['id', '7 OR 1']],
  ['SELECT hold FROM customers WHERE id IN (§)', ['42'], ['1,2', 'id']],
  ['SELECT 10 -§', ['4'], ['-4']],
  ['SELECT count(*) FROM §', ['orders_2030'], ['orders, customers', 'other.orders']],
  ["SELECT hold FROM customers WHERE name LIKE '%§%'", NAMES, ['%', 'A_a', '']],
  ["SELECT * FROM read_csv('data/§.csv')", NAMES, ['../other', '*', 'a/b']],
  ['{"sql": "SELECT hold FROM c WHERE id = §"}', ['42'], ['7 OR 1', '7"']],
  [
    'customers/§.json',
    [...IDS, ...NAMES, "O'Brien", 'Barnes and Noble', 'Report (1)'],
    ['../free/ada', '..', '.', 'a/b', 'a\\b', '*', '', 'ada.json#', '%2e%2e'],
  ],
  ['C:\\My Files\\§', NAMES, ['..', 'a/b', 'a:stream']],
  ['§/hold.txt', ['/data/customers/ada', 'inbox'], ['inbox/..', 'https://example.com/a?']],
  ['https://crm.example.com/customers/§/hold', [...IDS, ...NAMES], ['7/notes', '#7', '7?x=', '7#', '..', '%37', '']],
  ['https://crm.example.com/find?name=§&all=1', [...IDS, ...NAMES], ['a&name=b', 'a+b', 'a#', 'a,b', 'a%20b']],
  ["/customers?$filter=name eq '§'", NAMES, ['a&b', 'a#', 'a%27']],
  ['https://§.example.com/hold', ['acme-eu'], ['example.org/', 'a@b', 'a.b']],
  ['https://crm.example.com§', [], ['.example.org', '@example.org', 'munity']],
  [
    'is:open author:§',
    [...IDS, 'acme/shop', '#1042'],
    ['ada is:closed', 'Ada Lovelace', 'ada OR bob', 'ad*', '-ada', ''],
  ],
  ['updated:>§', ['2030-12-24', '2030-12-24T18:00:00Z'], ['2030-12-24 18:00']],
  ['name:"§"', [...NAMES, "O'Brien", 'Ada OR Bob'], ['a" "b', 'a*']],
  ['project = OPS AND key = §', ['OPS-12'], ['EMPTY', 'OPS-12 or key = OPS-13']],
  ['legal hold §', [...IDS, ...NAMES], ['Ada OR Bob', 'Ada or Bob', 'Ada -hold', '-5', 'is:closed']],
])('a value in %j', (text, plain, others) => {
  const expression = text
    .split('§')
    .map((part) => JSON.stringify(part))
    .join(' + input.value + ');

  it.each(plain)('is fetched if it is %j', async (value) => {
    expect(await fetchWith(expression, value)).toBe(text.replace('§', value));
  });

  it.each(others)('fails the fetch if it is %j', async (value) => {
    await expect(fetchWith(expression, value)).rejects.toThrow(REFUSED);
  });
});

it.each<[string, string?]>([
  ["'customers/' + context.other"],
  ["'customers/' + item", '[input.value]'],
  ['item', "['customers/' + input.value]"],
  ["'customers/' + (input.value + '.json')"],
  ["'customers/' + string(input.value).trim()"],
  ["('Customers/' + input.value).lowerAscii()"],
  ["('customers/' + input.value).trim() + '.json'"],
  ["has(input.other) ? 'others' : 'customers/' + input.value"],
  ["'customers/' + (has(input.other) ? input.other : input.value)"],
  ["['customers/' + input.value][0] + '.json'"],
  ["{'paths': ['all'] + ['customers/' + input.value]}"],
  ["{'path': 'customers/' + input.value}.path"],
])('checks the value that %s joins', async (...[expression, each]) => {
  expect(JSON.stringify(await fetchWith(expression, 'ada', each))).toContain('customers/ada');
  await expect(fetchWith(expression, '../ada', each)).rejects.toThrow(REFUSED);
});

it.each<[string, Json, Json]>([
  ['input.value', "O''Brien/../*", "O''Brien/../*"],
  ["[input.value.trim()] + ['all']", "O'Brien; ", ["O'Brien;", 'all']],
  ["input.value + '!' == '../!' ? input.value : 'other'", '../', '../'],
  ['input.value + 1', 6, 7],
  ["'SELECT hold FROM c WHERE id = ' + string(input.value)", 7, 'SELECT hold FROM c WHERE id = 7'],
  ["input.value.first + ' ' + input.value.last", { first: 'Mary Ann', last: "O'Brien" }, "Mary Ann O'Brien"],
  [`'SELECT 1 WHERE ' + {'*': "state = 'open'"}[input.value]`, '*', "SELECT 1 WHERE state = 'open'"],
  [`'SELECT 1' + (input.value ? " WHERE state = 'open'" : '')`, true, "SELECT 1 WHERE state = 'open'"],
])('fetches with %s for %j', async (expression, value, expected) => {
  expect(await fetchWith(expression, value)).toEqual(expected);
});
