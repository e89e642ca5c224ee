import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import * as mini from 'zod/mini';
import { z as z3 } from 'zod/v3';
import { loadActivityKind } from '../../src/activity-kinds/define.ts';
import { ActivityKind } from '../../src/contract/dispatch/activity-kind.ts';
import { KindFields } from '../../src/contract/field-shape.ts';
import { describeKindFields } from '../../src/kinds/kind-fields.ts';
import { parseCodingAgentRules } from '../../src/rules/file.ts';
import { lintRules } from '../../src/rules/lint/lint.ts';
import { withVersion } from '../support/with-version.ts';

const TARGET = z.object({ employee: z.string() });
const withPayload = (payload: unknown) => describeKindFields({ definition: { target: TARGET, payload } });
const LEAVE = withPayload(
  z.object({
    days: z.number(),
    comment: z.string().optional(),
    cover: z.object({ name: z.string() }).nullable(),
    trips: z.array(z.object({ price: z.number(), legs: z.array(z.object({ city: z.string() })) })),
    labels: z.record(z.string(), z.string()),
  }),
);
const BONUS = withPayload(z.object({ amount: z.number() }));

function lint(rule: object, leave = LEAVE, seen: Record<string, string[]> = {}): string[] {
  const rules = parseCodingAgentRules(
    'rules.yaml',
    withVersion(JSON.stringify({ allow: [{ tool: 'leave', ...rule }] })),
  );
  // They're stored as JSON, and reach a command through the API.
  const fields = { leave: KindFields.parse(JSON.parse(JSON.stringify(leave))), bonus: BONUS };
  const tools = new Map(Object.entries(seen).map(([tool, names]) => [tool, new Set(names)]));
  const kinds = { ruled: ['leave', 'bonus'], unlisted: [], fields };
  return lintRules(rules, { tools, people: [], groups: [], kinds }).map(({ message }) => message);
}

const BUDGET = { max: 5, per: '1d' };
const suggest = (path: string) => [expect.stringContaining(`did you mean ${path}?`)];

describe('a name that the kind lacks', () => {
  it('gets one warning with the nearest name', () => {
    expect(lint({ when: 'has(input.day) && input.day > 20' }, LEAVE, { leave: ['days'] })).toEqual([
      'leave has no field "input.day"; did you mean input.days?',
    ]);
  });

  it.each([
    [{ with: { filter: { id: 'input.employe' } } }, suggest('input.employee')],
    [{ each: 'input.trip', with: { id: 'item' } }, suggest('input.trips')],
    [{ with: { id: 'has(input.person) ? input.person : input.employee' } }, []],
  ])("is checked in the rule's fact %j", (source, expected) => {
    const facts = { left: { fetch: 'hr/get_balance', ...source } };
    const deny = [{ tool: 'hr/leave', when: 'context.left < input.days' }];
    const rules = parseCodingAgentRules('rules.yaml', JSON.stringify({ version: 2, facts, deny }));
    const kinds = { ruled: ['hr/leave'], unlisted: [], fields: { 'hr/leave': LEAVE } };

    const messages = lintRules(rules, { tools: new Map(), people: [], groups: [], kinds }).map(
      ({ message }) => message,
    );

    expect(messages.filter((message) => message.includes('no field'))).toEqual(expected);
  });

  it('gets the list of fields if none is near', () => {
    expect(lint({ tool: 'bonus', when: 'input.total > 1' })).toEqual([
      'bonus has no field "input.total"; it has input.employee, input.amount',
    ]);
  });

  it.each([
    [{ when: "input['day'] > 1" }, 'input.days'],
    [{ when: "'day' in input" }, 'input.days'],
    [{ when: "input.employe == 'lea'" }, 'input.employee'],
    [{ when: 'has(input.cover.nmae)' }, 'input.cover.name'],
    [{ when: 'input.trips[0].prize > 1' }, 'input.trips[].price'],
    [{ when: "input.trips.exists(t, t.legs.all(l, l.citi == 'Rome'))" }, 'input.trips[].legs[].city'],
    [{ when: 'input.trips.filter(t, t.price > 1).all(t, t.prize < 9)' }, 'input.trips[].price'],
    [{ when: "input.labels[input.employe] == 'x'" }, 'input.employee'],
    [{ budget: { ...BUDGET, sum: 'input.day' } }, 'input.days'],
    [{ budget: [BUDGET, { ...BUDGET, by: 'input.employe' }] }, 'input.employee'],
    [{ title: 'Leave of {{ input.trips.0.prize }}' }, 'input.trips[0].price'],
    [{ show: { Days: 'input.day' } }, 'input.days'],
    [{ show: { Days: { money: 'input.day' } } }, 'input.days'],
    [{ show: { Days: { money: 'input.days', currency: 'input.coment' } } }, 'input.comment'],
    [{ show: { Who: { link: 'https://hr.example.com/{{ input.employe }}' } } }, 'input.employee'],
    [{ budget: BUDGET, editable: ['cover.nmae'] }, 'cover.name'],
  ])('is found in %j', (rule, meant) => {
    expect(lint(rule)).toEqual(suggest(meant));
  });

  it('is found although earlier actions had it', () => {
    expect(lint({ when: 'input.day > 1' }, LEAVE, { leave: ['day'] })).toEqual(suggest('input.days'));
  });

  it("includes a field of the target in `editable`, because approvers can't change it", () => {
    expect(lint({ budget: BUDGET, editable: ['employee'] })).toEqual([
      expect.stringContaining('"editable" only applies to the payload, and that of leave has no field "employee"'),
    ]);
  });
});

