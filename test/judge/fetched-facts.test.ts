import { describe, expect, it } from 'vitest';
import type { Json, JsonObject } from '../../src/contract/json.ts';
import { gatherFacts } from '../../src/judge/facts/gather.ts';
import { planFacts } from '../../src/judge/facts/plan.ts';
import { adviseOnUnmarked } from '../../src/judge/facts/unmarked.ts';
import { decideCall } from '../../src/integrations/coding-judge/hook/decide.ts';
import { judgeServerCall } from '../../src/integrations/coding-judge/server-call.ts';
import { loadRulesText } from '../../src/rules/file.ts';
import { identifySubject, SubjectLocks } from '../../src/rules/fetch/subjects.ts';
import type { ShownRules } from '../../src/server/rules/rule-sets.ts';
import { tryRules } from '../../src/server/rules/try-rules.ts';
import { withVersion } from '../support/with-version.ts';

const PLACE = { project: '/home/dev/shop', home: '/home/dev', branch: 'main', isDirty: false };
const FACTS = `version: 2
extends: built-in
facts:
  order: { fetch: shop/get_order, with: { id: input.order } }
  buyer: { fetch: get_user, with: { filter: { ids: [context.order.user] }, view: "'full'", limit: 1 } }
  parcels: { fetch: get_parcel, each: context.order.parcels, with: { code: item.code } }
  invoice: { fetch: get_invoice, with: { number: int(input.invoice.number) } }
  items: { fetch: get_parcel, each: input.items, with: { code: 'has(item.code) ? item.code : item.id' } }
`;
const ANSWERS: Record<string, (input: JsonObject) => Json> = {
  get_order: () => ({ total: 80, user: 'u-7', address: 'Elm Street', parcels: [{ code: 'a' }, { code: 'b' }] }),
  get_user: () => ({ name: 'Mia', tier: { name: 'gold', since: 2020 }, cards: ['1111', '2222'] }),
  get_parcel: ({ code }) => `${code as string} is delivered`,
  get_invoice: () => 'Not found',
};

/** Returns the kept facts for a line of `refund`, and the fetches that they took. */
async function gather(line: object, input: JsonObject = { order: 7 }, server = 'shop') {
  const loaded = loadRulesText('rules.yaml', `${FACTS}ask: [${JSON.stringify({ tool: 'refund', ...line })}]`);
  expect(loaded.faults).toBeUndefined();
  const plan = planFacts(loaded, server, 'refund');
  const fetches: string[] = [];
  const fetch = async ({ tool }: { tool: string }, given: JsonObject): Promise<Json> => {
    fetches.push(`${tool} ${JSON.stringify(given)}`);
    return ANSWERS[tool]?.(given) ?? null;
  };
  return { facts: plan && (await gatherFacts(plan, input, fetch)), fetches };
}

describe('the facts of a call', () => {
  it('take their arguments from other facts, which are fetched once and not kept', async () => {
    expect(await gather({ when: 'context.buyer.tier.name == "gold" && size(context.parcels) > 1' })).toEqual({
      facts: { buyer: { tier: { name: 'gold' } }, parcels: ['a is delivered', 'b is delivered'] },
      fetches: [
        'get_order {"id":7}',
        'get_user {"filter":{"ids":["u-7"]},"view":"full","limit":1}',
        'get_parcel {"code":"a"}',
        'get_parcel {"code":"b"}',
      ],
    });
  });

  it.each<[object, Json]>([
    [{ when: 'has(context.order) && context.order.total > 5' }, { order: { total: 80 } }],
    [{ when: 'has(context.buyer.tier)' }, { buyer: { tier: {} } }],
    [{ when: 'size(context.buyer.tier) > 0' }, { buyer: { tier: { name: 'gold', since: 2020 } } }],
    [{ show: { Card: 'context.buyer.cards.1' } }, { buyer: { cards: [null, '2222'] } }],
    [{ when: 'context.invoice.total > 5' }, { invoice: '' }],
  ])('keep only what %j reads', async (line, kept) => {
    expect((await gather(line, { order: 7, invoice: { number: 1 } })).facts).toEqual(kept);
  });

  it.each<JsonObject>([{}, { order: null }])('are missing for the arguments %j', async (input) => {
    expect(await gather({ when: 'has(context.buyer)' }, input)).toEqual({ facts: {}, fetches: [] });
  });

  it.each<Json>([{ number: 'seven' }, { number: '9007199254740993' }, '{"number": 7}'])(
    'fail for the argument %j',
    async (invoice) => {
      await expect(gather({ when: 'has(context.invoice)' }, { invoice })).rejects.toThrow(
        /cannot be evaluated|lose digits/,
      );
    },
  );

  it('are not hidden by a null, or by one incomplete item', async () => {
    const line = { when: 'has(context.items)' };

    expect((await gather(line, { items: [{ code: null, id: 'a' }] })).facts).toEqual({ items: ['a is delivered'] });
    await expect(gather(line, { items: [{ code: 'a' }, {}] })).rejects.toThrow('an item of input.items lacks');
  });

  it('are not fetched for lines that read none, or from another server', async () => {
    expect(await gather({ when: 'input.amount > 5' })).toEqual({ facts: undefined, fetches: [] });
    expect(await gather({ when: 'has(context.buyer)' }, { order: 7 }, 'bank')).toEqual({
      facts: undefined,
      fetches: [],
    });
  });
});

