import { createHash, randomUUID } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client } from '@temporalio/client';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { createCall } from '../../../src/integrations/calls/call.ts';
import { followTeamHook } from '../../../src/integrations/calls/change-approvers.ts';
import type { CallDeps } from '../../../src/integrations/calls/deps.ts';
import { createFrameworkEntrance } from '../../../src/integrations/calls/entrances/framework.ts';
import { createServerToolEntrance } from '../../../src/integrations/calls/entrances/mcp.ts';
import { createCalls } from '../../../src/integrations/calls/gate.ts';
import { ToolCall, type ToolCallInput } from '../../../src/contract/call/call.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import type { LoadedRules } from '../../../src/judge/loaded-rules.ts';
import { MinimumApprovalRules } from '../../../src/policy/approval/approval-rules.ts';
import { advanceRequest } from '../../../src/policy/approval/deadline.ts';
import { loadRulesText } from '../../../src/rules/file.ts';
import { loadHookRules } from '../../../src/integrations/project-rules/hook-rules.ts';
import type { PrincipalChange } from '../../../src/store/approval/principals.ts';
import { createCallDeps } from '../../support/call-deps.ts';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { until } from '../../support/until.ts';
import { withVersion } from '../../support/with-version.ts';

const HOOK_SECRET = randomUUID();
const approvalRules = MinimumApprovalRules.parse({
  'tool:wire': { approvers: [{ id: 'lea' }] },
  'tool:send': { quorum: 2 },
  'tool:sign': { quorum: 2, approvers: [{ id: 'lea' }, { id: 'ben' }, { id: 'max' }] },
  'tool:wipe': { approvers: [{ id: 'lea' }, { id: 'max' }], maxSeconds: 3_600, atHalfTime: [{ group: 'heads' }] },
});

const configFolder = mkdtempSync(join(tmpdir(), 'mandate-stand-in-'));

let world: CallWorld;
beforeAll(async () => {
  const config = join(configFolder, 'mandate.yaml');
  writeFileSync(config, 'approvals: { notify: [log] }');
  world = await CallWorld.start({
    approvalRules,
    env: { MANDATE_CONFIG: config },
    server: { agentCalls: { hookSecret: HOOK_SECRET, user: 'ana' } },
  });
});
afterAll(async () => {
  await world.stop();
  rmSync(configFolder, { recursive: true });
});
// An edit of the rules concerns all open requests.
afterEach(async () => {
  for (const { state } of await world.mandate.store.toolCalls.listUnclaimed())
    await world.calls.withdraw(state.draft.request.agent, state.requestId, {});
});

const changer = (): { by: string; time: string } => ({ by: 'ana', time: new Date().toISOString() });
const addPerson = (id: string, ...groups: string[]): Promise<unknown> =>
  world.mandate.store.principals.add({ id, kind: 'person', groups, email: null }, changer());
const changePerson = (id: string, change: PrincipalChange): Promise<unknown> =>
  world.mandate.store.principals.update(id, change, changer());
const approve = (id: string, by: string): Promise<unknown> => castVote(world.client, id, { by, verdict: 'approve' });
const tryApproval = async (id: string, by: string): Promise<string> =>
  (await world.client.decide(id, { by, verdict: 'approve' })).outcome;
const listApprovers = async (id: string): Promise<string[]> => (await world.client.request(id)).approvers.toSorted();
const listVoters = async (id: string): Promise<string[]> => (await world.client.request(id)).votes.map(({ by }) => by);
const toRules = (...lines: string[]): string =>
  `version: 2\nask:\n${lines.map((line) => `  - { ${line} }\n`).join('')}`;

type Asked = { readonly id: string; readonly call: ToolCallInput };

/** Opens a request whose agent then goes away. */
async function ask(rules: string, more: Partial<ToolCallInput> = {}): Promise<Asked> {
  world.writeRules(rules);
  const call = { session: randomUUID(), tool: 'refund', input: { amount: 90 }, later: true, ...more };
  const { id = '' } = await world.call(call);
  await until('the request', async () => (await world.mandate.store.requests.get(id))?.state.question);
  return { id, call };
}

async function edit(rules: string, deps: Partial<CallDeps> = {}): Promise<void> {
  world.writeRules(rules);
  await recheck(deps);
}

