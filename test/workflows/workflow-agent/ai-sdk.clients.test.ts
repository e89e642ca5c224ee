import { spawn, type ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Ajv } from 'ajv';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { z } from 'zod';
import { BuiltInKind } from '../../../src/contract/dispatch/kinds.ts';
import { toInputSchema } from '../../../src/kinds/input-schema.ts';
import { describeKindForModel } from '../../../src/kinds/table.ts';
import { startModel, type Refusal } from '../../agents/support/model.ts';
import type { Reply } from '../../agents/support/protocols.ts';
import { installNpmPackages } from '../../support/npm-packages.ts';
import { until } from '../../support/until.ts';
import { nodePackage } from '../../support/verdaccio.ts';
import { createNodeApplication } from '../../temporal-plugin/application.ts';
import { INTEGRATIONS } from '../../temporal-plugin/integrations.ts';
import { postStatus, scale, tool } from './model.ts';
import type { ToolCall } from './fixtures/activities.ts';
import { ANA, World } from './world.ts';

interface ChatRequest {
  readonly messages: { readonly content: string; readonly tool_calls?: unknown }[];
  readonly tools: { readonly function: { readonly name: string; readonly parameters: object } }[];
  readonly reply: (reply: Reply | Refusal) => void;
}

const TSC = fileURLToPath(new URL('../../../node_modules/typescript/bin/tsc', import.meta.url));
const [REAL_ID, INVENTED_ID] = ['i-0a1b2c3d4e', 'i-9f8e7d6c5b'];

const requests: ChatRequest[] = [];
const model = await startModel((_, body) => new Promise((reply) => void requests.push({ ...JSON.parse(body), reply })));
const world = new World();
let folder: string;
let node: string;
let worker: ChildProcess;

beforeAll(async () => {
  const modules = await installNpmPackages(INTEGRATIONS);
  node = join(modules, nodePackage(), 'bin', 'node');
  ({ folder } = await createNodeApplication(modules));
  // The checkout's own compiler must not read it.
  renameSync(join(folder, 'oncall-workflows.ts.txt'), join(folder, 'workflows.ts'));
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  await world.open();
  startWorker();
});
afterAll(async () => {
  worker.kill('SIGKILL');
  model.close();
  await world.close();
  rmSync(folder, { recursive: true });
});

function startWorker(): void {
  const { address, namespace } = world.mandate;
  const settings = JSON.stringify({ taskQueue: world.taskQueue, modelUrl: model.url });
  const env = { TEMPORAL_ADDRESS: address, TEMPORAL_NAMESPACE: namespace };
  worker = spawn(node, ['oncall-worker.mjs', settings], { cwd: folder, env, stdio: ['ignore', 'inherit', 'inherit'] });
}

const next = () => until('a request to the model', () => requests.shift());
const listTools = ({ tools }: ChatRequest) => tools.map((each) => each.function.name);
const readDecision = ({ messages }: ChatRequest): unknown => JSON.parse(messages.at(-1)?.content ?? '');

function call({ reply }: ChatRequest, { id, name, input }: ToolCall): void {
  reply({ id, tool: name, input: input[0] as Record<string, unknown> });
}

it("type-checks the user's workflow", async () => {
  const options = '--noEmit --strict --skipLibCheck --module nodenext --types node workflows.ts'.split(' ');

  expect(await execa(process.execPath, [TSC, ...options], { cwd: folder, reject: false })).toMatchObject({
    stdout: '',
    exitCode: 0,
  });
});

it('follows an approved plan with two actions, although its worker is killed while a request waits', async () => {
  const run = await world.start({ approval: ANA, stage: { plan: { agent: true, approval: ANA } } });
  const planning = await next();
  expect(listTools(planning)).toEqual(['metrics', 'give_up']);
  planning.reply({ text: 'Add servers, then tell customers.' });
  await run.decide('approve');

  const first = await next();
  expect(listTools(first)).toEqual(['metrics', 'scale', 'post_status', 'finish', 'give_up']);
  expect(first.messages[0]?.content).toContain('Add servers, then tell customers.');
  call(first, tool('metrics', { service: 'checkout' }));
  call(await next(), scale(REAL_ID));
  await run.request();
  worker.kill('SIGKILL');
  await once(worker, 'exit');
  await run.decide('approve');
  startWorker();

  const resumed = await next();
  expect(readDecision(resumed)).toMatchObject({ outcome: 'completed', receipt: { done: 'scale' } });
  call(resumed, postStatus());
  await run.decide('approve');
  call(await next(), tool('finish', { text: 'Checkout is fast again.' }));

  expect(await run.result()).toMatchObject({ status: 'completed', summary: 'Checkout is fast again.' });
  expect(await run.effects()).toEqual(['scale', 'post_status']);
  expect(await run.entries('violation')).toEqual([]);
  expect(requests).toEqual([]);
});

it('makes an exact plan with the same workflow, which runs after one approval', async () => {
  const run = await world.start({ approval: ANA, stage: { plan: { agent: true, exact: true, approval: ANA } } });
  call(await next(), scale());
  call(await next(), postStatus());
  const planned = await next();
  expect(readDecision(planned)).toMatchObject({ outcome: 'planned' });
  planned.reply({ text: 'Checkout needs more servers.' });
  await run.decide('approve');
  (await next()).reply({ text: 'Checkout is fast again.' });

  expect(await run.result()).toMatchObject({ status: 'completed' });
  expect(await run.effects()).toEqual(['scale', 'post_status']);
});