describe('a tool that is not marked as read-only', () => {
  const allowed = 'allow: [{ tool: db/read_query }]';
  const advise = (rules: string): string | undefined =>
    adviseOnUnmarked('db', 'read_query', loadRulesText('rules.yaml', `version: 2\n${rules}`));

  it.each([
    allowed,
    'allow: [{ tool: read_query }]',
    'allow: [{ tool: mcp__db__read_query }]',
    'allow: [{ tool: db/list_tables|db/read_query, irreversible: false }]',
    `${allowed}\nask: [{ tool: db/* }]`,
    `${allowed}\ndeny: [{ tool: db/*, except: db/read_query, when: has(input.all) }]`,
  ])('can be fetched from with %j', (rules) => {
    expect(advise(rules)).toBeUndefined();
  });

  it.each(['db/*', 'db/read_*', 'mcp__db', 'other/read_query', 'db/read_query, when: "true"'])(
    'needs its own rule beside one that allows %s',
    (tool) => {
      const rules = `allow:\n  - { tool: ${tool} }\n`;
      const [, advised] = /^add "(.+)" under "allow"$/.exec(advise(rules) ?? '') ?? [];

      expect(advised).toBeDefined();
      expect(advise(`${rules}  ${advised}`)).toBeUndefined();
    },
  );

  it.each([
    'deny: [{ tool: db/read_query }]',
    'deny: [{ tool: db/*, when: has(input.all) }]',
    'ask: [{ tool: read_query, when: has(input.all) }]',
    '  - { tool: db/*, budget: { max: 5, per: 1h } }',
  ])('is restricted by %j', (rule) => {
    expect(advise(`allow:\n  - tool: db/read_query\n${rule}`)).toContain('remove the rule on line 4');
  });
});

describe('a line', () => {
  const judge = (lines: string, context: JsonObject, server = 'shop') => {
    const input = { amount: 5 };
    const tool = { server, name: 'refund', isReading: false, folder: PLACE.project };
    return judgeServerCall(tool, { given: input, input, context }, loadRulesText('rules', FACTS + lines), () => PLACE);
  };
  const denying = (when: string): string => `deny: [{ tool: refund, when: ${when} }]\nallow: [{ tool: refund }]`;

  it('can test whether a fetched fact is missing', () => {
    expect(judge(denying('has(context.order)'), {}).verdict).toBe('allow');
    expect(judge(denying('has(context.order)'), { order: {} }).verdict).toBe('deny');
  });

  it('restricts if it tests a fact that the call can never have', () => {
    expect(judge(denying('has(context.vip)'), {}).verdict).toBe('deny');
    expect(judge(denying('has(context.order)'), {}, 'bank').verdict).toBe('deny');
  });

  it('replaces a built-in question by a fact, and counts a budget by one', () => {
    const lines =
      'allow: [{ tool: refund, when: context.order.total > 5, budget: { max: 1, per: 1d, by: context.order.user } }]';

    expect(judge(lines, { order: { total: 80, user: 'u-7' } })).toMatchObject({
      verdict: 'allow',
      budget: [{ by: 'u-7' }],
    });
    expect(judge(lines, { order: { total: 1, user: 'u-7' } }).verdict).toBe('ask');
  });

  it('is left to the relay by a hook only if it reads a fetched fact', () => {
    const decide = (when: string) =>
      decideCall({ tool: 'mcp__shop__refund', input: {} }, PLACE, loadRulesText('rules', FACTS + denying(when)).rules);

    expect(decide('has(context.order)')).toMatchObject({ verdict: 'deny', needsRelay: true });
    expect(decide('has(context.vip)')).not.toHaveProperty('needsRelay');
  });

  it('is tried on the page with notes that agree with the verdict', () => {
    const loaded = loadRulesText('rules', FACTS + denying('has(context.order)'));
    const shown = { sort: 'project', id: '/home/dev/shop/mandate.rules.yaml', loaded } as ShownRules;
    const trial = { tool: 'shop/refund', input: '{}', facts: '{}' };

    const tried = tryRules(shown, trial, { mayReadFiles: false });

    expect(tried).toMatchObject({ verdict: 'allow', notes: ['line 10, allow refund: applies', expect.any(String)] });
  });
});

