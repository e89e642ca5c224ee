import { fileURLToPath } from 'node:url';
import { bundleWorkflowCode, DefaultLogger } from '@temporalio/worker';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import * as activities from '../../examples/workflow/src/activities.ts';
import { readExactPlan } from '../../src/contract/agent/exact-plan.ts';
import { PINS_FILE } from '../../src/contract/dispatch/mcp-server.ts';
import { startModel, type Refusal } from '../agents/support/model.ts';
import { BANK_COMMAND, listBankCalls } from '../integrations/mcp/runs/bank.ts';
import { until } from '../support/until.ts';
import { ANA, World, type Run } from '../workflows/workflow-agent/world.ts';

interface ChatRequest {
  readonly messages: readonly { readonly role: string; readonly content: string }[];
  readonly tools: readonly { readonly function: { readonly name: string } }[];
}
type Call = readonly [name: string, input: object];
/** A text, or the tools to call. */
type Step = string | readonly Call[];

interface Job {
  readonly steps: Step[];
  readonly requests: ChatRequest[];
  readonly contextTokens: number;
}

// JSON is dense, so this errs on the side of more tokens.
const CHARACTERS_PER_TOKEN = 3;
const jobs = new Map<string, Job>();
let callCount = 0;

const model = await startModel((_, body): Refusal => {
  const job = jobs.get(/job-[a-z]+/.exec(body)?.[0] ?? '');
  if (job === undefined) return { status: 400, body: { error: { message: 'Unknown job.' } } };
  if (body.length / CHARACTERS_PER_TOKEN > job.contextTokens) {
    const message = `This model's maximum context length is ${job.contextTokens} tokens.`;
    return { status: 400, body: { error: { message, code: 'context_length_exceeded' } } };
  }
  // Hundreds of long requests would fill the memory.
  if (job.requests.push(JSON.parse(body)) > 20) job.requests.shift();
  const step = job.steps.shift();
  if (step === undefined) return { status: 400, body: { error: { message: 'The script has ended.' } } };
  const message = typeof step === 'string' ? { content: step } : { tool_calls: step.map(toToolCall) };
  const usage = { prompt_tokens: 100, completion_tokens: 10 };
  return {
    status: 200,
    body: { choices: [{ finish_reason: 'stop', message: { role: 'assistant', ...message } }], usage },
  };
});

function toToolCall([name, input]: Call) {
  return { id: `call_${(callCount += 1)}`, type: 'function', function: { name, arguments: JSON.stringify(input) } };
}

const world = new World();
beforeAll(async () => {
  vi.stubEnv('MODEL_URL', `${model.url}/v1`);
  const inputSchema = {
    type: 'object',
    properties: {
      to: { type: 'string' },
      fault: { type: 'string' },
      bytes: { type: 'integer' },
      amount: { type: 'integer' },
    },
  };
  const files = {
    'tools.json': JSON.stringify(['balance', 'pay'].map((name) => ({ name, inputSchema }))),
    [PINS_FILE]: JSON.stringify({ 'bank/balance': { inputSchema }, 'bank/pay': { inputSchema } }),
    'mandate.rules.yaml': 'version: 2\nallow: [{ tool: bank/pay }]\n',
  };
  const bank = { command: BANK_COMMAND, stateless: true, read: ['balance'], actions: ['pay'] };
  await world.open({ config: { mcp: { bank } }, files });
  const workflowBundle = await bundleWorkflowCode({
    workflowsPath: fileURLToPath(new URL('../../examples/workflow/src/workflows.ts', import.meta.url)),
    logger: new DefaultLogger('ERROR'),
    webpackConfigHook(config) {
      const turn = fileURLToPath(new URL('../../src/turn.ts', import.meta.url));
      const alias = { ...(config.resolve?.alias as object), 'mandate-tools/turn': turn };
      return { ...config, resolve: { ...config.resolve, alias } };
    },
  });
  await world.startWorker({ workflowBundle, activities });
});
afterAll(async () => {
  await world.close();
  vi.unstubAllEnvs();
  model.close();
});

const pay = (to: string, amount = 5): Call => ['bank__pay', { to, amount }];
const look = (input: object): Call => ['bank__balance', input];
const end = (name: string, text: string): Step => [[name, { text }]];

