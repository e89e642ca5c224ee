import { readFile } from 'node:fs/promises';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { pipelineJsonSchema } from '../../scripts/json-schemas.ts';
import { ExpandedPipeline } from '../../src/contract/run/short-pipeline.ts';
import { SHORT_PIPELINE } from '../support/pipelines.ts';
import { tablesOf } from './tables.ts';

interface Part {
  readonly properties: Readonly<Record<string, { readonly default?: unknown }>>;
  readonly required?: readonly string[];
}

const schema = JSON.parse(JSON.stringify(pipelineJsonSchema())) as { readonly $defs: Record<string, Part> };

const isValid = new Ajv2020({ strict: false }).compile(schema);

const SECTIONS: readonly (readonly [string, Part | undefined])[] = [
  ['Top-level fields', schema.$defs['Pipeline']],
  ['Inputs', schema.$defs['InputSpec']],
  ['Enforcement', schema.$defs['Pipeline']?.properties['enforcement'] as Part | undefined],
  ['Agent stage', schema.$defs['AgentStage']],
  ['Agent', schema.$defs['AgentSpec']],
  ['Budget', schema.$defs['ErrorBudget']],
  ['Plan', schema.$defs['AgentStage']?.properties['plan'] as Part | undefined],
  ['Check', schema.$defs['Check']],
  ['Allowed action', schema.$defs['ActionRule']],
  ['Gate stage', schema.$defs['GateStage']],
  ['Votes', schema.$defs['Votes']],
  ['forEach stage', schema.$defs['ForEachStage']],
  ['Parallel stage', schema.$defs['ParallelStage']],
  ['Condition stage', schema.$defs['ConditionStage']],
  ['Approver', schema.$defs['Approver']],
  ['Escalation level', schema.$defs['AskedLevel']],
];

describe('the page about pipelines', () => {
  it.each(SECTIONS)('lists every field of "%s" with its default', async (title, part) => {
    const tables = tablesOf(await readFile(new URL('../../docs/reference/pipelines.md', import.meta.url), 'utf8'));

    const listed = tables.get(title)?.map(([field, , standard]) => [field, standard]);

    expect(listed).toEqual(
      Object.entries(part?.properties ?? {})
        .filter(([field]) => !isStage(part) || !['kind', 'name'].includes(field))
        .map(([field, about]) => [`\`${field}\``, defaultOf(field, about, part)]),
    );
  });
});

it('the page about pipelines lists every field of an approval', async () => {
  const page = await readFile(new URL('../../docs/reference/pipelines.md', import.meta.url), 'utf8');

  const [, section = ''] = /## Approval\n([^#]*)/.exec(page.replaceAll(/\]\([^)]*\)/g, ']')) ?? [];
  const fields = Object.keys(schema.$defs['ApprovalSettings']?.properties ?? {});
  expect([...section.matchAll(/`(\w+)`/g)].map(([, field]) => field)).toEqual([...fields, 'editable']);
});

describe('the published schema of pipelines', () => {
  it('matches the code; update it with: npx tsx scripts/write-schemas.ts', async () => {
    const file = new URL('../../docs/pipeline.schema.json', import.meta.url);

    const published: unknown = JSON.parse(await readFile(file, 'utf8'));

    expect(published).toEqual(schema);
  });

  it.each([
    ['a pipeline with nothing left out', {}],
    ['no stages', { stages: [] }],
    ['an unknown field', { owner: 'ada' }],
    ['a name with a slash', { name: 'a/b' }],
    ['an input without a type', { inputs: { source: {} } }],
    ['an unknown kind of stage', { stages: [{ kind: 'wait', name: 'wait' }] }],
    ['a stage inside a condition', { stages: [condition({ kind: 'gate', name: 'ask' })] }],
    ['a quorum of nobody', { stages: [gate({ rule: { quorum: 0 } })] }],
    ['a quorum by groups', { stages: [gate({ rule: { quorum: { legal: 1, security: 2 } } })] }],
    ['a title of two lines', { stages: [gate({ title: 'one\ntwo' })] }],
    ['a fraction of a second', { stages: [gate({ timeoutSeconds: 0.5 })] }],
  ])('judges %s as the code does', async (_, changed) => {
    const text = await readFile(new URL('../../examples/publish/pipeline.yaml', import.meta.url), 'utf8');
    const pipeline: unknown = { ...(parse(text) as object), ...changed };

    expect(isValid(pipeline)).toBe(ExpandedPipeline.safeParse(pipeline).success);
  });

  it.each([
    [{}, true],
    [{ reads: ['wiki'], approvers: ['ana', { group: 'legal' }], approval: { timeoutSeconds: '2h' } }, true],
    [{ approvers: undefined }, false],
    [{ actions: [] }, false],
    [{ stages: [gate({})] }, false],
  ])('judges the short form with %j as the code does', (changed, expected) => {
    const pipeline: unknown = JSON.parse(JSON.stringify({ ...SHORT_PIPELINE, ...changed }));

    expect(isValid(pipeline)).toEqual(expected);
    expect(ExpandedPipeline.safeParse(pipeline).success).toEqual(expected);
  });
});

/** Whether the page lists the fields `kind` and `name` once for all stages. */
function isStage(part: Part | undefined): boolean {
  return part?.properties['kind'] !== undefined && 'const' in part.properties['kind'];
}

function defaultOf(field: string, about: { readonly default?: unknown }, part: Part | undefined): string {
  if (about.default !== undefined) {
    return `\`${typeof about.default === 'string' ? about.default : JSON.stringify(about.default)}\``;
  }
  return part?.required?.includes(field) ? 'required' : '-';
}

function gate(approval: object): object {
  return { kind: 'gate', name: 'ask', approval: { approvers: [{ id: 'ada' }], ...approval } };
}

function condition(stage: object): object {
  // The format's word; nothing awaits this.
  // oxlint-disable-next-line unicorn/no-thenable
  return { kind: 'condition', name: 'if', if: 'true', then: [stage] };
}