it.each([
  ['facts: [order]', '1:1: "facts" must map names to fetches'],
  ['facts:\n  my-order: { fetch: get_order }', '2:3: the name of a fact must'],
  ['facts:\n  order: shop/get_order', '2:3: a fact must have the form'],
  ['facts:\n  order: { fetsh: get_order }', '2:12: "fetsh" is unknown; did you mean fetch?'],
  ['facts:\n  order: { fetch: shop/* }', '2:12: "fetch" must name one tool'],
  ['facts:\n  order: { fetch: shop/cancel_order }', '2:12: "fetch" needs a read-only tool'],
  ['facts:\n  order: { fetch: get, with: input.id }', '2:24: "with" must map arguments'],
  ['facts:\n  order: { fetch: get, with: { view: full } }', `2:32: an argument in "with" is invalid.*"'full'"`],
  ['facts:\n  order: { fetch: get, with: { id: } }', '2:32: an argument in "with" must be an expression'],
  ['facts:\n  order: { fetch: get, with: { id: item.id } }', '2:32: "item" needs a list in "each"'],
  ['facts:\n  order: { fetch: get, each: 1 > 2 }', '2:24: "each" must be an expression for a list'],
  ['facts:\n  order: { fetch: get, with: { id: context.ordr.id } }', '2:3: the fact "ordr" is unknown'],
  [
    'facts:\n  a: { fetch: get, with: { id: context.b } }\n  b: { fetch: get, each: context.a.items }',
    '2:3: the facts form a cycle.*a needs b needs a',
  ],
  [
    'facts:\n  a: { fetch: shop/get }\n  b: { fetch: bank/get, with: { id: context.a } }',
    '3:3: "b" needs the servers bank and shop',
  ],
  [
    `${FACTS}deny: [{ tool: shop/refund, when: context.ordr.late }]`,
    '9:8: the fact "ordr" is unknown; did you mean order',
  ],
  [`${FACTS}ask: [{ tool: bank/pay, show: { Name: context.buyer.name } }]`, '9:7: the fact "buyer" comes from shop'],
])('refuses the file %j', (text, fault) => {
  expect(loadRulesText('rules.yaml', withVersion(text)).faults).toMatch(new RegExp(`^rules.yaml:${fault}`));
});

describe('the subject of a fetch', () => {
  it('is the same in each spelling of an id', () => {
    expect(identifySubject('get', { id: 17, shop: 'DE ' })).toBe(identifySubject('get', { shop: 'de', id: '17' }));
    expect(identifySubject('get', { id: 17 })).not.toBe(identifySubject('get', { id: 18 }));
  });

  it('is free after its release, and no longer awaited by a client that has left', async () => {
    const locks = new SubjectLocks();
    expect(locks.take('a', 'first')).toBe(true);
    expect(locks.take('a', 'first')).toBe(true);
    expect(locks.take('a', 'second')).toBe(false);
    expect(await locks.waitFor('a', 60_000, AbortSignal.abort())).toBe(false);

    const waiting = locks.waitFor('a', 60_000, new AbortController().signal);
    locks.release('first');

    expect(await waiting).toBe(true);
    expect(locks.take('a', 'second')).toBe(true);
  });
});