async function start(steps: Step[], { replan = true, recheck = false, contextTokens = 128_000 } = {}) {
  const name = `job-${String(jobs.size).replaceAll(/\d/g, (digit) => 'abcdefghij'[Number(digit)]!)}`;
  const job: Job = { steps, requests: [], contextTokens };
  jobs.set(name, job);
  const plan = { agent: true as const, exact: true, replan, recheck, approval: ANA };
  const actions = [{ kind: 'bank/pay', approval: 'rules' as const }];
  const run = await world.start({ agent: { objective: `Do ${name}.` }, stage: { plan, actions, reads: ['bank'] } });
  return {
    run,
    job,
    listTools: (index: number) => job.requests.at(index)?.tools.map((tool) => tool.function.name),
    lastMessage: (index: number) => job.requests.at(index)?.messages.at(-1)?.content,
  };
}

const readRequest = async (run: Run, except?: string) => world.client.request(await run.request(except));

describe.concurrent("the template's loop", () => {
  it('ends an idle job quietly', async () => {
    const { run, listTools } = await start([end('finish', 'No invoice is due.')]);

    expect(await run.result()).toMatchObject({ status: 'completed', warnings: [], summary: 'No invoice is due.' });
    expect(listTools(0)).toEqual(expect.arrayContaining(['finish', 'ask_person', 'give_up']));
    expect(await run.entries('approval.requested')).toEqual([]);
  });

  it('takes a reply after its steps as their explanation, and reports what the model used', async () => {
    const { run } = await start([[pay('ana')], 'It is due.', end('finish', 'Paid.')]);
    expect(readExactPlan((await readRequest(run)).action)?.plan).toEqual({ text: 'It is due.' });
    await run.decide('approve');

    expect(await run.result()).toMatchObject({ status: 'completed', summary: 'Paid.' });
    expect((await world.mandate.store.agents.get(run.agentId))?.usage).toMatchObject({ tokens: 330 });
  });

  it('fails a job that the model gives up', async () => {
    const { run } = await start([[pay('ana')], end('give_up', 'The invoice is missing.')]);

    expect(await run.result()).toMatchObject({
      status: 'failed',
      error: expect.stringContaining('invoice is missing'),
    });
    expect(await run.entries('approval.requested')).toEqual([]);
  });

  it.each([
    ['instead of a first plan', []],
    ['after its steps were cleared', [[pay('ana')], [['clear_plan', {}] as const]]],
  ])('turns a plain reply %s into a question, after one reminder', async (_, before) => {
    const { run, lastMessage } = await start([...before, 'Which Jan?', 'Which Jan Novak?', end('give_up', 'Enough.')]);
    const question = await readRequest(run);

    expect(question.action).toMatchObject({ kind: 'finding', payload: { title: 'Which Jan Novak?' } });
    expect(lastMessage(-1)).toContain('finish, ask_person, give_up');
  });

  it("doesn't let a question after a plan pass for success", async () => {
    const { run } = await start([[pay('ana')], 'It is due.', 'And Ben?', 'And Ben?', end('finish', 'Paid Ana.')]);
    const planId = await run.request();
    await run.decide('approve');
    expect((await readRequest(run, planId)).action).toMatchObject({ payload: { category: 'question' } });
    await run.decide('approve', { reason: 'Not this month.' });

    expect(await run.result()).toMatchObject({ status: 'completed', summary: 'Paid Ana.' });
  });

  it("gives up with a plain reply if the turn can't ask, and only offers what each turn can use", async () => {
    const { run, listTools } = await start([[pay('ana')], 'It is due.', 'Sorry.', 'Ben is missing.'], {
      replan: false,
    });
    await run.decide('approve');

    expect(await run.result()).toMatchObject({ status: 'failed', error: expect.stringContaining('Ben is missing') });
    expect(listTools(0)).toEqual(['read_metrics', 'bank__balance', 'bank__pay', 'give_up']);
    expect(listTools(-1)).toEqual(['read_metrics', 'bank__balance', 'bank__pay', 'finish', 'give_up']);
  });

  it("doesn't finish without a text, or before the model has seen its other results", async () => {
    const early: Step = [look({}), ['finish', { text: 'All is well.' }]];
    const { run } = await start([end('finish', ' '), early, end('finish', 'Nothing is due.')]);

    expect(await run.result()).toMatchObject({ status: 'completed', summary: 'Nothing is due.' });
  });

  it('asks the model to continue after an empty reply, but not forever', async () => {
    const [patient, silent] = await Promise.all([start([[pay('ana')], '', 'It is due.']), start(['', '', ''])]);

    expect(readExactPlan((await readRequest(patient.run)).action)?.steps).toHaveLength(1);
    expect(patient.lastMessage(-1)).toContain('Please continue');
    expect(await silent.run.result()).toMatchObject({
      status: 'failed',
      error: expect.stringContaining('empty 3 times'),
    });
  });

  it("names the limit if even the prompt doesn't fit the model", async () => {
    const { run } = await start([], { contextTokens: 100 });

    expect(await run.result()).toMatchObject({ status: 'failed', error: expect.stringContaining("model's context") });
  });

  it.each([128_000, 32_000])('plans after 60 reads of 50,000 characters, with %d tokens', async (contextTokens) => {
    const reads = Array.from({ length: 60 }, () => [look({ bytes: 50_000 })]);
    const { run, job } = await start([...reads, [pay('ana')], 'It is due.'], { contextTokens });
    await until('the last reply', () => job.steps.length === 0, 280);

    expect(readExactPlan((await readRequest(run)).action)?.steps).toHaveLength(1);
    expect(JSON.stringify(job.requests.at(-1))).toContain('removed to save space');
  });
});