const createDeps = (): CallDeps => createCallDeps(world.mandate, join(world.mandate.folder, 'mandate.rules.yaml'));

/** Checks the open requests as a server does after its start. */
async function recheck(deps: Partial<CallDeps> = {}): Promise<void> {
  await createCalls({ ...createDeps(), ...deps }).recheck();
}

async function listEntries(id: string, type: 'approval.joined' | 'approval.left'): Promise<JsonObject[]> {
  const entries = await world.mandate.store.ledger.listEntries({ type });
  return entries.flatMap(({ body }) => (body['requestId'] === id ? [body] : []));
}

/** Returns who was told that a decision is needed, once a worker has notified those who have joined. */
async function listNotified(id: string): Promise<string[]> {
  const { requests, notifications } = world.mandate.store;
  await until('the notification', async () => (await requests.get(id))?.state.question?.toNotify === undefined);
  const all = await notifications.listAbout(id);
  return all.flatMap((each) => (each.class === 'approval_required' ? (each.to ?? []) : [])).toSorted();
}

const LEA = 'tool: refund, approvers: [lea]';
const LEA_OR_MAX = 'tool: refund, approvers: [lea, max]';

describe('a stand-in', () => {
  it('joins the request of an absent agent once, and her approval runs the call', async () => {
    const { id, call } = await ask(toRules(LEA));
    const { deadline } = await world.client.request(id);
    await world.calls.recheck();
    const rules = toRules('tool: mail', `${LEA_OR_MAX}, when: input.amount > 0, deadline: 30d`);
    world.writeRules(rules);
    await Promise.all([world.calls.recheck(), recheck()]);
    await recheck();

    expect(await world.client.inbox({ who: 'max' })).toMatchObject([{ requestId: id, deadline }]);
    const rulesVersion = createHash('sha256').update(rules).digest('hex');
    expect(await listEntries(id, 'approval.joined')).toMatchObject([{ person: 'max', line: 4, rulesVersion }]);
    expect(await listNotified(id)).toEqual(['lea', 'max']);
    await approve(id, 'max');
    expect(await world.call(call)).toMatchObject({ status: 'run', id });
  });

  it('is notified even if the signal to the workflow is lost', async () => {
    const { id } = await ask(toRules(LEA));
    const client = new Client({ connection: world.mandate.client.connection, namespace: 'missing' });
    world.writeRules(toRules(LEA_OR_MAX));
    await createCalls({ ...createDeps(), client }).recheck();
    expect(await listApprovers(id)).toEqual(['lea', 'max']);

    await recheck();
    expect(await listNotified(id)).toEqual(['lea', 'max']);
  });

  it('keeps votes, edits and the quorum, and counts only for her own line', async () => {
    const finance = 'tool: refund, when: input.amount > 5, approvers: [fin], editable: [amount]';
    const { id, call } = await ask(
      toRules('tool: refund, approvers: [lea, ben], quorum: 2, editable: [amount]', finance),
    );
    await castVote(world.client, id, { by: 'ben', verdict: 'approve', edits: { amount: 9 } });
    await edit(toRules(finance, 'tool: refund, approvers: [lea, ben, max], editable: [amount]'));
    const { digest, needs } = await world.client.request(id);
    await castVote(world.client, id, { by: 'max', verdict: 'approve', digest });

    expect(needs.approvals).toBe(2);
    expect(await world.client.request(id)).toMatchObject({ status: 'pending', needs: { sets: [{ from: ['fin'] }] } });
    await castVote(world.client, id, { by: 'fin', verdict: 'approve', digest });
    expect(await world.call(call)).toMatchObject({ status: 'run', id, edits: { amount: 9 } });
  });

  it('completes the request with the approval that she has given for another line, but not during a global stop', async () => {
    const finance = 'tool: refund, when: input.amount > 5, approvers: [fin]';
    const { id } = await ask(toRules(LEA, finance));
    await approve(id, 'fin');
    const { globalStops } = world.mandate.store;
    const createOrder = () => ({ ...changer(), reason: 'drill', orderId: randomUUID() });
    await globalStops.stopEverything(createOrder());
    try {
      await edit(toRules('tool: refund, approvers: [lea, fin, max]', finance));
      // The worker has then seen the change.
      await listNotified(id);
      expect(await world.client.request(id)).toMatchObject({ status: 'pending' });
    } finally {
      while ((await globalStops.getGlobalStop()) !== undefined) await globalStops.resumeNextStep(createOrder());
    }
    await recheck();

    await until('the approval', async () => (await world.client.request(id)).status === 'approved');
    expect(await listEntries(id, 'approval.joined')).toMatchObject([{ person: 'fin', line: 3 }, { person: 'max' }]);
  });

  it('loses her vote when she is removed again, and her approval if it has ended the request', async () => {
    const before = toRules('tool: refund, approvers: [lea, ben], quorum: 2');
    const [open, ended] = [await ask(before), await ask(before)];
    await edit(before.replace('ben', 'ben, max'));
    for (const { id } of [open, ended]) await approve(id, 'max');
    await approve(ended.id, 'ben');
    await edit(before);

    expect(await world.client.request(open.id)).toMatchObject({ approvers: ['lea', 'ben'], votes: [] });
    expect(await listEntries(open.id, 'approval.left')).toMatchObject([{ person: 'max' }]);
    expect(await world.call(ended.call)).toMatchObject({
      status: 'waiting',
      id: expect.not.stringContaining(ended.id),
    });
  });

  it('joins no request as its agent, against an approval rule, by a faulty file, or after the deadline', async () => {
    const rules = toRules('tool: refund|wire, approvers: [lea]');
    const [refund, wire] = [await ask(rules), await ask(rules, { tool: 'wire' })];
    await edit(rules.replace('[lea]', '[lea, max], wehn: x'));
    await edit(rules.replace('lea', 'lea, support'));
    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 8 * 86_400_000 });
    await edit(rules.replace('lea', 'lea, max')).finally(() => vi.useRealTimers());
    expect(await listApprovers(refund.id)).toEqual(['lea']);

    await recheck();
    expect(await listApprovers(refund.id)).toEqual(['lea', 'max']);
    expect(await tryApproval(wire.id, 'max')).toBe('NotAnApprover');
  });

  it("follows the facts of the call, and the lines of the tool's alias", async () => {
    const rules = toRules(
      'tool: refund, when: context.isLarge, approvers: [lea]',
      'tool: repay, approvers: [fin]',
      'tool: refund, when: "!context.isLarge", approvers: [ben]',
    );
    const { id } = await ask(rules, { alias: 'repay', context: { isLarge: true } });
    await edit(rules.replace('[fin]', '[fin, flo]').replace('[ben]', '[ben, max]'));

    expect(await listApprovers(id)).toEqual(['fin', 'flo', 'lea']);
  });
});

