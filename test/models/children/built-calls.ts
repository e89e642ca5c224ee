// Calls each model in its argument with the built package's own copy of the AI SDK, and prints the reply or the failure.
import { readdirSync } from 'node:fs';
import { MockActivityEnvironment } from '@temporalio/testing';
import type { ModelOutcome } from '../../../src/contract/agent/model-call.ts';

const chunks = new URL('../../../dist/chunks/', import.meta.url);
const chunk = readdirSync(chunks).find((name) => /^call-model-\w+\.js$/.test(name)) ?? '';
const { callModel } = await import(new URL(chunk, chunks).href);

const request = { version: 1, system: 'Work.', messages: [{ role: 'user', content: 'Go.' }], tools: [] };
for (const settings of JSON.parse(process.argv[2] ?? '')) {
  const outcome: ModelOutcome = await new MockActivityEnvironment().run(callModel, settings, process.env, request);
  process.stdout.write(`${'failure' in outcome ? outcome.failure.message : outcome.reply.text}\n`);
}
