import { describe, expect, it } from 'vitest';
import { Pipeline } from '../../../src/contract/run/pipeline.ts';
import { validateRunRequest } from '../../../src/policy/run/admission.ts';
import { resolveInputs } from '../../../src/policy/run/inputs.ts';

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
