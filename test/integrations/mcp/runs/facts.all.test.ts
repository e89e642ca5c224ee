import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { readExactPlan } from '../../../../src/contract/agent/exact-plan.ts';
import { PINS_FILE } from '../../../../src/contract/dispatch/mcp-server.ts';
import { toPauseTarget } from '../../../../src/policy/pause.ts';
import { PageWorld } from '../../../support/page-world.ts';
import { until } from '../../../support/until.ts';
import { tool } from '../../../workflows/workflow-agent/model.ts';
import { ANA, type Run } from '../../../workflows/workflow-agent/world.ts';
import { act, CrmWorld, someone } from './crm-world.ts';

const PROGRAM = new URL('../fixtures/records.mjs', import.meta.url);
const ACTIONS = ['erase', 'refund', 'rename', 'close', 'audit', 'ping'];
const SERVER = {
  command: [process.execPath, fileURLToPath(PROGRAM)],
  read: ['get_customer', 'get_flaky', 'get_notes', 'get_selected'],
  actions: ACTIONS,
  errors: ['^Sorry'],
};
const RULES = `version: 2
extends: built-in
facts:
  customer: { fetch: get_customer, with: { name: input.name } }
  selected: { fetch: get_selected }
  unlisted: { fetch: get_unlisted }
  flaky: { fetch: get_flaky, with: { name: input.name } }
  filed: { fetch: get_customer, with: { name: "'./' + input.file" } }
deny:
  - { tool: erase, when: has(context.filed) && has(context.filed.hold) }
  - { tool: erase|get_notes, when: has(context.customer.hold), because: the customer is on hold }
  - { tool: refund, when: context.customer.isRefunded, because: it was refunded }
  - { tool: close, when: context.selected.customer != 'nobody' }
  - { tool: audit, when: has(context.unlisted.hold) }
  - { tool: ping, when: has(context.flaky.hold) }
ask:
  - { tool: rename, show: { Tier: context.customer.tier }, approvers: [ana] }
allow:
  - { tool: erase|refund|close|audit|ping }
`;
const SECRET = 'zebra-crossing';

const world = new CrmWorld();
beforeAll(async () => {
  const tools: { name: string }[] = (await import(PROGRAM.href)).RECORD_TOOLS;
  const mcp = { crm: SERVER, plain: { ...SERVER, stateless: true }, paused: { ...SERVER, stateless: true } };
  const pins = Object.keys(mcp).flatMap((server) => tools.map(({ name, ...pin }) => [`${server}/${name}`, pin]));
  const files = { [PINS_FILE]: JSON.stringify(Object.fromEntries(pins)), 'mandate.rules.yaml': RULES };
  await world.open({ config: { mcp }, files });
  await world.startWorker();
});
afterAll(() => world.close());

const asText = (text: string) => ({ content: [{ type: 'text', text }] });
const setResult = (name: string, result: object) =>
  writeFileSync(path.join(world.folder, `${name}.json`), JSON.stringify(result));
const setCustomer = (name: string, fields: object) => setResult(name, asText(JSON.stringify(fields)));
const listTools = (name: string) => world.listCalls(name).map((call) => call.tool);

function addCustomer(fields: object = {}): string {
  const name = someone();
  setCustomer(name, fields);
  return name;
}

function start(server: string, hasPlan: boolean): Promise<Run> {
  const actions = ACTIONS.map((name) => ({ kind: `${server}/${name}`, approval: 'rules' as const }));
  const plan = { agent: true as const, exact: true, approval: ANA };
  return world.start({ stage: { actions, reads: [server], ...(hasPlan && { plan }) } });
}

async function plan(server: string, ...steps: [string, object][]): Promise<Run> {
  const run = await start(server, true);
  (await (await run.next()).step(...steps.map(([name, input]) => act(`${server}/${name}`, input)))).finish();
  await run.request();
  return run;
}

async function propose(server: string, name: string, input: object): Promise<Run> {
  const run = await start(server, false);
  (await run.next()).call(act(`${server}/${name}`, input));
  return run;
}

async function readNotes(server: string, name: string) {
  const run = await start(server, false);
  const { results } = await (await run.next()).step(tool('read', `${server}/get_notes`, { name }));
  const [entry] = (await run.entries('agent.event')).filter(({ event }) => event === 'read');
  return { run, answer: results[0], refusal: entry?.['refusal'] };
}

