import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { stringify } from 'yaml';
import { readConfig } from '../../src/config/config.ts';
import { parseWrittenConfig } from '../../src/config/file.ts';
import { OPERATIONS } from '../../src/contract/api.ts';
import { listFaults } from '../../src/contract/issues.ts';
import { ExpandedPipeline } from '../../src/contract/run/short-pipeline.ts';
import { readValidPipeline } from '../../src/pipeline/load-pipeline.ts';
import { validateRunRequest } from '../../src/policy/run/admission.ts';
import { aGate, SHORT_PIPELINE } from '../support/pipelines.ts';
import { createRunRecord } from '../../src/policy/run/record.ts';
import { warnOfUnprovenStart } from '../../src/policy/run/unproven-start.ts';

const SHORT = { ...SHORT_PIPELINE, actions: ['webhook'] };

let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'mandate-short-'));
});
afterAll(() => rm(folder, { recursive: true }));

/** Each field is on its own line. */
async function load(changed: object) {
  const file = join(folder, 'p.yaml');
  const fields = Object.entries({ ...SHORT, ...changed }).filter(([, value]) => value !== undefined);
  const write = (value: unknown) => stringify(value, { collectionStyle: 'flow', lineWidth: 0 });
  await writeFile(file, fields.map(([name, value]) => `${name}: ${write(value)}`).join(''));
  await writeFile(
    join(folder, 'mandate.mcp.json'),
    JSON.stringify({ 'wiki/search': { inputSchema: { type: 'object' } } }),
  );
  const settings = parseWrittenConfig(
    { workflows: [{ name: 'clerk', taskQueue: 'books' }], mcp: { wiki: { command: ['wiki'], read: ['search'] } } },
    folder,
  );
  return readValidPipeline(file, readConfig({ MANDATE_DATA: folder }, settings));
}

it('loads as one stage with an exact plan, even for an irreversible kind without rules', async () => {
  const pipeline = await load({ title: 'Pay', reads: ['wiki'], approval: { timeoutSeconds: '2h' } });

  expect(pipeline).toMatchObject({
    title: 'Pay',
    stages: [
      {
        name: 'clerk',
        agent: { id: 'clerk', workflow: 'clerk' },
        plan: { exact: true, replan: true, approval: { approvers: [{ id: 'lea' }], timeoutSeconds: 7_200 } },
        reads: ['wiki'],
      },
    ],
  });
});

it.each([
  [{ workflow: 'clerc' }, /:2:1: workflow: .*did you mean clerk/],
  [{ workflow: undefined }, /: model: the configuration file has no model/],
  [{ objective: 'Pay {{inputs.who}}.' }, /:3:1: objective: /],
  [{ actions: ['webhook', 'webhok'] }, /:4:\d+: actions\[1\]: .*did you mean webhook/],
  [{ actions: ['webhook', 'webhook'] }, /:4:\d+: actions\[1\]: .*listed twice/],
  [{ actions: undefined, reads: ['wiki'] }, /: actions: is missing; .*use "stages"/],
  [{ actions: [{ kind: 'webhook', approval: 'rules' }] }, /:4:\d+: actions\[0\]: write only the name/],
  [{ actions: ['git/git_status'] }, /actions\[0\]: .*under its server's "actions"/],
  [{ reads: ['git/git_status'] }, /reads\[0\]: must be a server's name/],
  [{ recheck: true }, /:6:1: recheck: .*list their MCP servers under reads/],
  [{ approvers: undefined }, /: approvers: is missing/],
  [{ approvers: ['lea', '{{inputs.boss}}'], approval: { title: 'Pay' } }, /:5:\d+: approvers\[1\]: /],
  [{ approvers: Array.from({ length: 1_001 }, (_, n) => `p${n}`) }, /approvers: must have at most \d+ entries/],
  [{ approvers: ['clerk'] }, /:5:1: approvers: .*acting agent/],
  [{ approval: { title: '{{inputs.who}}' } }, /:6:\d+: approval\.title: /],
  [{ approval: { onTimeout: 'approve' } }, /:6:\d+: approval\.onTimeout: a timeout can't approve/],
  [{ approval: { rule: { quorum: 2 } } }, /:6:\d+: approval\.rule\.quorum: /],
  [{ approval: { approvers: ['ana'] } }, /approvers belongs next to approval/],
  [{ timeoutSeconds: 60 }, /:6:1: timeoutSeconds: only a stage's agent .* under "approval"/],
  [{ scope: [{ vendor: 'acme' }] }, /:6:1: scope: only a stage has this field/],
  [{ approvers: undefined, aprovers: ['lea'] }, /did you mean approvers/],
  [{ stages: [aGate()] }, /:2:1: workflow: .*move it into a stage, or remove "stages"/],
])('points to what was written for %j', async (changed, expected) => {
  const message = await load(changed).then(String, (error: Error) => error.message);

  expect(message).toMatch(expected);
  expect(message).not.toContain('stages[');
});

it.each([{ read: ['wiki'] }, { approval: { titel: 'Pay' } }, { approvers: [{ id: 'lea', rol: 'boss' }] }])(
  'reports the unknown field in %j, and nothing else',
  async (changed) => {
    const message = await load(changed).then(String, (error: Error) => error.message);

    expect(message.split('\n')).toEqual([expect.stringContaining('unknown field')]);
  },
);

it.each([
  ['the short form', (actions: string[]) => ({ ...SHORT, actions })],
  [
    'a stage',
    (kinds: string[]) => {
      const actions = kinds.map((kind) => ({ kind, approval: 'none' }));
      const agent = { id: 'clerk', workflow: 'clerk', objective: 'Pay.' };
      return { name: 'clerk', stages: [{ kind: 'agent', name: 'work', agent, actions }] };
    },
  ],
])('allows 128 tools in %s, and names that limit', (_form, write) => {
  const parse = (length: number) =>
    ExpandedPipeline.safeParse(write(Array.from({ length }, (_, n) => `hub/tool_${n}`)));

  expect(parse(128).error).toBeUndefined();
  expect(parse(129).error?.issues).toMatchObject([{ message: 'a stage can have at most 128 tools' }]);
});

it('keeps pointing there after it was loaded', async () => {
  const refused = validateRunRequest({ pipeline: await load({}), requester: 'lea' }, 'run');

  expect(refused).toMatchObject({ faults: [{ path: 'pipeline.approvers' }] });
});

it('is accepted by the API, which reports its mistakes too', () => {
  const { input } = OPERATIONS.start;
  const wrong = { pipeline: { ...SHORT, approvers: [] } };

  expect(input.safeParse({ pipeline: SHORT }).success).toBe(true);
  expect(listFaults(input.safeParse(wrong).error!, wrong)).toMatchObject([{ path: 'pipeline.approvers' }]);
});

it('warns of its irreversible kinds if the start is unproven', () => {
  const admitted = validateRunRequest({ pipeline: SHORT, requester: 'gus' }, 'run');
  if (!admitted.ok) throw new Error('It was refused.');
  const run = createRunRecord({ runId: 'run', workflowId: 'run/run', execution: '' }, admitted, '');

  expect(warnOfUnprovenStart(run)).toContain('(webhook) will be refused');
});