describe('a change of the lines', () => {
  it('replaces an approver by the one of another line, and keeps the set of a deleted line', async () => {
    const finance = 'tool: refund, when: input.amount > 5, approvers: [fin]';
    const { id } = await ask(toRules(LEA, 'tool: refund, approvers: [lea, ben]', finance));
    await edit(toRules(LEA, 'tool: refund, approvers: [lea, ben]'));
    expect(await listApprovers(id)).toEqual(['fin', 'lea']);

    await edit(toRules(LEA, 'tool: refund, approvers: [lea, ben]', finance.replace('fin', 'lea')));
    expect(await listApprovers(id)).toEqual(['lea']);
  });

  it('keeps approvers and votes if the new people cannot decide, and the gate refuses the call', async () => {
    await addPerson('dis');
    await changePerson('dis', { active: false });
    const rules = toRules('tool: refund, approvers: [lea, ben], quorum: 2');
    const { id, call } = await ask(rules);
    await approve(id, 'lea');
    await edit(rules.replace('lea', 'aud'), { auditors: [{ id: 'aud' }] });
    await edit(rules.replace('lea', 'lae'), { trustNamespace: false });
    await edit(rules.replace('lea', 'dis'));
    expect(await listApprovers(id)).toEqual(['ben', 'lea']);
    expect(await listVoters(id)).toEqual(['lea']);

    await approve(id, 'ben');
    expect(JSON.stringify(await world.call({ ...call, waitSeconds: 10 }))).toContain('deactivated approvers (dis)');
  });

  it('gives a request no default approvers when its line is gone', async () => {
    const { id } = await ask(toRules(LEA));
    await edit(toRules('tool: mail'));

    expect(await listApprovers(id)).toEqual(['lea']);
  });

  it("lets a stand-in edit only within her line, and in the page's unit", async () => {
    const show = 'show: { Amount: { money: input.amount, currency: EUR, cents: true } }';
    const rules = toRules(
      `${LEA}, when: input.amount <= 100, editable: [amount], ${show}`,
      `${LEA}, when: input.amount > 100`,
    );
    const { id } = await ask(rules);
    await edit(rules.replace('[lea]', '[lea, max]').replace(', cents: true', ''));
    const tryEdit = (amount: number): Promise<unknown> =>
      world.client.decide(id, { by: 'max', verdict: 'approve', edits: { amount } });

    expect(await tryEdit(5_000)).toMatchObject({
      status: 'pending',
      message: expect.stringContaining('other approvers'),
    });
    expect(await tryEdit(9.5)).toMatchObject({ status: 'pending', message: expect.stringContaining('amount:') });
    expect(await tryEdit(9)).toMatchObject({ status: 'approved' });
  });

  it('adds no stand-in whom the edited arguments do not permit', async () => {
    const both = 'tool: refund, approvers: [lea, ben], quorum: 2';
    const rules = toRules(
      `${both}, when: input.amount <= 100, editable: [amount]`,
      `${both}, when: input.amount > 100`,
    );
    const { id } = await ask(rules);
    await castVote(world.client, id, { by: 'ben', verdict: 'approve', edits: { amount: 5_000 } });
    await edit(rules.replace('ben', 'ben, max'));

    expect(await listApprovers(id)).toEqual(['ben', 'lea']);
  });

  it('waits for the check for a restore', async () => {
    const { id } = await ask(toRules(LEA));
    const checkRestore = (): Promise<void> => Promise.reject(new Error('Temporal is away'));

    await expect(edit(toRules(LEA_OR_MAX), { checkRestore })).rejects.toThrow('Temporal is away');
    expect(await listApprovers(id)).toEqual(['lea']);
  });

  it('reaches the other requests if one fails, and reports that one until the next look', async () => {
    await ask(toRules(LEA));
    await ask(toRules(LEA));
    const [failing, other] = (await world.mandate.store.toolCalls.listUnclaimed()).map(({ state }) => state.requestId);
    world.writeRules(toRules(LEA_OR_MAX));
    const deps = createDeps();
    await deps.loadRules!('support');
    // A round loads the rules for each request, first to withdraw it, and then for its approvers.
    let loads = 0;
    const loadRules = async (agent: string): Promise<LoadedRules> => {
      loads += 1;
      if (loads === 1 || loads === 3) throw new Error('disk failure');
      return deps.loadRules!(agent);
    };
    const calls = createCalls({ ...deps, loadRules });

    await expect(calls.recheck()).rejects.toThrow(`request ${failing}: disk failure`);
    expect(await listApprovers(other!)).toEqual(['lea', 'max']);
    await expect(calls.recheck()).rejects.toThrow(`request ${failing}: disk failure`);
  });
});

