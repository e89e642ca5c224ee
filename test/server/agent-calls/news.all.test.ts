import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { castVote } from '../../support/cast-vote.ts';
import { HookWorld } from '../../support/hook-world.ts';

let world: HookWorld;
beforeAll(async () => {
  world = await HookWorld.start();
  world.waitFor('1s');
});
afterAll(() => world.stop());

/** Reads the answer that a hook prints. */
function printed(answer: string): unknown {
  const text = answer.replace('mandate ', '');
  return text === '' ? undefined : JSON.parse(text);
}

const beside = (text: string): object => ({
  hookSpecificOutput: { hookEventName: 'PreToolUse', additionalContext: text },
});

it('tells an agent of late decisions once, beside its next allowed call', async () => {
  const sender = { session: 'late' };
  await Promise.all([world.call('npm publish', sender), world.call('cargo publish', sender)]);
  expect(await world.call('ls', sender)).toBe('mandate ');
  const approved = await world.decide('npm publish', 'approve');
  expect(printed(await world.call('ls', sender))).toEqual(
    beside(`Request ${approved}: Mandate's hook now allows the call. Make exactly the same call again.`),
  );
  const rejected = await world.decide('cargo publish', 'reject');

  expect(printed(await world.call('ls', sender))).toEqual(
    beside(
      `Request ${rejected}: A person rejected this call: because I say so. Do not try another way to do the same.`,
    ),
  );
  expect(await world.call('ls', sender)).toBe('mandate ');
  expect(await world.call('npm publish', sender)).toBe('mandate ');
});

it('asks a coding agent for the requested changes, as news and when it repeats the call', async () => {
  const [sender, command] = [{ session: 'sent-back' }, 'npm publish --tag latest'];
  await world.call(command, sender);
  const { requestId } = await world.requestAbout(command);
  await castVote(world.client, requestId, { by: 'ana', verdict: 'reject', reason: 'Request changes: Use next' });

  for (const next of ['ls', command])
    expect(await world.call(next, sender)).toMatch(/Use next.*do not make another.*call Bash again/);
});

it('tells nothing that the agent has learned from a repeated call', async () => {
  const sender = { session: 'repeats' };
  await world.call('gem push a.gem', sender);
  await world.decide('gem push a.gem', 'approve');

  expect(await world.call('gem push a.gem', sender)).toBe('mandate ');
  expect(await world.call('ls', sender)).toBe('mandate ');
});

it('says that another session has used the approval', async () => {
  await world.call('twine upload a', { session: 'slow' });
  const requestId = await world.decide('twine upload a', 'approve');
  await world.call('twine upload a', { session: 'fast' });

  expect(await world.call('ls', { session: 'slow' })).toContain(
    `Another session has used the approval of request ${requestId}.`,
  );
});

it('says that the approval is for another session only, and asks people again', async () => {
  const command = 'npm publish --tag shared';
  const [waiting, chosen] = [{ session: 'waiting' }, { session: 'chosen' }];
  await Promise.all([world.call(command, chosen), world.call(command, waiting)]);
  const requestId = await world.decide(command, 'approve', { allowed_for: 'claude/chosen' });

  expect(await world.call('ls', waiting)).toContain(`Request ${requestId} was approved for another session only.`);
  expect(await world.call('ls', chosen)).toContain(`Request ${requestId}: Mandate's hook now allows the call.`);
  expect(await world.call(command, chosen)).toBe('mandate ');
  expect(await world.call(command, waiting)).toContain('Waiting for approval');
  expect((await world.requestAbout(command)).requestId).not.toBe(requestId);
  const { calls } = await world.client.agentSession('claude/waiting');
  expect(calls.filter((call) => call.requestId === requestId)).toHaveLength(1);
});

it('remembers across a restart of the server what an agent waits for', async () => {
  const sender = { session: 'restart' };
  await world.call('helm push shop.tgz oci://acme', sender);
  await world.restartServer();
  const requestId = await world.decide('helm push shop.tgz oci://acme', 'approve');
  await world.restartServer();

  expect(await world.call('ls', sender)).toContain(requestId);
  await world.restartServer();
  expect(await world.call('ls', sender)).toBe('mandate ');
  expect(await world.call('helm push shop.tgz oci://acme', sender)).toBe('mandate ');
});

it.each([
  ['claude', 'Stop', 'block'],
  ['codex', 'Stop', 'block'],
  ['gemini', 'AfterAgent', 'deny'],
  ['opencode', 'session.idle', 'block'],
])('makes %s continue after its turn once people decide', async (client, event, decision) => {
  const command = `npm publish --tag ${client}`;
  const sender = { client, session: 'turn' };
  const tool = { claude: 'Bash', codex: 'Bash', gemini: 'run_shell_command' }[client] ?? 'bash';
  const call = { session_id: 'turn', cwd: world.project, tool_name: tool, tool_input: { command } };
  expect(await world.send(JSON.stringify(call), sender)).toContain('Waiting for approval');

  const end = world.event(event, sender);
  const requestId = await world.decide(command, 'approve');

  expect(printed(await end)).toEqual({
    decision,
    reason: `Request ${requestId}: Mandate's hook now allows the call. Make exactly the same call again.`,
  });
  expect(await world.event(event, sender)).toBe('mandate ');
});

describe('with a mistake in the rules file', () => {
  const mistakes = expect.stringContaining('mandate.rules.yaml:1:1: "denny" is unknown; did you mean deny?') as string;

  beforeAll(() => world.writeRules('denny: []\n'));
  afterAll(() => world.waitFor('1s'));

  it.each(['claude', 'codex'])('tells %s once, beside a call', async (client) => {
    const sender = { client, session: 'mistaken' };

    expect(printed(await world.call('ls', sender))).toEqual({ ...beside(mistakes), systemMessage: mistakes });
    expect(await world.call('ls', sender)).not.toContain('hookSpecificOutput');
    expect(await world.event('Stop', sender)).toBe('mandate ');
  });

  it.each([
    ['gemini', 'AfterAgent', 'deny'],
    ['opencode', 'session.idle', 'block'],
  ])('tells %s once, at the end of a turn', async (client, event, decision) => {
    const sender = { client, session: 'mistaken' };
    const warning = client === 'gemini' ? { systemMessage: mistakes } : undefined;

    expect(printed(await world.call('ls', sender))).toEqual(warning);
    expect(printed(await world.event(event, sender))).toEqual({ decision, reason: mistakes });
    expect(await world.event(event, sender)).toBe('mandate ');
  });
});

it('does not hold a terminal where a person sits, but tells the news there', async () => {
  const sender = { session: 'attended', isAttended: true };
  await world.call('npm publish --tag seen', sender);
  expect(await world.event('Stop', sender)).toBe('mandate ');
  await world.decide('npm publish --tag seen', 'approve');

  expect(printed(await world.event('Stop', sender))).toMatchObject({ decision: 'block' });
});