it.each([
  { when: "input.labels.anything == 'x' && 'x' in input.labels && size(input.trips) > 0" },
  { when: 'input.trips.exists(input, input.price > 1)' },
  { when: 'context.trips.exists(t, t.other > 1)' },
  { when: "input.comment == 'input.day'" },
  { show: { Trips: 'input.trips.length', City: 'input.trips.0.legs.0.city' } },
  { budget: BUDGET, editable: ['trips.0.price', 'labels.team'] },
])('accepts %j', (rule) => {
  expect(lint(rule)).toEqual([]);
});

describe('a rule for several tools', () => {
  it.each([
    ['leave|bonus', 'amount', 0],
    ['leave|bonus', 'total', 1],
    ['leave|search', 'day', 0],
    ['lea*', 'day', 1],
    ['*', 'amonut', 1],
    ['*', 'command', 0],
    ['*', 'query', 0],
  ])('%s with input.%s gets %i warnings', (tool, name, count) => {
    expect(lint({ tool, when: `has(input.${name})` })).toHaveLength(count);
  });

  it('may read the argument of another tool that was called', () => {
    expect(lint({ tool: '*', when: 'has(input.day)' }, LEAVE, { calendar: ['day'] })).toEqual([]);
  });

  it("isn't checked against a kind in `except`", () => {
    expect(lint({ tool: '*', except: ['leave'], when: 'has(input.day)' })).toEqual([]);
  });
});

describe('the schema of a module', () => {
  const days = z.object({ days: z.number() });
  const days3 = z3.object({ days: z3.number() });
  const standard = (output: () => object) => ({ '~standard': { jsonSchema: { input: output, output } } });
  const Tree: z.ZodType = z.object({ days: z.number(), parts: z.lazy(() => z.array(Tree)) });

  it.each([
    ['a strict object', days.strict()],
    ['a refinement', days.refine(() => true)],
    ['a union', z.union([days, z.object({ hours: z.number() })])],
    ['an intersection', days.and(z.object({ hours: z.number() }))],
    ['a recursive object', Tree],
    [
      'a transform into another object',
      z
        .object({ day: z.number() })
        .transform(() => ({ days: 1 }))
        .pipe(days),
    ],
    ['zod/mini', mini.object({ days: mini.number() })],
    ['zod 3', days3.refine(() => true)],
    ['another library', standard(() => ({ properties: { days: {} }, additionalProperties: false }))],
  ])('lists all fields of %s', (_name, schema) => {
    expect(lint({ when: 'input.day > input.days' }, withPayload(schema))).toEqual(suggest('input.days'));
  });

  it.each([
    ['a loose object', days.loose()],
    ['a transform', days.transform((value) => ({ day: value.days }))],
    ['a union with a record', z.union([days, z.record(z.string(), z.number())])],
    ['a loose object of zod 3', days3.passthrough()],
    ['a transform of zod 3', days3.transform((value) => ({ day: value.days }))],
    ['an open object of another library', standard(() => ({ properties: { days: {} } }))],
    ['a failing converter', standard(() => JSON.parse('') as object)],
    ['a hand-written parser', { safeParse: () => undefined }],
  ])('may have any field with %s', (_name, schema) => {
    expect(lint({ when: 'input.day > 1' }, withPayload(schema))).toEqual([]);
  });

  it('is edited as the agent wrote it, and read as it was transformed', () => {
    const kind = withPayload(days.transform((value) => ({ hours: value.days * 8 })));

    expect(lint({ when: 'input.hours > 1', budget: BUDGET, editable: ['days'] }, kind)).toEqual([]);
    expect(lint({ budget: BUDGET, editable: ['hours'] }, kind)).toHaveLength(1);
  });
});

describe('an activity kind', () => {
  const load = (settings: object) =>
    describeKindFields(
      loadActivityKind(ActivityKind.parse({ name: 'leave', activity: 'book', taskQueue: 'hr', ...settings })),
    );

  it("has its arguments and the run's inputs as fields", () => {
    const kind = load({ inputs: ['tenant'], args: ['tenant', 'days'] });

    expect(lint({ when: "input.tenant == 'acme' && input.day > 1" }, kind)).toEqual(suggest('input.days'));
  });

  it('has the fields of an optional Pydantic model', () => {
    const $defs = { Cover: { type: 'object', properties: { name: { type: 'string' } } } };
    const cover = { anyOf: [{ $ref: '#/$defs/Cover' }, { type: 'null' }] };
    const kind = load({ payload: { $defs, properties: { cover } } });

    expect(lint({ when: 'input.cover.nmae != input.cover.name' }, kind)).toEqual(suggest('input.cover.name'));
  });

  it('may have any field without a payload, except inside its target', () => {
    const kind = load({ target: { properties: { team: { type: 'object', properties: { name: {} } } } } });

    expect(lint({ when: 'input.day > 1 && has(input.team.nmae)' }, kind)).toEqual(suggest('input.team.name'));
  });
});

it.each([
  ['lea, max', '[lea, max]'],
  ['group:hr; group:legal', '[group:hr, group:legal]'],
])('warns that the approver "%s" is one name', (name, list) => {
  expect(lint({ budget: BUDGET, approvers: [name] })).toEqual([
    `"${name}" is read as one name; for several, write ${list}`,
  ]);
});
