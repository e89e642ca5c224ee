import { describe, expect, it } from 'vitest';
import { parseInputOptions } from '../../../src/cli/run/run-request.ts';
import { Pipeline } from '../../../src/contract/run/pipeline.ts';
import { renderEventInputs, validateEventInputs } from '../../../src/policy/github/inputs.ts';
import { validatePipelineWithoutInputs, validateRunRequest } from '../../../src/policy/run/admission.ts';
import { evaluateExpression } from '../../../src/policy/run/condition.ts';
import { listFreeInputs } from '../../../src/policy/run/free-text.ts';
import { resolveInputs } from '../../../src/policy/run/inputs.ts';
import { renderTemplate } from '../../../src/policy/run/template.ts';
import { listStartFields, readStartFields } from '../../../src/server/run/start-fields.ts';

const RUN = { id: 'r1', requester: 'gus' };

function aPipeline(inputs: Record<string, unknown>): Pipeline {
  return Pipeline.parse({
    name: 'test',
    inputs,
    stages: [{ kind: 'gate', name: 'ask', approval: { approvers: [{ id: 'ana' }] } }],
  });
}

describe('the inputs of a run', () => {
  it('are the given values and defaults, which may refer to the run', () => {
    const pipeline = aPipeline({
      version: { type: 'string', default: '{{run.id}}' },
      approver: { type: 'string', default: '{{ run.requester }}' },
      count: { type: 'number', default: 2 },
      title: { type: 'string' },
    });

    expect(resolveInputs(pipeline, { title: 'x', version: 'v1' }, RUN)).toEqual({
      ok: true,
      inputs: { version: 'v1', approver: 'gus', count: 2, title: 'x' },
    });
  });

  it("can't be null in place of a required object", () => {
    const pipeline = aPipeline({ payee: { type: 'object', fields: { iban: { type: 'string' } } } });

    expect(resolveInputs(pipeline, { payee: null }, RUN)).toMatchObject({ ok: false, name: 'payee' });
  });

  it('are never treated as templates', () => {
    const pipeline = aPipeline({ title: { type: 'string' } });

    expect(resolveInputs(pipeline, { title: '{{run.id}}' }, RUN)).toMatchObject({
      inputs: { title: '{{run.id}}' },
    });
  });

  it('are rejected by name', () => {
    const pipeline = aPipeline({ count: { type: 'number' } });

    expect(resolveInputs(pipeline, {}, RUN)).toMatchObject({ ok: false, name: 'count' });
    expect(resolveInputs(pipeline, { count: 'many' }, RUN)).toMatchObject({ ok: false, name: 'count' });
    expect(resolveInputs(pipeline, { 'a.b': 1 }, RUN)).toMatchObject({ ok: false, name: 'a.b' });
  });

  const files = {
    type: 'list',
    entries: {
      type: 'object',
      fields: { path: { type: 'string', pattern: 'src/**' }, lines: { type: 'number', default: 0 } },
    },
  };

  it('can be lists and objects, whose fields have their own defaults', () => {
    expect(resolveInputs(aPipeline({ files }), { files: [{ path: 'src/a.ts' }] }, RUN)).toEqual({
      ok: true,
      inputs: { files: [{ path: 'src/a.ts', lines: 0 }] },
    });
  });

  it.each([
    ['src/a.ts', 'the value must be a list, given "src/a.ts"'],
    [['src/a.ts'], '[0] must be an object, given "src/a.ts"'],
    [[{}], '[0].path is missing'],
    [[{ path: 'src/a.ts', size: 1 }], 'field [0].size is not declared by the pipeline; declared: path, lines'],
    [[{ path: 'src/a.ts' }, { path: '../a' }], '[1].path must match the pattern src/**, given "../a"'],
  ])('are rejected with the location of the mistake: %j', (given, message) => {
    expect(resolveInputs(aPipeline({ files }), { files: given }, RUN)).toEqual({
      ok: false,
      name: 'files',
      message,
    });
  });

  it('cannot refer to other inputs in a default', () => {
    const pipeline = aPipeline({ title: { type: 'string', default: 'of {{inputs.other}}' } });

    expect(validateRunRequest({ pipeline, requester: 'gus' }, 'r1')).toMatchObject({
      ok: false,
      faults: [
        {
          path: 'pipeline.inputs.title.default',
          message: expect.stringContaining('{{inputs.other}} is not defined'),
        },
      ],
    });
  });
});

const check = (pipeline: Pipeline) =>
  validatePipelineWithoutInputs(pipeline, {} as never).map(({ message }) => message);

