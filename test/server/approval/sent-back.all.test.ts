import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { findSentBack, maySendBack } from '../../../src/activities/approval/sent-back-calls.ts';
import { joinRequestedChanges } from '../../../src/contract/agent/rounds.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import type { Warning } from '../../../src/contract/warning.ts';
import { built } from '../../cli/support/built.ts';
import { openCli } from '../../cli/support/mandate-cli.ts';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { until } from '../../support/until.ts';

const EXAMPLE = fileURLToPath(new URL('../../../examples/operations/', import.meta.url));

let world: CallWorld;
beforeAll(async () => {
  world = await CallWorld.start({ rules: readFileSync(`${EXAMPLE}mandate.rules.yaml`, 'utf8') });
});
afterAll(() => world.stop());

function startChat() {
  const session = randomUUID();
  const call = (input: JsonObject, tool = 'post') => world.call({ session, tool, input, remarks: true });
  return { call, ask: async (input: JsonObject, tool?: string) => (await call(input, tool)).id ?? '' };
}

const sendBack = (id: string) =>
  castVote(world.client, id, { by: 'ana', verdict: 'reject', reason: 'Request changes: Offer 10%' });

async function findDraftOf(id: string) {
  const { store } = world.mandate;
  return (await findSentBack((await store.requests.get(id))!.state, store))?.requestId;
}

it('asks for a corrected call, and warns against another once the tool was called again', async () => {
  const { call, ask } = startChat();
  await sendBack(await ask({ text: '40%' }));

  expect(await call({ text: '40%' })).toMatchObject({
    message: 'Not done yet. A reviewer asked for changes: Offer 10%. Call post again now, with those changes.',
  });
  await call({ text: '10%' });
  expect(await call({ text: '40%' })).toMatchObject({ message: expect.stringContaining('do not make another') });
});

it('gives that warning if the model corrected its call before the decision', async () => {
  const { call, ask } = startChat();
  const id = await ask({ text: '40%' });
  await call({ text: '10%' });
  await sendBack(id);

  expect(await call({ text: '40%' })).toMatchObject({ message: expect.stringContaining('do not make another') });
});

it('offers no changes after a warning that the call may have run', async () => {
  const { store } = world.mandate;
  const { state } = (await store.requests.get(await startChat().ask({})))!;
  const offers = (code: string) =>
    maySendBack({ ...state, question: { ...state.question!, warnings: [{ code } as Warning] } }, store);

  expect(await offers('tool_changed')).toBe(true);
  for (const code of ['may_have_run', 'answer_lost', 'unanswered', 'erred', 'gap', 'restored'])
    expect(await offers(code)).toBe(false);
});

it('treats a rejection as final if any approver meant it to be', () => {
  expect(joinRequestedChanges([{ reason: 'Request changes: Offer 10%' }, { reason: 'Never' }])).toBeUndefined();
});

it("doesn't let an unrelated call take the place of the correction", async () => {
  const { ask } = startChat();
  const draft = await ask({ to: 'anna', text: 'We can offer you 40%' });
  await sendBack(draft);
  await ask({ to: 'gus', text: 'Shall we have lunch at noon?' });

  expect(await findDraftOf(await ask({ to: 'anna', text: 'We can offer you 10%' }))).toBe(draft);
});

it('accepts --changes only while no copy of the call is open', async () => {
  const cli = await openCli({ TEMPORAL_ADDRESS: world.mandate.address, TEMPORAL_NAMESPACE: world.mandate.namespace });
  onTestFinished(() => cli.remove());
  const { ask } = startChat();
  const [id, copy] = [await ask({ text: '40%', reason: 'renewal' }), await ask({ text: '40%', reason: 'to renew' })];
  const run = () => cli.run(['reject', id, '--changes', 'Offer 10%', '--as', 'ana']);

  expect(await run()).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('another copy') });
  await castVote(world.client, copy, { by: 'ana', verdict: 'reject', reason: 'A duplicate' });
  expect((await run()).stdout).toMatch(/^Changes requested by ana/);
});

it('pairs each correction with its own draft, and no other call with any', async () => {
  const { ask } = startChat();
  const drafts = [await ask({ to: 'anna', text: '40%' }), await ask({ to: 'ben', text: '40%' })];
  for (const id of drafts) await sendBack(id);

  const ids = [
    await ask({ to: 'anna', text: '10%' }, 'call_customer'),
    await ask({ to: 'anna', text: '10%' }),
    await ask({ to: 'ben', text: '10%' }),
    await ask({ to: 'cem', text: '10%' }),
  ];

  expect(await Promise.all(ids.map(findDraftOf))).toEqual([undefined, ...drafts, undefined]);
});

it('runs the operations assistant as its README describes', async () => {
  await built();
  const env = { MANDATE_URL: world.url, MANDATE_AGENT_KEY: world.key };
  const agent = execa(process.execPath, [`${EXAMPLE}agent.mjs`], { env });
  const find = (start: string) =>
    until(start, async () => (await world.client.inbox()).find(({ title }) => title.startsWith(start))?.requestId);
  const approve = (id: string, edits: JsonObject) =>
    castVote(world.client, id, { by: 'ana', verdict: 'approve', edits });

  await sendBack(await find('Email'));
  await approve(await find('Email'), { to: ['anna@northwind.example'] });
  await approve(await find('Update'), { 'fields.seats': 50 });
  await castVote(world.client, await find('Run SQL'), { by: 'ana', verdict: 'reject', reason: 'No WHERE' });

  const { stdout } = await agent;
  expect(stdout).toMatch(/sends "Your renewal" to anna@northwind.example:.* 10% discount/s);
  expect(stdout).toMatch(/The CRM saves northwind: .*"seats":50/);
  expect(stdout).not.toMatch(/40%|database runs/);
});
