import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { actionWorkflowId } from '../../src/contract/ids.ts';
import { HookWorld } from '../support/hook-world.ts';
import { until } from '../support/until.ts';

const HOUR_MS = 3_600_000;

let world: HookWorld;
beforeAll(async () => {
  world = await HookWorld.start();
});
afterEach(() => void vi.useRealTimers());
afterAll(() => world.stop());

it('answers only callers with the secret of the data folder', async () => {
  expect(await world.call('ls', { secret: 'another-secret-here' })).toBe('403');
  expect(await world.call('ls')).toBe('mandate ');
  expect(await world.call('git commit --no-verify -m x')).toContain('"permissionDecision":"deny"');
});

it('runs a call that is approved while it waits, and tells the agent of a rejection', async () => {
  world.waitFor('5m');
  const [approved, rejected] = [world.call('npm publish'), world.call('cargo publish')];
  await world.decide('npm publish', 'approve');
  await world.decide('cargo publish', 'reject');

  expect(await approved).toBe('mandate ');
  expect(await rejected).toContain('because I say so');
});

it('allows an exact call once after a later approval, in another session too', async () => {
  world.waitFor('1s');
  const first = await world.call('gem push a.gem');
  const { requestId } = await world.requestAbout('gem push a.gem');
  expect(first).toContain(requestId);

  await world.decide('gem push a.gem', 'approve');
  world.waitFor('5m');
  expect(await world.call('gem push a.gem', { session: 's2' })).toBe('mandate ');
  world.waitFor('1s');
  expect(await world.call('gem push a.gem')).toContain('Waiting for approval');
});

it('runs the same call of two sessions once for one approval', async () => {
  world.waitFor('5m');
  const stop = new AbortController();
  const calls = ['a', 'b'].map((session) => world.call('poetry publish', { session, signal: stop.signal }));
  await until('both sessions to ask', async () => {
    const sessions = await Promise.all(['a', 'b'].map((id) => world.mandate.store.agentSessions.get(`claude/${id}`)));
    return sessions.every((session) => session?.asked === 1);
  });
  const first = await world.decide('poetry publish', 'approve');

  expect(await Promise.race(calls)).toBe('mandate ');
  expect((await world.requestAbout('poetry publish')).requestId).not.toBe(first);
  stop.abort();
  expect((await Promise.allSettled(calls)).filter(({ status }) => status === 'fulfilled')).toHaveLength(1);
});

it('keeps an approval for the next call if the agent has given up the first', async () => {
  world.waitFor('5m');
  const stop = new AbortController();
  const first = world.call('npm publish --tag old', { session: 's6', signal: stop.signal });
  await world.requestAbout('npm publish --tag old');
  stop.abort();
  await expect(first).rejects.toThrow('aborted');
  await world.decide('npm publish --tag old', 'approve');

  expect(await world.call('npm publish --tag old', { session: 's6' })).toBe('mandate ');
});

it('allows the same call for the rest of a session that a person approved it for', async () => {
  const push = 'docker push acme/shop:1';
  world.waitFor('5m');
  const first = world.call(push, { session: 's4' });
  await world.decide(push, 'approve', { allowed_for: 'claude/s4' });
  expect(await first).toBe('mandate ');
  world.waitFor('1s');
  expect(await world.call(push, { session: 's4' })).toBe('mandate ');
  expect(await world.call(push, { session: 's4' })).toBe('mandate ');
  expect(await world.call('docker push acme/shop:2', { session: 's4' })).toContain('Waiting for approval');
  expect(await world.call(push, { session: 's5' })).toContain('Waiting for approval');
  const session = await world.client.agentSession('claude/s4');
  expect(session).toMatchObject({ asked: 2, approved: 3 });
  expect(session.calls.map(({ result, status }) => [result, status])).toEqual([
    ['asked', 'pending'],
    ['approved', 'approved'],
    ['approved', 'approved'],
    ['approved', 'approved'],
  ]);
});

it('asks again for the same tool with another description, which is part of what it sends', async () => {
  world.waitFor('1s');
  const publish = (description: string): Promise<string> =>
    world.send(
      JSON.stringify({
        session_id: 's9',
        cwd: world.project,
        tool_name: 'mcp__blog__publish_post',
        tool_input: { description },
      }),
    );
  await publish('We open at 9.');
  await world.decide('mcp__blog__publish_post', 'approve');

  expect(await publish('We are bankrupt.')).toContain('Waiting for approval');
  expect(await publish('We open at 9.')).toBe('mandate ');
});

it.each([
  ['rejected', 'reject', undefined, 'because I say so'],
  ['approved for another session', 'approve', { allowed_for: 'claude/old' }, 'Waiting for approval'],
] as const)(
  'judges a call that was %s after Temporal has deleted the request',
  async (_what, verdict, edits, answer) => {
    const push = `docker push acme/shop:${verdict}`;
    world.waitFor('1s');
    await world.call(push, { session: 'old' });
    await world.deleteWorkflow(await world.decide(push, verdict, edits));

    expect(await world.call(push, { session: 'new' })).toContain(answer);
  },
);

