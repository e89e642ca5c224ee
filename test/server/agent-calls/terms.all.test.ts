import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { digestOf } from '../../../src/contract/canonical.ts';
import { castVote } from '../../support/cast-vote.ts';
import { HookWorld } from '../../support/hook-world.ts';

let world: HookWorld;
beforeAll(async () => {
  world = await HookWorld.start();
});
afterAll(() => world.stop());

it('allows calls within the budget of their line, and then asks', async () => {
  world.writeRules('wait: 1s\nallow: [{ run: make deploy, budget: { max: 2, per: 1h } }]');

  expect([await world.call('make deploy'), await world.call('make deploy')]).toEqual(['mandate ', 'mandate ']);
  expect(await world.call('make deploy')).toContain('Waiting for approval');
});

it('counts all clients of a project in its budget, also in its subfolders, and no other project', async () => {
  const rules = 'wait: 1s\nallow: [{ run: make ship, budget: { max: 2, per: 1h } }]';
  for (const project of ['shop', 'blog']) {
    mkdirSync(join(world.project, project, 'src'), { recursive: true });
    writeFileSync(join(world.project, project, 'mandate.rules.yaml'), rules);
  }
  const isAsked = async (client: string, folder: string): Promise<boolean> => {
    const call = { session_id: folder, cwd: join(world.project, folder), tool_name: 'Bash' };
    const answer = await world.send(JSON.stringify({ ...call, tool_input: { command: 'make ship' } }), { client });
    expect(answer).toMatch(/^mandate /);
    return answer.includes('Waiting for approval');
  };

  expect([await isAsked('claude', 'shop'), await isAsked('codex', 'shop/src')]).toEqual([false, false]);
  expect(await isAsked('claude', 'shop')).toBe(true);
  expect(await isAsked('claude', 'blog')).toBe(false);
});

it('asks the approvers of a line with its quorum', async () => {
  world.writeRules('wait: 1s\nask: [{ run: make release, approvers: [ana, ben], quorum: 2 }]');
  await world.call('make release');
  const requestId = await world.decide('make release', 'approve');
  expect(await world.call('make release')).toContain('Waiting for approval');

  await castVote(world.client, requestId, { by: 'ben', verdict: 'approve' });
  expect(await world.call('make release')).toBe('mandate ');
  expect(await world.client.draft(requestId)).toMatchObject({ kind: 'tool_call', status: 'completed' });
});

/** Opens a request as the last release did. */
async function askAsBefore(command: string): Promise<string> {
  const target = { tool: 'Bash', folder: world.project };
  const digest = digestOf({ ...target, input: { command }, allowedFor: 'this call' });
  const bytes = Buffer.from(digestOf({ digest, repetition: 0 }).slice(7, 43), 'hex');
  const requestId = bytes.toString('base64url').replace(/^-/, '_');
  const action = { kind: 'agent_call', target, payload: { command, allowed_for: 'this call' } };
  const request = { requester: 'claude s1', approvers: [{ id: 'ana' }], title: command, editable: ['allowed_for'] };
  await world.client.ask({ ...request, action }, { requestId });
  await world.requestAbout(command);
  world.waitFor('1s');
  return requestId;
}

it('joins a request of the last release, and uses its approval once', async () => {
  const requestId = await askAsBefore('npm publish --tag a');
  expect(await world.call('npm publish --tag a')).toContain(`Waiting for approval: request ${requestId}`);
  await world.decide('npm publish --tag a', 'approve');

  expect(await world.call('npm publish --tag a')).toBe('mandate ');
  expect(await world.call('npm publish --tag a')).toMatch(new RegExp(`Waiting for approval: request (?!${requestId})`));
});

it('keeps a rejection and an approval for a session from the last release', async () => {
  await askAsBefore('npm publish --tag b');
  await askAsBefore('npm publish --tag c');
  await world.decide('npm publish --tag b', 'reject');
  await world.decide('npm publish --tag c', 'approve', { allowed_for: 'claude/s1' });

  expect(await world.call('npm publish --tag b')).toContain('because I say so');
  expect([await world.call('npm publish --tag c'), await world.call('npm publish --tag c')]).toEqual([
    'mandate ',
    'mandate ',
  ]);
});