describe('an approval rule', () => {
  it('keeps its quorum if only the worker knows it', async () => {
    const { id } = await ask(toRules('tool: send, approvers: [lea, ben]'), { tool: 'send' });
    await approve(id, 'ben');
    await edit(toRules('tool: send, approvers: [lea, ben, max]'), { approvalRules: {} });
    await listNotified(id);

    expect(await world.client.request(id)).toMatchObject({ status: 'pending', needs: { approvals: 1 } });
  });

  it('is applied by the worker if the server has lowered the quorum', async () => {
    const { id } = await ask(toRules('tool: send, approvers: [lea, ben], quorum: 2'), { tool: 'send' });
    await approve(id, 'ben');
    await edit(toRules('tool: send, approvers: [ben]'), { approvalRules: {} });

    await until('the quorum', async () => (await world.client.request(id)).needs.approvals === 1);
    expect(await world.client.request(id)).toMatchObject({ status: 'pending' });
  });

  it('keeps its people and their votes when the line gains a stand-in', async () => {
    const { id } = await ask(toRules('tool: sign, approvers: [lea]'), { tool: 'sign' });
    await approve(id, 'ben');
    await edit(toRules('tool: sign, approvers: [lea, max]'));
    await edit(toRules('tool: sign, approvers: [lea, max, zoe]'), { approvalRules: {} });

    expect(await listApprovers(id)).toEqual(['ben', 'lea', 'max']);
    expect(await listVoters(id)).toEqual(['ben']);
  });

  it('keeps its set if only the worker knows it', async () => {
    const rules = toRules('tool: wire, approvers: [fin]', 'tool: wire, approvers: [ben]');
    const { id } = await ask(rules, { tool: 'wire' });
    await edit(rules.replace('fin', 'fin, flo'), { approvalRules: {} });

    expect(await listApprovers(id)).toEqual(['ben', 'fin', 'flo', 'lea']);
    expect((await world.client.request(id)).needs.approvals).toBe(3);
  });

  it('lets no stand-in join a request that it would refuse', async () => {
    const { id } = await ask(toRules(LEA));
    await edit(toRules(LEA_OR_MAX), {
      approvalRules: MinimumApprovalRules.parse({ 'tool:refund': { maxSeconds: 60 } }),
    });

    expect(await listApprovers(id)).toEqual(['lea']);
  });
});