describe('a date, an integer and an optional input', () => {
  const pipeline = aPipeline({
    due: { type: 'date' },
    count: { type: 'integer' },
    until: { type: 'date', optional: true },
    note: { type: 'string', optional: true, choices: ['late'] },
    names: { type: 'list', optional: true, entries: { type: 'integer' } },
  });
  const RESOLVED = { due: '2024-02-29', count: 3, until: null, note: null, names: [] };
  const TEXTS = { due: '2024-02-29', count: '3', until: '', note: '', names: '' };
  const typed = Object.entries(TEXTS);
  const form = Object.fromEntries(typed.map(([name, text]) => [`inputs.${name}`, text]));

  it.each([
    ['the API', () => ({ due: '2024-02-29', count: 3 })],
    ['a repeated run', () => RESOLVED],
    [
      'the command line',
      () =>
        parseInputOptions(
          pipeline,
          typed.map((each) => each.join('=')),
        ),
    ],
    ['the start form', () => (readStartFields(listStartFields(pipeline, form)) as { inputs: object }).inputs],
    [
      'a GitHub event',
      () => renderEventInputs({ ...TEXTS, until: '{{event.milestone.due}}' }, pipeline, { milestone: null }),
    ],
  ])('come from %s', (_, readInputs) => {
    expect(resolveInputs(pipeline, readInputs() as never, RUN)).toEqual({ ok: true, inputs: RESOLVED });
  });

  it.each([
    { due: '2023-02-29' },
    { due: '29.02.2024' },
    { due: '2024-02-29T10:00:00Z' },
    { due: null },
    { count: 1.5 },
    { count: '3' },
    { count: 2 ** 53 },
    { until: 'soon' },
  ])('refuse %j', (wrong) => {
    expect(resolveInputs(pipeline, { ...RESOLVED, ...wrong }, RUN)).toMatchObject({
      ok: false,
      name: Object.keys(wrong)[0],
    });
  });

  it.each([
    ['due', '2023-02-29'],
    ['count', '1,5'],
  ])('refuse a mistyped %s in the start form', (name, text) => {
    const fields = listStartFields(pipeline, { ...form, [`inputs.${name}`]: text });

    expect(readStartFields(fields)).toMatchObject({ error: { field: `inputs.${name}` } });
  });

  it('work in templates and expressions', () => {
    const cel = "inputs.due < '2024-03-01' && inputs.count == 3 && (inputs.until == null || inputs.until > inputs.due)";
    const evaluate = (until: string | null) => evaluateExpression(cel, { inputs: { ...RESOLVED, until } });

    expect(check({ ...pipeline, variables: { isDue: { cel } } })).toEqual([]);
    expect([null, '2024-03-01', '2024-01-01'].map(evaluate)).toMatchObject([
      { value: true },
      { value: true },
      { value: false },
    ]);
    expect(renderTemplate('{{inputs.due}} {{inputs.count}} ({{inputs.until}})', { inputs: RESOLVED })).toBe(
      '2024-02-29 3 ()',
    );
  });

  it("aren't free text, and a GitHub rule only has to set the required ones", () => {
    expect(listFreeInputs(pipeline)).toEqual([]);
    expect(validateEventInputs({ due: '2024-02-29', count: '3' }, pipeline)).toBeUndefined();
  });

  it("may be an object's field", () => {
    const order = aPipeline({ order: { type: 'object', fields: { due: { type: 'date', optional: true } } } });

    expect(resolveInputs(order, { order: {} }, RUN)).toEqual({ ok: true, inputs: { order: { due: null } } });
  });

  it("can't be tested with has(), or have a default too", () => {
    expect(check({ ...pipeline, variables: { hasEnd: { cel: 'has(inputs.until)' } } })).toEqual([
      expect.stringContaining('write inputs.until != null'),
    ]);
    expect(check(aPipeline({ count: { type: 'integer', optional: true, default: 1 } }))).toHaveLength(1);
  });
});

describe("an input's pattern", () => {
  const withPattern = (pattern: string) => aPipeline({ id: { type: 'string', pattern } });

  it.each([
    String.raw`^\d{4}-\d{2}-\d{2}$`,
    String.raw`INV-\d+`,
    '[A-Z]*',
    '(staging|production)',
    '.+@example.org',
    String.raw`*\.csv`,
  ])("can't be the regular expression %s", (pattern) => {
    expect(check(withPattern(pattern))).toEqual([expect.stringContaining('regular expression')]);
    expect(resolveInputs(withPattern(pattern), { id: '2024-02-29' }, RUN)).toMatchObject({
      message: expect.stringContaining('regular expression'),
    });
  });

  it.each(['INV-*', 'v*.*.*', 'report.*', '[urgent] *', '$*', String.raw`C:\data\*`, 'https://example.org/**', '+49*'])(
    'can be %s',
    (pattern) => {
      expect(check(withPattern(pattern))).toEqual([]);
    },
  );

  it('that looks like a regular expression still admits the run that has matched it', () => {
    const request = { pipeline: withPattern('^*'), inputs: { id: '^1.2' }, requester: 'gus' };

    expect(validateRunRequest(request, 'r1')).toMatchObject({ ok: true });
  });
});
