import { afterAll, beforeAll, expect, it } from 'vitest';
import { askAboutCall } from '../../../src/integrations/calls/hook/ask-people.ts';
import { createCallsOn } from '../../support/call-world.ts';
import { HookWorld } from '../../support/hook-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { leaveUnnoticed } from '../../support/leave-unnoticed.ts';
import { until } from '../../support/until.ts';

let world: HookWorld;
beforeAll(async () => {
  world = await HookWorld.start();
});
afterAll(() => world.stop());

it('lists a request first only while its call waits, also when the call is repeated', async () => {
  const action = { kind: 'note', target: {}, payload: {} };
  await world.client.ask({ requester: 'ben', approvers: [{ id: 'ana' }], title: 'Urgent', priority: 'P0', action });
  await world.requestAbout('Urgent');
  world.waitFor('1s');
  const refusal = await world.call('npm publish');
  const { requestId } = await world.requestAbout('npm publish');
  const titles = async (): Promise<string[]> => (await world.client.inbox()).map(({ title }) => title);
  expect(refusal).toMatch(new RegExp(`http://127.0.0.1:\\d+/requests/${requestId}`));
  expect(await titles()).toEqual(['Urgent', 'npm publish']);

  world.waitFor('5m');
  const stop = new AbortController();
  const again = world.call('npm publish', { signal: stop.signal }).catch(() => 'given up');
  await until('the wait', async () => (await world.requestAbout('npm publish')).waitsUntil);
  expect(await titles()).toEqual(['npm publish', 'Urgent']);
  stop.abort();
  expect(await again).toBe('given up');
  await until('the end of the wait', async () => (await titles())[0] === 'Urgent');
});

it('declares a call irreversible only if its rule does', async () => {
  world.writeRules('wait: 1s\nask: [publish, ./notes.sh]\n');
  await Promise.all([world.call('cargo publish'), world.call('./notes.sh')]);

  expect((await world.requestAbout('cargo publish')).irreversible).toBe(true);
  expect((await world.requestAbout('./notes.sh')).irreversible).toBe(false);
});

it('marks line breaks and a cut in the title, and keeps the whole call in the request', async () => {
  world.waitFor('1s');
  const command = `cd web\necho ${'x'.repeat(200)}; npm publish`;
  const [, requestId = ''] = /request (\S+)/.exec(await world.call(command)) ?? [];
  const { title, action } = await world.client.request(requestId);

  expect(title).toMatch(/^cd web ↵ echo x+…$/);
  expect(action.payload['command']).toBe(command);
});

it("records a call of Cursor under its name, and answers in the form of the hook's client", async () => {
  const call = { tool_name: 'Shell', tool_input: { command: 'git commit --no-verify -m x' } };
  const message = JSON.stringify({ conversation_id: 'c1', workspace_roots: [world.project], cwd: '', ...call });
  world.waitFor('1s');

  expect(await world.send(message, { client: 'claude' })).toContain('"permissionDecision":"deny"');
  expect(await world.send(message, { client: 'cursor' })).toContain('"permission":"deny"');
  expect(await world.mandate.store.agentSessions.get('cursor/c1')).toMatchObject({ denied: 2, folder: world.project });
});

it('uses the approval of a run in no other run', async () => {
  const call = {
    client: 'claude',
    session: 'r',
    folder: world.project,
    tool: 'Bash',
    input: { command: 'make release' },
  } as const;
  const decision = { verdict: 'ask', rule: 'publish', because: 'it publishes' } as const;
  const deps = { calls: createCallsOn(world.mandate), store: world.mandate.store };
  const askIn = (run: string, waitSeconds: number): ReturnType<typeof askAboutCall> =>
    askAboutCall(
      call,
      decision,
      { approvers: [{ id: 'ana' }], waitSeconds, request: { run } },
      deps,
      new AbortController().signal,
    );
  await askIn('one', 0);
  await world.decide('make release', 'approve');

  expect(await askIn('two', 1)).toMatchObject({ verdict: 'waiting' });
  expect(await askIn('one', 300)).toEqual({ verdict: 'allow' });
});

it('still reports a rejection to an agent whose hook has timed out while the server stalled', async () => {
  const input = { command: 'make stalled' };
  const call = { client: 'claude', session: 'stalled', folder: world.project, tool: 'Bash', input } as const;
  const decision = { verdict: 'ask', rule: 'publish', because: 'it publishes' } as const;
  const { store } = world.mandate;
  const deps = { calls: createCallsOn(world.mandate), store };
  const ask = (signal: AbortSignal) =>
    askAboutCall(call, decision, { approvers: [{ id: 'ana' }], waitSeconds: 0 }, deps, signal);
  await ask(new AbortController().signal);
  const { requestId } = await world.requestAbout(input.command);
  await castVote(world.client, requestId, { by: 'ana', verdict: 'reject', reason: 'not today' });
  await until('the rejection', async () => (await world.client.draft(requestId)).status === 'rejected');

  expect(await ask(leaveUnnoticed())).toMatchObject({ verdict: 'deny' });

  expect(await store.agentSessions.takeRequestsToReport('claude/stalled', [requestId])).toHaveLength(1);
});

it('keeps an approval for the real call when Codex only reviews it', async () => {
  const command = 'npm publish --tag reviewed';
  const sender = { client: 'codex', session: 'review' } as const;
  const message = { session_id: 'review', cwd: world.project, tool_name: 'Bash', tool_input: { command } };
  world.waitFor('1s');
  await world.call(command, sender);
  const { requestId } = await world.requestAbout(command);
  await castVote(world.client, requestId, { by: 'ana', verdict: 'approve' });

  await world.send(JSON.stringify({ ...message, review_only: true }), sender);

  expect(await world.call(command, sender)).not.toContain('deny');
});
