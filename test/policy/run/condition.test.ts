import { describe, expect, it } from 'vitest';
import { evaluateExpression, validateExpression } from '../../../src/policy/run/condition.ts';
import { ANYTHING, type TemplateContext } from '../../../src/policy/run/template-context.ts';

const NAMES: TemplateContext = {
  inputs: { count: 3, part: 0.5, name: 'docs', isLate: false, files: ['a.md', 'b.ts'] },
  run: { id: 'r1', requester: 'gus' },
  stages: {
    'look-up': { status: 'completed' },
    review: {
      status: 'completed',
      outputs: {
        findings: [
          { severity: 'high', lines: [1, 2] },
          { severity: 'low', lines: [] },
        ],
      },
    },
  },
};

it.each([
  ['inputs.count == 3', true],
  ['inputs.count + 1 == 4 && 2 * inputs.part == 1', true],
  ['inputs.count / 2 > 1.4', true],
  ['inputs.count % 2 == 1 && 5 % inputs.count == 2 && inputs.count % inputs.part == 0', true],
  ['inputs.count in [1, 2, 3] && !(inputs.part in [1, 2])', true],
  ['inputs.count in []', false],
  ['inputs.name.startsWith("do") && !inputs.isLate', true],
  ['"a.md" in inputs.files', true],
  ['size(inputs.files) > 2', false],
  ['stages["look-up"].status == "completed"', true],
  ['stages.review.outputs.findings.exists(f, f.severity == "high" && f.lines.all(l, l > 0))', true],
  ['stages.review.outputs.findings.filter(f, f.severity == "low").size() == 1', true],
  ['has(stages.review.outputs.nothing)', false],
])('%s returns %s', (text, value) => {
  expect(validateExpression(text, NAMES, 'bool')).toBeUndefined();
  expect(evaluateExpression(text, NAMES)).toEqual({ ok: true, value });
});

describe('an invalid condition is rejected before the run starts', () => {
  it.each([
    ['inputs.cuont == 3', 'inputs.cuont is not defined; did you mean inputs.count?'],
    ['input.count == 3', 'input.count is not defined; did you mean inputs?'],
    ['stages.reveiw.status == "failed"', 'stages.reveiw.status is not defined; did you mean stages.review?'],
    ['inputs.name > 3', `can't apply ">" to a string and a number`],
    ['inputs.count', 'must return a bool, returns a double'],
    ['inputs.count ==', 'Unexpected token: EOF'],
    ['inputs.count = 3', `"=" isn't supported; write x == y`],
    ['inputs.name.startWith("d")', 'startWith is not an available function; did you mean startsWith?'],
    ['inputs.name.matches("(a+)+$")', "a regular expression isn't supported"],
    ['inputs.name.split("/") == []', 'split is not an available function; known: size, '],
    ['cel.bind(x, inputs.name + inputs.name, x == "")', 'bind is not an available function'],
    ['[inputs.files + inputs.files].all(f, size(f) > 1)', 'all must iterate over data, such as inputs.files, given ['],
    ['inputs.files.all(f, inputs.files.all(g, f == g))', 'all must iterate over a part of f, given inputs.files'],
    ['('.repeat(5_000), 'Exceeded maxDepth'],
    [Array.from({ length: 400 }, () => 'true').join(' && '), 'Exceeded max'],
  ])('%s', (text, fault) => {
    expect(validateExpression(text, NAMES, 'bool')).toContain(fault);
  });
});

it('unknown data may have any type', () => {
  const names = { stages: { review: { outputs: { verdict: ANYTHING } } } };

  expect(validateExpression('stages.review.outputs.verdict.severity > 3', names, 'bool')).toBeUndefined();
  expect(validateExpression('stages.review.outputs.verdict', names, 'list')).toBeUndefined();
});

describe('an output that is missing during the run', () => {
  const names = { stages: { one: { status: 'failed', outputs: {} } } };

  it('causes no error if the condition tests for it first', () => {
    const text = 'stages.one.status == "completed" && stages.one.outputs.r.ok';

    expect(evaluateExpression(text, names)).toEqual({ ok: true, value: false });
  });

  it('is named in the error if the condition needs it', () => {
    expect(evaluateExpression('stages.one.outputs.r.ok', names)).toEqual({
      ok: false,
      message: 'stages.one.outputs.r.ok is not defined; available: nothing',
    });
  });
});

it('a condition that would read too much data is rejected', () => {
  const files = Array.from({ length: 5_000 }, (_, index) => `${index}`);

  expect(evaluateExpression('inputs.files.all(f, f in inputs.files)', { inputs: { files } })).toEqual({
    ok: false,
    message: 'would read 5002 values; at most 2000 are allowed',
  });
  expect(evaluateExpression('inputs.files.all(f, f != "x")', { inputs: { files } })).toEqual({ ok: true, value: true });
});
