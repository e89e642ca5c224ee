import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { loadPipeline } from '../../src/client.ts';

let file: string;
let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'mandate-pipeline-'));
  file = join(folder, 'pipeline.yaml');
});
afterAll(() => rm(folder, { recursive: true }));

const GATE = '{ kind: gate, name: ask, approval: { approvers: [{ id: ana }] } }';

/** Returns what is wrong with a pipeline, without the file name. */
async function faultsIn(text: string): Promise<string> {
  await writeFile(file, text);
  const error = await loadPipeline(file).then(
    () => new Error('It was read.'),
    (reason: Error) => reason,
  );
  return error.message.replaceAll(`${file}:`, '');
}

it('reads a pipeline and adds its defaults', async () => {
  await writeFile(file, `name: x\nvariables: { version: "1.10", count: 2 }\nstages: [${GATE}]\n`);

  expect(await loadPipeline(file)).toMatchObject({
    name: 'x',
    variables: { version: '1.10', count: 2 },
    stages: [{ name: 'ask', approval: { timeoutSeconds: 86_400 } }],
  });
});

it('rejects with the location of every mistake', async () => {
  await writeFile(file, `name: x\nstages:\n  - ${GATE}\n  - ${GATE}\n`);

  await expect(loadPipeline(file)).rejects.toMatchObject({
    name: 'MandateError',
    type: 'InvalidInput',
    message: `${file}:4:19: stages[1].name: the name "ask" is already used by an earlier stage; choose another name`,
    faults: [{ path: 'pipeline.stages[1].name' }],
  });
  await expect(loadPipeline(join(folder, 'none.yaml'))).rejects.toMatchObject({ type: 'InvalidInput' });
});

it.each([
  ['', /the file is empty/],
  ['# later\n', /the file is empty/],
  [
    `name: x\nvariables: { version: 1.10 }\nstages: [${GATE}]`,
    '2:14: variables.version: the value 1.10 would become 1.1; quote the value: "1.10"',
  ],
  [
    `name: x\nvariables: { commits: [a, 0012345] }\nstages: [${GATE}]`,
    /commits\[1\]: the value 0012345 would become 12345; quote the value/,
  ],
  [
    `name: x\ninputs: { v: { type: object, default: { v: 1.0 } } }\nstages: [${GATE}]`,
    /default\.v: the value 1\.0 would become 1;/,
  ],
  [
    `name: x\nvariables: { flag: True }\nstages: [${GATE}]`,
    /variables\.flag: the value True would become true; quote the value: "True"/,
  ],
  ['name: x\nstages:\n', '2:1: stages: the field is empty; write a list, or remove the field'],
  [`name: 1.10\nstages: [${GATE}]`, '1:1: name: the value must be text, given 1.10; quote the value: "1.10"'],
  [`name: x\ndescription:\nstages: [${GATE}]`, '2:1: description: the field is empty; write text, or remove the field'],
])('refuses %j', async (text, message) => {
  expect(await faultsIn(text)).toMatch(message);
});

it.each([
  ['approval: { quorum: 2, approvers: [{ id: ana }] }', 'quorum belongs under rule: rule: { quorum: 2 }'],
  ['approval: { timeout: 2d, approvers: [{ id: ana }] }', 'unknown field; did you mean timeoutSeconds?'],
  ['approval: { retries: 3, approvers: [{ id: ana }] }', 'unknown field; remove the field or correct its name'],
  ['approval: { approvers: [{ id: ana }], reminders: [30m] }', 'a reminder must be a fraction of the time until the'],
  ['approvers: [{ id: ana }]', 'approvers belongs under approval: approval: { approvers: ... }'],
  [
    'approval: { approvers: [{ id: ana }], rule: { timeoutSeconds: 5 } }',
    'timeoutSeconds belongs next to rule, not inside rule',
  ],
])('explains where a field of %j belongs', async (fields, message) => {
  expect(await faultsIn(`name: x\nstages: [{ kind: gate, name: ask, ${fields} }]`)).toContain(message);
});

it.each([
  ['inputs: { a: { type: string, choices: [1, b] } }', 'inputs.a.choices[0]: the value must be a string, given 1'],
  ['inputs: { a: { type: number, pattern: "1*" } }', 'inputs.a.pattern: pattern has no effect for the type number'],
  [
    'inputs: { a: { type: list, fields: { b: { type: string } } } }',
    'inputs.a.fields: fields has no effect for the type list',
  ],
])('reports declarations without effect in %j', async (inputs, message) => {
  expect(await faultsIn(`name: x\n${inputs}\nstages: [${GATE}]`)).toContain(message);
});

it.each([
  ['ledger_done', 'the action ledger_done needs items to close; list items under "items"'],
  ['deploy_publish_prevalidated_artifact', 'only verified artifacts can be published'],
  ['git_push', 'only the work of a coding agent can be pushed'],
  ['github_pull_request', 'add a rule for git_push'],
])('reports an action %s that could never succeed', async (kind, message) => {
  const agent = 'kind: agent, name: act, agent: { id: a, command: [a], objective: Act. }';
  const approval = '{ approvers: [{ id: ana }] }';

  expect(
    await faultsIn(`name: x\nstages: [{ ${agent}, actions: [{ kind: ${kind}, approval: ${approval} }] }]`),
  ).toContain(message);
});

it('reports an escalation level after the deadline', async () => {
  const level = '{ afterSeconds: 60, to: [{ id: ben }] }';
  const approval = `{ approvers: [{ id: ana }], timeoutSeconds: 60, escalation: [${level}] }`;

  expect(await faultsIn(`name: x\nstages: [{ kind: gate, name: ask, approval: ${approval} }]`)).toContain(
    'escalation[0].afterSeconds: the escalation starts after 60 s, but the deadline is after 60 s',
  );
});
