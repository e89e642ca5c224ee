import { createRequire } from 'node:module';
import { expect, it, onTestFinished } from 'vitest';
import { govern } from '../../packages/tools/index.ts';
import { startFakeMandate } from '../../packages/tools/testing/index.ts';
import { invoke, type Fields } from '../../packages/tools/values.ts';
import { installNpmPackages } from '../support/npm-packages.ts';
import { catchWarnings } from '../tools/support.ts';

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

function callOpenAi(load: Load): unknown {
  const sdk = load('@openai/agents-core');
  const tool = invoke(sdk, 'tool', govern({ ...ABOUT, parameters: createSchema(load), execute }, OPTIONS));
  const RunContext = sdk['RunContext'] as new () => object;
  return invoke(tool as Fields, 'invoke', new RunContext(), '{}');
}

it.each([
  ['AI SDK 5.0', callAiSdk],
  ['@langchain/core 0.3.58', callLangChain],
  ['@openai/agents 0.3', callOpenAi],
])('still governs a call before %s, and names that minimum and the way out', async (minimum, call) => {
  const load: Load = createRequire(await installNpmPackages(PACKAGES));
  const mandate = await startFakeMandate();
  onTestFinished(() => mandate.stop());
  mandate.allow('refund');
  const warnings = catchWarnings();

  await call(load);

  expect(mandate.calls).toMatchObject([{ status: 'done' }]);
  expect(warnings).toContainEqual(expect.stringContaining(`${minimum} or newer, or govern the plain function`));
});