const waitForEnd = (run: Run, index = 0) =>
  until("the action's end", async () => {
    const action = (await world.listActions(run))[index];
    return action && !['pending', 'approved', 'executing'].includes(action.status) ? action : undefined;
  });

/** Returns what the ledger and the actions of a run say. */
async function readRecord(run: Run): Promise<string> {
  return JSON.stringify([await world.mandate.store.ledger.listEntries({ run: run.id }), await world.listActions(run)]);
}

describe.each(['crm', 'plain'])('a step on the server %s', (server) => {
  it('is denied if its customer was put on hold while the plan waited', async () => {
    const [free, held] = [addCustomer(), addCustomer()];
    const run = await plan(server, ['erase', { name: free }], ['erase', { name: held }]);
    setCustomer(held, { hold: SECRET });
    await run.decide('approve');

    expect(await waitForEnd(run, 1)).toMatchObject({ errorCause: { code: 'denied' } });
    expect(listTools(free)).toContain('erase');
    expect(listTools(held)).not.toContain('erase');
    expect(await readRecord(run)).not.toContain(SECRET);
  });
});

describe('a step', () => {
  it('shows its fact on the plan, and asks again if that has changed', async () => {
    const name = addCustomer({ tier: SECRET, address: 'Elm Street' });
    const run = await plan('plain', ['rename', { name }]);
    const planId = await run.request();
    const page = new PageWorld(world.mandate.store);
    await page.people('ana');
    const html = await (await page.get(`/requests/${planId}`, await page.signIn('ana'))).text();
    setCustomer(name, { tier: 'platinum' });
    await run.decide('approve');
    const own = await run.state(await run.request(planId));

    expect(html).toContain(SECRET);
    expect(html).not.toContain('Elm Street');
    expect(own?.question?.warnings).toMatchObject([{ text: expect.stringContaining('customer.tier') }]);
    expect(own?.question?.subject.context['hasFacts']).toBe(true);
    expect(listTools(name)).not.toContain('rename');
    expect(await readRecord(run)).not.toMatch(new RegExp(`${SECRET}|platinum`));
  });

  it.each([
    ['a marked error', { ...asText(SECRET), isError: true }],
    ['a text that looks like an error', asText(`Error: ${SECRET}`)],
    ['an object with an error', asText(JSON.stringify({ error: SECRET }))],
    ["one of the server's errors", asText(`Sorry, ${SECRET}`)],
  ])('waits while its fetch returns %s, and then runs', async (_, result) => {
    const name = addCustomer();
    const run = await plan('plain', ['erase', { name }]);
    setResult(name, result);
    await run.decide('approve');
    const { deferred } = await world.waitForDeferral(run);

    expect(deferred).toMatchObject({ awaits: 'rules', reason: expect.stringContaining('returned an error') });
    expect(listTools(name)).not.toContain('erase');
    setCustomer(name, {});
    expect(await waitForEnd(run)).toMatchObject({ status: 'completed' });
    expect(await readRecord(run)).not.toContain(SECRET);
  });

  it('is listed despite a hold, which an earlier step may lift, but not despite a built-in rule', async () => {
    const name = addCustomer({ hold: true });
    const run = await plan('plain', ['erase', { name }], ['erase', { name, sql: 'DROP TABLE customers' }]);
    const { steps } = readExactPlan((await run.state(await run.request()))!.question!.approval.action)!;

    expect(steps).toMatchObject([{ warnings: [{ cause: 'denied' }] }]);
  });

  it("doesn't let a fetch see the customer that its plan or another run has selected", async () => {
    const [own, other] = [addCustomer(), addCustomer()];
    const first = await propose('crm', 'erase', { name: other });
    await waitForEnd(first);
    const run = await plan('crm', ['close', { name: own }], ['close', {}]);
    await run.decide('approve');

    expect(await waitForEnd(run, 1)).toMatchObject({ status: 'completed' });
    const [fetched, ...later] = world.listCalls(other);
    expect(later.at(-1)).toMatchObject({ tool: 'erase', session: expect.not.stringMatching(`^${fetched!.session}$`) });
  });
});

