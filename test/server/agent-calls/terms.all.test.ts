import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { castVote } from '../../support/cast-vote.ts';
import { HookWorld } from '../../support/hook-world.ts';
import { withVersion } from '../../support/with-version.ts';

let world: HookWorld;
beforeAll(async () => {
  world = await HookWorld.start();
});
afterAll(() => world.stop());

it('allows calls within the budget of their line, and then asks', async () => {
  world.writeRules('wait: 1s\nallow: [{ run: make deploy, budget: { max: 2, per: 1h } }]');

  expect(await world.call('make deploy')).toBe('mandate ');
  expect(await world.call('make deploy')).toBe('mandate ');
  expect(await world.call('make deploy')).toContain('Waiting for approval');
});

it('counts all clients of a project in its budget, also in its subfolders, and no other project', async () => {
  const rules = 'wait: 1s\nallow: [{ run: make ship, budget: { max: 2, per: 1h } }]';
  for (const project of ['shop', 'blog']) {
    mkdirSync(join(world.project, project, 'src'), { recursive: true });
    writeFileSync(join(world.project, project, 'mandate.rules.yaml'), withVersion(rules));
  }
  const isAsked = async (client: string, folder: string): Promise<boolean> => {
    const call = { session_id: folder, cwd: join(world.project, folder), tool_name: 'Bash' };
    const answer = await world.send(JSON.stringify({ ...call, tool_input: { command: 'make ship' } }), { client });
    expect(answer).toMatch(/^mandate /);
    return answer.includes('Waiting for approval');
  };

  expect(await isAsked('claude', 'shop')).toBe(false);
  expect(await isAsked('codex', 'shop/src')).toBe(false);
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

it('ends a stored agent_call request with its decision, and asks about the call again', async () => {
  const command = 'npm publish --tag a';
  const target = { tool: 'Bash', folder: world.project };
  const action = { kind: 'agent_call', target, payload: { command, allowed_for: 'this call' } };
  const request = { requester: 'claude s1', approvers: [{ id: 'ana' }], title: command, editable: ['allowed_for'] };
  const stored = await world.client.ask({ ...request, action });
  world.waitFor('1s');

  const requestId = await world.decide(command, 'approve');

  expect(await stored.result()).toMatchObject({ status: 'approved' });
  expect(await world.call(command)).toMatch(new RegExp(`Waiting for approval: request (?!${requestId})`));
});