describe('a person', () => {
  it('stays the default approver when a server with another user checks the request', async () => {
    const { id } = await ask(toRules('tool: refund'));
    await recheck({ user: 'bob' });
    await recheck({ user: 'bob', listInvited: () => ['jo'] });

    expect(await listApprovers(id)).toEqual(['ana', 'jo']);
  });

  it('joins with her group, also at an escalation level', async () => {
    await addPerson('gil', 'sales', 'heads');
    const rules = toRules('tool: refund|wipe, approvers: [lea]');
    const [refund, wipe] = [await ask(rules), await ask(rules, { tool: 'wipe' })];
    await edit(toRules('tool: refund, approvers: [lea, "group:sales"]', 'tool: wipe, approvers: [lea, max]'));
    await world.calls.recheck();
    await addPerson('hal', 'sales', 'heads');
    await changePerson('gil', { leave: ['sales'] });
    await world.calls.recheck();

    expect(await listEntries(refund.id, 'approval.joined')).toMatchObject([
      { person: 'gil', groups: ['sales'] },
      { person: 'hal', groups: ['sales'], line: 3 },
    ]);
    expect(await listApprovers(refund.id)).toEqual(['hal', 'lea']);
    expect(await listApprovers(wipe.id)).toEqual(['lea', 'max']);
    const { approval } = (await world.mandate.store.requests.get(wipe.id))!.state.question!;
    expect(advanceRequest(approval, Date.now() + 1_801_000).approvers.map(({ id }) => id)).toContain('hal');
    await approve(refund.id, 'hal');
  });

  it('is notified when she is added after a line has named her', async () => {
    const { id } = await ask(toRules('tool: refund, approvers: [ida]'));
    await addPerson('ida');
    await recheck();
    await recheck();

    expect(await listNotified(id)).toEqual(['ida', 'ida']);
  });

  it('joins the requests without named approvers when she is invited', async () => {
    const rules = toRules(LEA, 'tool: mail');
    const [named, unnamed] = [await ask(rules), await ask(rules, { tool: 'mail' })];
    await createCalls({ ...createDeps(), listInvited: () => ['jo'] }).recheck();

    expect(await listApprovers(named.id)).toEqual(['lea']);
    expect(await listApprovers(unnamed.id)).toEqual(['ana', 'jo']);
  });
});

