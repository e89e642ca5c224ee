import { expect, it } from 'vitest';
import { measureBudgets } from '../../../src/judge/budget.ts';
import { evaluateCondition } from '../../../src/judge/conditions.ts';
import { evaluateExpression, inferExpressionType, validateExpression } from '../../../src/policy/run/condition.ts';
import { explainForeignSyntax } from '../../../src/policy/run/foreign-syntax.ts';
import { loadRulesText } from '../../../src/rules/file.ts';
import { withVersion } from '../../support/with-version.ts';

const NAMES = { a: true, b: false, x: 1, y: 2, text: 'abc', items: [1], object: { field: 1 } };
const INPUT = { to: ['ana@example.org'], name: 'ana', amount: 3, box: { length: 60 }, bag: { width: 1 } };

const SPELLINGS: Record<string, string[]> = {
  'a && b': ['a and b', '(a)AND(b)', 'a & b', 'text == "or" and\n b'],
  'a || b': ['a or b', 'a | b'],
  '!(x > 0)': ['not a', 'a && NOT (b)'],
  '!(x in items)': ['x not in items'],
  'x == y': ['x === 1', 'x = 1', 'a is true'],
  'x != y': ['x !== 1', 'x <> 1', 'a is not true'],
  'x >= y': ['x => 1', '(x => 1)'],
  'x <= y': ['x =< 1'],
  '!has(object.field)': ['x is None', 'x IS NULL'],
  'has(object.field)': ['x is not None', 'x != undefined', 'object.hasOwnProperty("f")', 'object.has("f")'],
  'has(object.field) && object.field > 0': ['object?.field > 1'],
  '(has(object.field) ? object.field : 0.0)': ['(object.field ?? 0) > 1', 'object.get("field", 0) > 1'],
  'x >= 1 && x <= 9': ['x BETWEEN 1 AND 5'],
  '1 < x && x < 9': ['0 < x <= 5'],
  'x in [1, 2]': ['text in ("a", "b")', 'x IN [1]', 'x in {1, 2}'],
  'x in items': ['items.includes(1)'],
  'a ? x : y': ['1 if a else 2', 'CASE WHEN a THEN 1 END'],
  null: ['x == None'],
  true: ['a == True'],
  false: ['a == FALSE'],
  '1000': ['x > 5_000'],
  "'text'": ['text == “this and that”', 'text == `a`'],
  'size(items)': ['len(items) > 1', 'items.length > 1', 'items.length() > 1', 'items.size > 1'],
  'size(items) == 0': ['items.isEmpty()'],
  'items.all(x, x > 0)': ['items.every(n => n > 1)', 'items.all((n) => n > 1)', 'all(n > 1 for n in items)'],
  'items.exists(x, x > 0)': ['items.some(n => n > 1)', 'any(n > 1 for n in items)'],
  'items.filter(x, x > 0)': ['items.filter(n => n > 1)', '[n for n in items]'],
  "text.startsWith('a')": ['text LIKE "a%"', 'text[:2] == "ab"', '/^a/.test(text)', 'text =~ "a"'],
  "text.endsWith('a')": ['endsWith(text, "c")', 'text.endsWith(["a", "b"])', 'text.match("c$")'],
  "text.contains('a')": ['text.includes("b")', '"b" in text'],
  "text.lowerAscii() == 'abc'": ['text.toLowerCase() == "a"', 'text.upper() == "A"', 'LOWER(text) == "a"'],
  'text.trim()': ['text.strip() == ""'],
  "text != ''": ['text && a', '!text', 'text ? a : b'],
  'double(x)': ['Number(text) > 1', 'float(text) > 1'],
  'int(x)': ['parseInt(text) > 1'],
  'string(x)': ['x.toString() == "1"', 'str(x) == "1"'],
  '(x < 0 ? -x : x)': ['Math.abs(x) > 1'],
  now: ['Date.now() > 1'],
  "timestamp('2030-12-24')": ['now > new Date("2020-01-01")'],
  "now.getDayOfWeek('UTC')": ['now.getDay() == 1'],
};