it.each([
  ['a rejection', 'reject', undefined, 'because I say so', 'Waiting for approval'],
  ['an unused approval', 'approve', undefined, 'mandate ', 'Waiting for approval'],
  ['an approval for a session', 'approve', { allowed_for: 'claude/days' }, 'mandate ', 'mandate '],
] as const)('applies %s to the same call for the right time', async (what, verdict, edits, before, after) => {
  const decideFor = async (command: string): Promise<void> => {
    await world.call(command, { session: 'days' });
    await world.decide(command, verdict, edits);
  };
  const [early, late] = [`npm publish "${what}" early`, `npm publish "${what}" late`];
  world.waitFor('1s');
  await decideFor(early);
  await decideFor(late);
  const decidedAt = Date.now();

  vi.setSystemTime(decidedAt + 23 * HOUR_MS);
  expect(await world.call(early, { session: 'days' })).toContain(before);
  vi.setSystemTime(decidedAt + 24 * HOUR_MS);
  expect(await world.call(late, { session: 'days' })).toContain(after);
});

it('tells the agent that its request was withdrawn, and asks again at the next call', async () => {
  const publish = 'npm publish --tag withdrawn';
  world.waitFor('5m');
  const call = world.call(publish);
  const { requestId } = await world.requestAbout(publish);
  await world.mandate.client.workflow.getHandle(actionWorkflowId(requestId)).cancel();

  expect(await call).toContain(`Request ${requestId} was withdrawn without a decision. Continue with other work.`);
  world.waitFor('1s');
  expect(await world.call(publish)).toContain('Waiting for approval');
  expect((await world.requestAbout(publish)).requestId).not.toBe(requestId);
});

it('shows the calls of a session with their rules and requests, newest first', async () => {
  world.waitFor('1s');
  await world.call('ls', { session: 's3' });
  await world.call('git commit --no-verify -m x', { session: 's3' });
  await world.call('twine upload dist/*', { session: 's3' });
  await world.call('twine upload dist/*', { session: 's3' });
  const requestId = await world.decide('twine upload dist/*', 'approve');
  await world.call('twine upload dist/*', { session: 's3' });
  await world.event('SessionEnd', { session: 's3' });

  const session = await world.client.agentSession('claude/s3');
  const its = { rule: 'publish', call: 'twine upload dist/*', requestId, status: 'approved' };
  expect(session).toMatchObject({
    client: 'claude',
    folder: world.project,
    endedAt: expect.any(String),
    allowed: 1,
    denied: 1,
    asked: 1,
    approved: 1,
    calls: [
      { result: 'approved', ...its },
      { result: 'denied', rule: 'skip-checks', call: 'git commit --no-verify -m x' },
    ],
  });
  expect((await world.client.agentSessions({ limit: 1 }))[0]?.sessionId).toBe('claude/s3');
});

it('keeps secrets in a command out of the request', async () => {
  world.waitFor('1s');
  const token = `npm_${'a1B2'.repeat(9)}`;
  await world.call(`NPM_TOKEN=${token} npm publish --tag next`);
  const request = await until('the request', async () =>
    (await world.client.inbox()).find(({ title }) => title.endsWith('npm publish --tag next')),
  );

  expect(JSON.stringify(request)).not.toContain(token);
});

it.each([
  ['cut off', '{"session_id": "s8", "tool_name": "Bash", "tool_inp'],
  ['without a call', '{"session_id": "s8", "cwd": "/"}'],
  ['of another form', '[]'],
])('refuses a message that is %s', async (_what, text) => {
  expect(await world.send(text)).toMatch(/^mandate \{.*"deny".*An error prevented Mandate from checking/);
});

it('judges messages of newer clients, with more fields and other names of events', async () => {
  const call = { session_id: 's8', cwd: world.project, tool_name: 'Bash', priority: { level: 3 } };
  const send = (command: string): Promise<string> =>
    world.send(
      JSON.stringify({ ...call, hook_event_name: 'PreToolUse2', tool_input: { command, sandbox: ['x'] }, later: [] }),
    );

  expect(await send('ls')).toBe('mandate ');
  expect(await send('git commit --no-verify -m x')).toContain('"deny"');
  expect(await world.event('ModelChanged')).toBe('mandate ');
});

it('judges a message of 20 MB', async () => {
  const content = 'x'.repeat(20 * 1024 * 1024);
  const input = { file_path: `${world.project}/large.txt`, content };
  const write = { session_id: 's8', cwd: world.project, tool_name: 'Write', tool_input: input };

  expect(await world.send(JSON.stringify(write))).toBe('mandate ');
  expect(await world.call(`echo ${content}`)).toContain('Denied by rule unreadable');
});

it('lists no session for calls without one, such as those of "mandate doctor"', async () => {
  expect(await world.call('ls', { session: '' })).toBe('mandate ');
  await world.call('ls', { session: 's7' });
  await world.event('SessionEnd', { session: 's7' });

  const sessions = (await world.client.agentSessions()).map(({ sessionId }) => sessionId);
  expect(sessions).toContain('claude/s7');
  expect(sessions).not.toContain('claude/unknown');
});