describe('an action', () => {
  it("doesn't run if its argument could point a fact at another customer", async () => {
    const [name, free] = [addCustomer(), addCustomer()];
    const run = await start('plain', false);
    const { results } = await (await run.next()).step(act('plain/erase', { name, file: `./${free}` }));
    const plain = await propose('plain', 'erase', { name: free, file: free });

    expect(JSON.stringify(results)).toContain('could change the meaning');
    expect(await waitForEnd(plain)).toMatchObject({ status: 'completed' });
    expect(listTools(name)).not.toContain('erase');
  });

  it('is denied at its claim if the hold came after its approval', async () => {
    const name = addCustomer();
    const actions = [{ kind: 'plain/erase', approval: ANA }];
    const run = await world.start({ stage: { actions } });
    (await run.next()).call(act('plain/erase', { name }));
    await run.request();
    setCustomer(name, { hold: true });
    await run.decide('approve');

    expect(await waitForEnd(run)).toMatchObject({ status: 'rejected', errorCause: { code: 'denied' } });
    expect(listTools(name)).not.toContain('erase');
  });

  it('takes turns with another that needs the same fact', async () => {
    const name = addCustomer({ isRefunded: false });
    const [gate, proceed] = world.createGate();
    const first = await propose('plain', 'refund', { name, until: gate });
    await until('the first refund', () => listTools(name).includes('refund'));
    const second = await propose('plain', 'refund', { name });
    const { deferred } = await world.waitForDeferral(second);
    proceed();

    expect(deferred?.reason).toContain('another action');
    expect(await waitForEnd(first)).toMatchObject({ status: 'completed' });
    expect(await waitForEnd(second)).toMatchObject({ errorCause: { code: 'denied' } });
    expect(listTools(name).filter((each) => each === 'refund')).toHaveLength(1);
  });

  it("is refused if its fact's tool isn't under read", async () => {
    const name = addCustomer();
    const ended = await waitForEnd(await propose('plain', 'audit', { name }));

    expect(ended.error).toContain('needs plain/get_unlisted, but runs only fetch from');
    expect([...listTools(name), ...listTools('')]).not.toContain('get_unlisted');
  });

  it('waits without a fetch once the circuit breaker is open', async () => {
    const name = addCustomer();
    const run = await propose('crm', 'ping', { name });
    await until('the breaker', async () => (await world.listActions(run))[0]?.deferred?.reason?.includes('breaker'));

    expect(listTools(name)).toEqual(['get_flaky', 'get_flaky', 'get_flaky']);
  });
});

describe('a read', () => {
  it('is judged by its facts, which its agent never sees', async () => {
    const [free, held] = [addCustomer(), addCustomer({ hold: SECRET })];
    const denied = await readNotes('crm', held);

    expect((await readNotes('crm', free)).answer).toMatchObject({ outcome: 'read' });
    expect(denied).toMatchObject({ answer: { outcome: 'refused' }, refusal: 'denied' });
    expect(JSON.stringify(denied.answer)).not.toContain(SECRET);
    expect(listTools(held)).toEqual(['get_customer']);
  });

  it('is refused if its fetch fails', async () => {
    const name = addCustomer();
    setResult(name, asText(`Error: ${SECRET}`));
    const { run, answer, refusal } = await readNotes('plain', name);

    expect(refusal).toBe('facts_unavailable');
    expect(answer).toMatchObject({ outcome: 'refused', reason: expect.stringContaining('the fact "customer"') });
    expect(JSON.stringify(answer) + (await readRecord(run))).not.toContain(SECRET);
    expect(listTools(name)).toEqual(['get_customer']);
  });
});

it('holds a fetch while its tool is paused', async () => {
  const name = addCustomer();
  const run = await plan('paused', ['erase', { name }]);
  const target = toPauseTarget({ tool: 'paused/get_customer' });
  const order = { by: 'olga', reason: 'Audit', time: '2020-01-01T00:00:00.000Z' };
  await world.mandate.store.pauses.pause(target, order);
  await run.decide('approve');
  const { deferred } = await world.waitForDeferral(run);

  expect(deferred?.reason).toContain('olga paused paused/get_customer');
  expect((await readNotes('paused', name)).refusal).toBe('facts_unavailable');
  expect(listTools(name)).toEqual(['get_customer']);
  await world.mandate.store.pauses.resume(target, order);
  expect(await waitForEnd(run)).toMatchObject({ status: 'completed' });
});
