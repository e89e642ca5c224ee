import { createRequire } from 'node:module';
import { expect, it, onTestFinished } from 'vitest';
import { govern } from '../../packages/tools/index.ts';
import { startFakeMandate } from '../../packages/tools/testing/index.ts';
import { invoke, type Fields } from '../../packages/tools/values.ts';
import { installNpmPackages } from '../support/npm-packages.ts';

const PACKAGES = { ai: '4.3.19', '@langchain/core': '0.3.0', '@openai/agents-core': '0.0.17', zod: '3.25.67' };
const OPTIONS = { session: 'chat', later: true };
const ABOUT = { name: 'refund', description: 'Refunds an order.' };

type Load = (name: string) => Fields;

const execute = (): string => 'refunded';
const createSchema = (load: Load): unknown => invoke(load('zod'), 'object', {});

function callAiSdk(load: Load): unknown {
  const toolCalls = [{ toolCallType: 'function', toolCallId: 'call-1', toolName: 'refund', args: '{}' }];
  const model = {
    specificationVersion: 'v1',
    doGenerate: () => ({ toolCalls, usage: {}, finishReason: 'tool-calls' }),
  };
  const tools = govern({ refund: { parameters: createSchema(load), execute } }, OPTIONS);
  return invoke(load('ai'), 'generateText', { model, tools, prompt: 'Refund.' });
}

function callLangChain(load: Load): unknown {
  const tool = invoke(load('@langchain/core/tools'), 'tool', execute, { ...ABOUT, schema: createSchema(load) });
  return invoke(govern(tool as Fields, OPTIONS), 'invoke', { type: 'tool_call', id: 'call-1', args: {} });
}

function callOpenAi(load: Load, options: object): unknown {
  const sdk = load('@openai/agents-core');
  const tool = invoke(
    sdk,
    'tool',
    govern({ ...ABOUT, parameters: createSchema(load), execute }, { ...OPTIONS, ...options }),
  );
  const RunContext = sdk['RunContext'] as new () => object;
  return invoke(tool as Fields, 'invoke', new RunContext(), '{}');
}

async function prepare() {
  const load: Load = createRequire(await installNpmPackages(PACKAGES));
  const mandate = await startFakeMandate();
  onTestFinished(() => mandate.stop());
  mandate.allow('refund');
  return { load, mandate };
}

it.each([
  ['AI SDK 5.0', callAiSdk],
  ['@langchain/core 0.3.58', callLangChain],
])('refuses a call before %s, and names that minimum', async (minimum, call) => {
  const { load, mandate } = await prepare();

  await expect(call(load)).rejects.toThrow(`needs ${minimum} or newer`);
  expect(mandate.calls).toEqual([]);
});

it("needs approval to repeat a call if OpenAI Agents doesn't pass its ID", async () => {
  const { load, mandate } = await prepare();
  await callOpenAi(load, { repeatable: true });
  await callOpenAi(load, { repeatable: true });

  expect(mandate.calls).toMatchObject([{ status: 'done' }, { status: 'waiting' }]);
});

it("refuses withdrawOnAbort if OpenAI Agents doesn't pass the run's signal", async () => {
  const { load, mandate } = await prepare();

  expect(await callOpenAi(load, { withdrawOnAbort: true })).toContain("withdrawOnAbort can't work");
  expect(mandate.calls).toEqual([]);
});
