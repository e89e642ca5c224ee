import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createServerToolEntrance } from '../../../src/integrations/calls/entrances/mcp.ts';
import { ToolCall, type CallAnswer } from '../../../src/contract/call/call.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import { createAllowForSessionEdit } from '../../../src/policy/approval/agent-call-request.ts';
import { MinimumApprovalRules } from '../../../src/policy/approval/approval-rules.ts';
import { loadRulesText } from '../../../src/rules/file.ts';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { until } from '../../support/until.ts';
import { withVersion } from '../../support/with-version.ts';

const RULES = loadRulesText(
  'mandate.rules.yaml',
  withVersion(`
extends: none
approvers: [ana]
deny: [{ tool: bank/pay, when: input.amount > 5000 }]
ask:
  - { tool: bank/pay, when: input.amount > 1000 }
  - { tool: bank/close, irreversible: true }
`),
);

let world: CallWorld;
beforeAll(async () => {
  world = await CallWorld.start({
    approvalRules: MinimumApprovalRules.parse({ 'tool:bank/wire': { approvers: [{ id: 'ana' }] } }),
  });
});
afterAll(() => world.stop());

interface Options {
  readonly concern?: string;
  readonly key?: string;
  readonly attempt?: string;
  readonly waitSeconds?: number;
}

function call(session: string, name: string, input: JsonObject, options: Options = {}): Promise<CallAnswer> {
  const { concern, key = randomUUID(), ...more } = options;
  const tool = `bank/${name}`;
  const rules = { folder: world.mandate.folder, loadRules: async () => RULES };
  const entrance = createServerToolEntrance(
    rules,
    { server: 'bank', name, isReading: false, folder: rules.folder },
    input,
    { concern: concern === undefined ? undefined : { code: 'other', text: concern } },
  );
  const given = ToolCall.parse({ session, tool, input, key, callId: key, attempt: randomUUID(), ...more });
  return world.calls.govern('support', given, {}, entrance);
}

async function findOffer({ id = '' }: CallAnswer): Promise<Readonly<Record<string, string>> | undefined> {
  return createAllowForSessionEdit(await world.client.request(id));
}

async function grant(session: string, key = randomUUID()): Promise<void> {
  const asked = await call(session, 'pay', { amount: 1 }, { key });
  await castVote(world.client, asked.id ?? '', {
    by: 'ana',
    verdict: 'approve',
    edits: { ...(await findOffer(asked)) },
  });
}

it('allows a tool with any arguments for the rest of the session, under the same rule', async () => {
  const [session, key, parallel] = [randomUUID(), randomUUID(), { key: randomUUID() }];
  await call(session, 'pay', { amount: 5 }, parallel);
  await grant(session, key);
  expect(await call(session, 'pay', { amount: 5 }, parallel)).toMatchObject({ status: 'run' });

  const first = await call(session, 'pay', { amount: 1 }, { key });
  expect(first.status).toBe('run');
  expect('edits' in first).toBe(false);
  const answers = [
    await call(session, 'pay', { amount: 2 }),
    await call(session, 'pay', { amount: 2_000 }),
    await call(session, 'pay', { amount: 6_000 }),
    await call(session, 'pay', { amount: 3 }, { concern: 'The definition has changed.' }),
    await call(session, 'lend', { amount: 2 }),
    await call(randomUUID(), 'pay', { amount: 2 }),
  ];
  expect(answers.map(({ status }) => status)).toEqual(['run', 'waiting', 'denied', 'waiting', 'waiting', 'waiting']);
});

it('keeps a plain approval to one call', async () => {
  const session = randomUUID();
  await castVote(world.client, (await call(session, 'pay', { amount: 1 })).id ?? '', { by: 'ana', verdict: 'approve' });

  expect(await call(session, 'pay', { amount: 2 })).toMatchObject({ status: 'waiting' });
});

it.each([
  ['is irreversible', 'close', {}],
  ['an approval rule names', 'wire', {}],
  ['has an argument of that name', 'lend', { allowed_for: 'x' }],
])('does not offer the session for a tool that %s', async (_, tool, input) => {
  expect(await findOffer(await call(randomUUID(), tool, input))).toBeUndefined();
});

it('runs a call that waits for an unknown outcome once a person says that nothing happened', async () => {
  const [session, key, attempt] = [randomUUID(), randomUUID(), randomUUID()];
  await grant(session);
  const { id = '' } = await call(session, 'pay', { amount: 2 }, { key, attempt });
  await world.report(id, { attempt, outcome: 'unknown', error: 'timeout' });

  const waiting = call(session, 'pay', { amount: 2 }, { key, waitSeconds: 50 });
  await until('the question', async () => (await world.mandate.store.unknownCalls.listBlocking()).length === 1);
  await until('the settlement', async () => {
    return (await world.client.reconcile(id, { by: 'ana', outcome: 'did_not_happen' })).outcome === 'accepted';
  });

  expect(await waiting).toMatchObject({ status: 'run', id: expect.not.stringContaining(id) });
});
