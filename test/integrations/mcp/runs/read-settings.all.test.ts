import { mkdtempSync, rmSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { parseWrittenConfig, type WrittenConfig } from '../../../../src/config/file.ts';
import { loadConfiguredKinds } from '../../../../src/config/kinds.ts';
import { toModelName } from '../../../../src/contract/agent/model-names.ts';
import type { JsonObject } from '../../../../src/contract/json.ts';
import { Pipeline } from '../../../../src/contract/run/pipeline.ts';
import { createToolSchemas, readToolArguments } from '../../../../src/integrations/mcp/kinds/arguments.ts';
import { toArgumentsSchema } from '../../../../src/kinds/input-schema.ts';
import { validatePipelineWithoutInputs } from '../../../../src/policy/run/admission.ts';

const command = ['server'];

function configure(written: WrittenConfig) {
  const folder = mkdtempSync(path.join(os.tmpdir(), 'read-settings-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return parseWrittenConfig(written, folder);
}

it.each(['read', 'actions'])('refuses to load a tool under "%s" that has no pin', async (list) => {
  const config = configure({ mcp: { files: { command, [list]: ['search'] } } });

  await expect(loadConfiguredKinds(config)).rejects.toThrow(/^The MCP tool files\/search isn't in .*mandate mcp pin$/);
});

it.each([
  ['an unknown server', { workflow: 'agent' }, 'flies', 'did you mean files?'],
  ['a server without reads', { workflow: 'agent' }, 'mail', 'no tools under "read"'],
  ['a program', { command: ['true'] }, 'files', 'only a workflow agent'],
])('refuses a stage that reads with %s', (_, agent, server, problem) => {
  const { mcpServers, workflows } = configure({
    workflows: [{ name: 'agent', taskQueue: 'agent' }],
    mcp: { files: { command, read: ['search'] }, mail: { command } },
  });
  const stage = { kind: 'agent', name: 'work', agent: { id: 'clerk', objective: 'File.', ...agent }, reads: [server] };
  const settings = { mcpServers, agentWorkflows: workflows, approvalRules: {} };

  const faults = validatePipelineWithoutInputs(Pipeline.parse({ name: 'job', stages: [stage] }), settings);

  expect(faults).toMatchObject([{ path: expect.stringContaining('reads'), message: expect.stringContaining(problem) }]);
});

describe("a tool's name for a model", () => {
  it('is valid and distinct, however long the tool is named', () => {
    const long = `${'s'.repeat(20)}/${'t.'.repeat(39)}`;

    const names = [`${long}a`, `${long}b`, 'clear/plan', 'db/get.user'].map(toModelName);

    expect(names.filter((name) => /^[a-zA-Z0-9_-]{1,64}$/.test(name))).toEqual([...new Set(names)]);
    expect(names.slice(2)).toEqual(['clear__plan', 'db__get_user']);
  });

  it.each<[string, WrittenConfig]>([
    ['another tool', { mcp: { db: { command, read: ['get.user'], actions: ['get_user'] } } }],
    [
      'a kind',
      { kinds: [{ name: 'db__get_user', module: './kind.mjs' }], mcp: { db: { command, read: ['get_user'] } } },
    ],
  ])('must differ from that of %s', (_, written) => {
    expect(() => configure(written)).toThrow(/a model would know both .* as db__get_user/);
  });
});

describe("a tool's schema for a model", () => {
  const convert = (schema: JsonObject) => toArgumentsSchema(createToolSchemas(readToolArguments(schema), []).payload);
  const text = { type: 'string' };

  it('lists its fields even if it has none', () => {
    expect(convert({ type: 'object' })).toEqual({ type: 'object', properties: {}, additionalProperties: {} });
  });

  it('keeps its references', () => {
    const schema = { properties: { page: { $ref: '#/$defs/page' } }, $defs: { page: text } };

    expect(convert(schema)).toMatchObject(schema);
  });

  it('has the fields of a union at its top, and only describes the union', () => {
    const byId = { properties: { by: { const: 'id' }, id: text }, required: ['id'] };
    const byName = { properties: { by: { const: 'name' }, name: text }, required: ['name'] };

    expect(convert({ oneOf: [byId, { $ref: '#/$defs/byName' }], $defs: { byName } })).toEqual({
      type: 'object',
      properties: { by: { anyOf: [{ const: 'id' }, { const: 'name' }] }, id: text, name: text },
      description: expect.stringContaining('"required":["id"]'),
      $defs: expect.anything(),
      additionalProperties: {},
    });
  });
});