describe.concurrent("the template's loop in a recheck", () => {
  const keep: Call = ['keep_plan', { text: 'Only a counter has changed.' }];

  /** Approves a plan that rests on a read whose answer is different each time. */
  async function startRecheck(to: string, steps: Step[]) {
    const started = await start([[look({ fault: 'state' })], [pay(to)], 'It is due.', ...steps], { recheck: true });
    const planId = await started.run.request();
    await started.run.decide('approve');
    const readNextPlan = async () => readExactPlan((await readRequest(started.run, planId)).action);
    return { ...started, readNextPlan, listPayments: () => listBankCalls(world.folder, `pay ${to}`) };
  }

  it("runs a plan that the model keeps, and doesn't offer finish", async () => {
    const { run, listTools, listPayments } = await startRecheck('kim', [[keep], end('finish', 'Paid.')]);

    expect(await run.result()).toMatchObject({ status: 'completed', summary: 'Paid.' });
    expect(listPayments()).toEqual(['pay kim 5']);
    expect(listTools(3)?.slice(3)).toEqual(['clear_plan', 'keep_plan', 'ask_person', 'give_up']);
  });

  it('passes a plain reply on to the approvers, without a reminder or a question', async () => {
    const { readNextPlan, listPayments } = await startRecheck('lou', ['Is Lou still due?']);

    expect(await readNextPlan()).toMatchObject({ plan: { text: 'Is Lou still due?' }, steps: [expect.anything()] });
    expect(listPayments()).toEqual([]);
  });

  it('fails with the reply that follows a withdrawal', async () => {
    const { run, listPayments } = await startRecheck('max', [[keep, ['clear_plan', {}]], 'Max was already paid.']);

    expect(await run.result()).toMatchObject({ status: 'failed', error: expect.stringContaining('already paid') });
    expect(listPayments()).toEqual([]);
  });

  it('sends a proposal that follows keep_plan in the same reply', async () => {
    const { readNextPlan, listPayments } = await startRecheck('ned', [[keep, pay('ned', 7)], 'It is more now.']);

    expect((await readNextPlan())?.steps).toMatchObject([{ action: { payload: { amount: 7 } } }]);
    expect(listPayments()).toEqual([]);
  });
});

it("the template's loop lists 100 steps after 300 reads of 10 KB, and still knows the IDs that it read first", async () => {
  const reads = Array.from({ length: 300 }, (_, index) => [
    look(index === 0 ? { to: 'ACC-48213' } : { bytes: 10_000 }),
  ]);
  const steps = Array.from({ length: 99 }, (_, index) => [pay('ACC-48213', index + 1)]);
  const { run, job } = await start([...reads, ...steps, [pay('ACC-90417')], 'They are due.']);
  await until('the last reply', () => job.steps.length === 0, 840);
  const listed = readExactPlan((await readRequest(run)).action)?.steps ?? [];

  expect(listed.map(({ action }) => action.payload['amount'])).toEqual([...steps.map((_, index) => index + 1), 5]);
  const unseen = listed.filter(({ warnings }) => warnings.some(({ code }) => code === 'unseen_id'));
  expect(unseen).toEqual([listed.at(-1)]);
  const [first] = (await run.turn().fetchHistory()).events ?? [];
  expect(first?.workflowExecutionStartedEventAttributes?.continuedExecutionRunId).toBeTruthy();
}, 900_000);
