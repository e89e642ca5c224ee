import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { CallWorld } from '../support/call-world.ts';
import { installNpmPackages } from '../support/npm-packages.ts';
import { nodePackage } from '../support/verdaccio.ts';
import { installFrameworks } from './support/frameworks.ts';
import { startModel } from './support/model.ts';
import { buildRefundChat, REFUND_RULES } from './support/refund-chat.ts';

let world: CallWorld;
beforeAll(async () => {
  world = await CallWorld.start({ rules: REFUND_RULES });
});
afterAll(() => world.stop());

// By default, 6.0.230 replaces a tool's error with "An error occurred." in a UI message stream.
it.each([
  ['5.0.0', '1.0.0'],
  ['5.0.299', '1.0.61'],
  ['6.0.230', '2.0.92'],
  ['7.1.5', '3.0.103'],
])("the manual's onError saves a waiting call as pending with AI SDK %s", async (ai, provider) => {
  const folder = mkdtempSync(join(tmpdir(), 'mandate-refund-chat-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const modules = await installNpmPackages({ ai, '@ai-sdk/openai-compatible': provider, zod: '3.25.76' });
  symlinkSync(modules, join(folder, 'node_modules'), 'junction');
  const program = join(folder, 'refund-chat.mjs');
  await buildRefundChat(program, { ai6: 'ai', 'ai6-openai-compatible': '@ai-sdk/openai-compatible' });
  const call = { id: randomUUID(), tool: 'refund', input: { order: 'A-1', amount: 900 } };
  const model = await startModel((replies) => (replies === 0 ? call : { text: 'Done.' }));
  onTestFinished(() => model.close());

  const node = join(await installFrameworks(), nodePackage(), 'bin', 'node');
  const env = { MANDATE_URL: world.url, MANDATE_AGENT_KEY: world.key, CHAT: randomUUID(), MODEL_URL: model.url };
  const { stdout } = await execa(node, [program], { env });

  expect(JSON.parse(stdout)).toEqual({ read: expect.stringContaining('Pending review') });
  expect(model.results()).toEqual([expect.stringContaining('Pending review')]);
});