it.each(Object.entries(SPELLINGS))('suggests %s, which works', (suggestion, attempts) => {
  for (const attempt of attempts) {
    const typed = inferExpressionType(attempt, NAMES, { hasTime: true });
    expect(typed.ok ? '' : typed.message.split(' write ')[1]).toContain(suggestion);
  }
  expect(inferExpressionType(suggestion, NAMES, { hasTime: true })).toMatchObject({ ok: true });
  // Only rules, which are strict, have timestamp().
  const modes = suggestion.startsWith('timestamp') ? [true] : [true, false];
  for (const isStrict of modes)
    expect(evaluateExpression(suggestion, NAMES, { isStrict, now: 0 })).toMatchObject({ ok: true });
  expect(explainForeignSyntax(suggestion, true)).toBeUndefined();
});

it.each([
  'text == "a and b === None"',
  String.raw`text == 'it\'s len(x) or not'`,
  'text == """a " and b"""',
  "text == 'Ben's cats and dogs'",
  'a // this and that',
  'object.and == object.None && object.not in items',
  'items.all(like, like > 0 && x in like)',
])('finds no other language in %s', (text) => {
  expect(explainForeignSyntax(text, true)).toBeUndefined();
});

it("doesn't suggest now to a pipeline, which can't read the time", () => {
  expect(validateExpression('now() > 1', NAMES, 'bool')).not.toContain('write now');
});

it.each([
  ['input.to.length > 50', 'size(input.to)'],
  ['input.name.length > 50', 'size(input.name)'],
  ['has(input.cc) && input.cc == "" || input.to.length > 50', 'size(input.to)'],
  ['input.to.endsWith(".org")', "input.to.all(x, x.endsWith('a'))"],
  ['input.to.lowerAscii() == "b"', "input.to.all(x, x.lowerAscii() == 'a')"],
  ['input.to.contains("b")', "'a' in input.to"],
  ['input.to[-1] == "b"', 'input.to[size(input.to) - 1]'],
])('evaluating %s suggests %s, which works', (text, suggestion) => {
  expect(evaluateCondition(text, INPUT)).toMatchObject({ message: expect.stringContaining(`write ${suggestion}`) });
  expect(evaluateCondition(suggestion, INPUT)).toMatchObject({ ok: true });
});

it.each([
  ['input.amount.endsWith("0")', 'endsWith() needs a string, but input.amount is a number'],
  ['size(input.amount) > 1', 'but got a number'],
  ['input.name.all(x, x == "a")', 'a loop needs a list, but input.name is a string'],
  ['"a" in input.name', "can't search a string"],
  ['input.name.getHours("UTC") > 1', 'date methods need a timestamp'],
  ['duration(input.amount) > duration("1s")', 'duration() needs a string'],
])('evaluating %s names the type error', (text, message) => {
  expect(evaluateCondition(text, INPUT)).toMatchObject({ message: expect.stringContaining(message) });
});

it("treats an object's length as an ordinary field", () => {
  expect(
    loadRulesText('rules', withVersion('deny: [{ tool: ship, when: input.box.length > 50 }]')).faults,
  ).toBeUndefined();
  expect(evaluateCondition('input.box.length > 50', INPUT)).toEqual({ ok: true, value: true });
  expect(evaluateCondition('input.bag.length > 50', INPUT)).toMatchObject({
    message: expect.stringContaining('input.bag.width'),
  });
});

it.each([
  'deny: [{ tool: mail, when: len(input.to) > 1 }]',
  'allow: [{ tool: mail, budget: { sum: len(input.to), max: 5, per: 1h } }]',
  'facts: { quota: { fetch: get_quota, with: { count: len(input.to) } } }',
])('suggests a spelling for %s', (text) => {
  expect(loadRulesText('rules', withVersion(text)).faults).toContain('size(items)');
});

it.each(['sum', 'by'])("explains a type error in a budget's %s", (field) => {
  const text = `allow: [{ tool: mail, budget: { ${field}: input.to.length, max: 5, per: 1h } }]`;
  const { lines } = loadRulesText('rules', withVersion(text)).rules;

  expect(measureBudgets(lines, { tool: 'mail', input: INPUT }, evaluateCondition)).toContain('size(input.to)');
});