describe("a stand-in in a project's rules", () => {
  function createProject(rules: string): { folder: string; write: (text: string) => void } {
    const folder = join(world.mandate.folder, randomUUID());
    mkdirSync(join(folder, '.git'), { recursive: true });
    const write = (text: string): void => writeFileSync(join(folder, 'mandate.rules.yaml'), withVersion(text));
    write(rules);
    return { folder, write };
  }

  const findRequest = (text: string): Promise<string> =>
    until(text, async () => (await world.client.inbox()).find(({ title }) => title.includes(text))?.requestId);

  it("joins a hook's request, which keeps its approvers if the file vanishes", async () => {
    const { folder, write } = createProject('wait: 1s\nask: [{ run: make one, approvers: [lea] }]');
    await fetch(`${world.url}/agent-calls`, {
      method: 'POST',
      headers: { Authorization: `Bearer ${HOOK_SECRET}`, 'X-Agent-Client': 'claude' },
      body: JSON.stringify({ session_id: 's', cwd: folder, tool_name: 'Bash', tool_input: { command: 'make one' } }),
    });
    const id = await findRequest('make one');
    write('ask: [{ run: make one, approvers: [lea, max] }]');
    await recheck();
    rmSync(join(folder, 'mandate.rules.yaml'));
    await recheck();

    expect(await listApprovers(id)).toEqual(['lea', 'max']);
  });

  it("joins an MCP server's request, but not in the place of the approvers of applied rules", async () => {
    const { folder, write } = createProject('ask: [{ tool: pay, approvers: [lea] }]');
    const loadAppliedRules = async (): Promise<LoadedRules> =>
      loadRulesText('applied.yaml', withVersion('ask: [{ tool: pay, approvers: [fin] }]'));
    const session = { folder, loadRules: async () => loadHookRules(folder, undefined), loadAppliedRules };
    const input = { to: 'bea' };
    const entrance = createServerToolEntrance(
      session,
      { server: 'bank', name: 'pay', isReading: false, folder },
      input,
    );
    await world.calls.govern('support', ToolCall.parse({ session: 's', tool: 'bank/pay', input }), {}, entrance);
    const id = await findRequest('bea');
    write('ask: [{ tool: pay, approvers: [lea, max] }]');
    await createCalls({ ...createDeps(), loadAppliedRules }).recheck();
    await approve(id, 'max');

    expect(await world.client.request(id)).toMatchObject({ status: 'pending', needs: { sets: [{ from: ['fin'] }] } });
  });

  it("does not take an approver's place because a second laptop with other rules waits for the request", async () => {
    const { call: given } = await ask(toRules(LEA));
    const [action] = await world.mandate.store.toolCalls.listUnclaimed();
    const entrance = createFrameworkEntrance(given, () => world.calls.loadRules('support'));
    const call = createCall({ agent: 'support', given: ToolCall.parse(given), connection: {}, entrance }, []);
    const terms = { approvers: [{ id: 'max' }] };
    const ruling = { verdict: 'ask', rule: 'refund', because: '', terms, hookTerms: { terms: [terms] } } as const;

    expect(await followTeamHook(call, action!, ruling, createDeps())).toBeUndefined();
  });

  it("judges a laptop's open request again by the platform of that laptop", async () => {
    // Only a Mac runs this as `make`, and the folder does not tell that it is one.
    const call = {
      tool: 'Bash',
      input: { command: 'MAKE three' },
      folder: '/shop',
      repository: 'shop',
      platform: 'macos',
      decision: { verdict: 'ask', rule: 'make', because: 'it deploys' },
    };
    world.writeRules('ask: [{ run: make three, approvers: [fin] }]');
    await world.post('/hook', { client: 'claude', session: 's', rulesVersion: '', call });
    const id = await findRequest('MAKE three');
    await edit('ask: [{ run: make three, approvers: [fin, flo] }]');

    expect(await listApprovers(id)).toEqual(['fin', 'flo']);
  });

  it("joins a laptop's request by the server's rules at once, and by its own with its next call", async () => {
    const send = async (...ids: string[]): Promise<unknown> => {
      const decision = {
        verdict: 'ask',
        rule: 'make',
        because: 'it deploys',
        terms: { approvers: ids.map((id) => ({ id })) },
      };
      const call = {
        tool: 'Bash',
        input: { command: 'make two' },
        folder: '/shop',
        repository: 'shop',
        decision,
        waitSeconds: 0,
      };
      return (await world.post('/hook', { client: 'claude', session: 's', rulesVersion: '', call })).text();
    };
    world.writeRules('ask: [{ run: make two, approvers: [fin] }]');
    await send('lea');
    const id = await findRequest('make two');
    await edit('ask: [{ run: make two, approvers: [fin, flo] }]');
    expect(await listApprovers(id)).toEqual(['fin', 'flo', 'lea']);

    await send('lea', 'max');
    await recheck();
    expect(await listApprovers(id)).toEqual(['fin', 'flo', 'lea', 'max']);
  });
});