it('clears a plan, and makes a second one after the first has run', async () => {
  const plan = { agent: true, exact: true, replan: true, approval: ANA } as const;
  const run = await world.start({ approval: ANA, stage: { plan } });
  const first = await next();
  expect(listTools(first)).toEqual([
    'metrics',
    'scale',
    'post_status',
    'clear_plan',
    'finish',
    'ask_person',
    'give_up',
  ]);
  call(first, postStatus());
  call(await next(), tool('clear_plan', {}));
  const cleared = await next();
  expect(readDecision(cleared)).toMatchObject({ outcome: 'completed', removed: [expect.any(String)] });
  call(cleared, scale());
  (await next()).reply({ text: 'Checkout needs more servers.' });
  await run.decide('approve');

  call(await next(), postStatus());
  const planned = await next();
  expect(readDecision(planned)).toMatchObject({ outcome: 'planned' });
  planned.reply({ text: 'Customers should know.' });
  await run.decide('approve');
  (await next()).reply({ text: 'Checkout is fast again.' });

  expect(await run.result()).toMatchObject({ status: 'completed', summary: 'Checkout is fast again.' });
  expect(await run.effects()).toEqual(['scale', 'post_status']);
});

function end({ reply }: ChatRequest, reason: string, message: object): void {
  reply({ status: 200, body: { choices: [{ finish_reason: reason, message: { role: 'assistant', ...message } }] } });
}

it.each([
  ['length', 'Next, I will', '(length)'],
  ['content_filter', null, '(content-filter)'],
  ['stop', '', 'empty'],
])('asks nobody about half a plan if a reply ends with %s and the text %j', async (reason, content, error) => {
  const run = await world.start({ approval: ANA, stage: { plan: { agent: true, exact: true, approval: ANA } } });
  call(await next(), scale());
  end(await next(), reason, { content });

  expect(await run.result()).toMatchObject({ status: 'failed', error: expect.stringContaining(error) });
  expect(await run.entries('approval.requested')).toEqual([]);
});

it("doesn't send cut-off arguments back to the server", async () => {
  const run = await world.start();
  const cutOff = { id: 'call', type: 'function', function: { name: 'scale', arguments: '{"target":' } };
  end(await next(), 'tool_calls', { tool_calls: [cutOff] });
  const { messages, reply } = await next();
  reply({ text: 'I gave up.' });

  expect(messages.at(-2)?.tool_calls).toMatchObject([{ function: { arguments: '{}' } }]);
  await run.result();
  expect(await run.effects()).toEqual([]);
});

it('blocks an invented ID, even after a refusal and an error have quoted it', async () => {
  const run = await world.start();
  call(await next(), tool('metrics', { service: 'checkout' }));
  call(await next(), scale(INVENTED_ID));
  const blocked = { outcome: 'refused', reason: expect.stringContaining(INVENTED_ID) };
  const refused = await next();
  expect(readDecision(refused)).toMatchObject(blocked);
  call(refused, tool('metrics', { host: INVENTED_ID }));
  const failed = await next();
  expect(failed.messages.at(-1)?.content).toContain(INVENTED_ID);
  call(failed, scale(INVENTED_ID));
  const refusedAgain = await next();
  expect(readDecision(refusedAgain)).toMatchObject(blocked);
  refusedAgain.reply({ text: 'I gave up.' });

  await run.result();
  expect(await run.effects()).toEqual([]);
});

it('gives the model valid schemas, in which free-form fields stay open', async () => {
  const builtIn = BuiltInKind.options.map((kind) => ({ kind, ...describeKindForModel(kind) }));
  const union = z.union([z.object({ url: z.string() }), z.object({ host: z.string() })]);
  const actions = [
    ...builtIn,
    { kind: 'unconvertible', schema: toInputSchema({}) },
    { kind: 'recursive', schema: toInputSchema({ target: union, payload: z.object({ body: z.json() }) }) },
  ];
  const args = [{ phase: 'EXECUTE', prompt: 'Look at your tools.', actions }];
  await world.mandate.client.workflow.start('oncall', { taskQueue: world.taskQueue, workflowId: randomUUID(), args });
  const { tools, reply } = await next();
  reply({ text: 'Done.' });

  const schemas = new Map(tools.map(({ function: { name, parameters } }) => [name, parameters]));
  const ajv = new Ajv({ strictTypes: false });
  for (const { kind, schema } of builtIn) {
    const properties = { ...(schema['properties'] as object), note_for_approver: expect.anything() };
    expect(schemas.get(kind)).toEqual({ ...schema, properties });
    expect(ajv.validate(schema, {})).toBe(false);
  }
  const action = { target: { url: 'https://shop.example' }, payload: { body: { lines: [{ price: 1 }, null] } } };
  const refusing = ['webhook', 'unconvertible', 'recursive'].filter(
    (kind) => !ajv.validate(schemas.get(kind) ?? false, action),
  );
  expect(refusing).toEqual([]);
});
