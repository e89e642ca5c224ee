import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { until } from '../../../support/until.ts';
import type { Run } from '../../../workflows/workflow-agent/world.ts';
import { act, CrmWorld, show, someone } from './crm-world.ts';
import { RemoteCrm, type Refusal } from './crm.ts';

const OLGA = { by: 'olga', reason: 'an audit' };
const SHOW = { scope: 'tool', tool: 'web/show' } as const;

const world = new CrmWorld();
const remote = new RemoteCrm();
beforeAll(async () => {
  await remote.listen();
  await world.openCrm({ web: { url: remote.url, stateless: true } }, [remote]);
});
beforeEach(() => setRules());
afterEach(() => void (remote.refuse = () => undefined));
afterAll(async () => {
  await world.close();
  remote.close();
});

/** The fact is the text "show NAME". With a `gate`, its fetch waits for that file. */
function setRules({ name = 'free', gate = '' } = {}): void {
  const given = { by: 'input.by', name: `'${name}'`, ...(gate && { until: `'${gate}'` }) };
  const rules = {
    version: 2,
    facts: { customer: { fetch: 'show', with: given } },
    deny: [{ tool: 'web/*', when: "context.customer == 'show held'" }],
    allow: [{ tool: 'web/*' }],
  };
  writeFileSync(path.join(world.folder, 'mandate.rules.yaml'), JSON.stringify(rules));
}

async function propose(name: string, by: string): Promise<Run> {
  const run = await world.startRun({ hasPlan: false });
  (await run.next()).call(act(`web/${name}`, { by }));
  return run;
}

/** Answers `open` with 429 until the returned function is called. */
function limitOpen(): () => void {
  remote.refuse = ({ params }) =>
    params?.name === 'open' ? { status: 429, headers: { 'Retry-After': '1' } } : undefined;
  return () => void (remote.refuse = () => undefined);
}

/** Turns away the first request that matches, and returns the times of all that do. */
function refuseOnce(matches: (message: { method: string; params?: object }) => boolean, refusal: Refusal): number[] {
  const times: number[] = [];
  remote.refuse = (message) => (matches(message) && times.push(Date.now()) === 1 ? refusal : undefined);
  return times;
}

describe.each([
  ['a read', (call: string) => !call.includes('free')],
  ['a fact', (call: string) => call.includes('free')],
])('%s that is turned away', (_, isMeant) => {
  const refuseCall = (refusal: Refusal) =>
    refuseOnce(({ method, params }) => method === 'tools/call' && isMeant(JSON.stringify(params)), refusal);
  const read = async () =>
    (await (await (await world.startRun({ hasPlan: false })).next()).step(show('web', { by: someone() }))).results[0];

  it.each<[Refusal, number]>([
    [{ status: 429, headers: { 'Retry-After': '2' } }, 2_000],
    [{ status: 429, error: 'Slow down' }, 1_000],
    [{ status: 503, headers: { 'Retry-After': '1' } }, 1_000],
  ])('waits, and is sent again: %j', async (refusal, waitMs) => {
    const times = refuseCall(refusal);

    expect(await read()).toMatchObject({ outcome: 'read' });
    expect(times[1]! - times[0]!).toBeGreaterThanOrEqual(waitMs);
  });

  it('fails at once if the wait would outlast its timeout', async () => {
    const times = refuseCall({ status: 429, headers: { 'Retry-After': '3600' } });

    expect(await read()).toMatchObject({ reason: expect.stringMatching(/429|too busy/) });
    expect(times).toHaveLength(1);
  });
});

it('a read that has waited for its server is judged again', async () => {
  const by = someone();
  const times = refuseOnce(
    ({ method, params }) => method === 'tools/call' && !/free|held/.test(JSON.stringify(params)),
    { status: 429, headers: { 'Retry-After': '3' } },
  );
  const answered = (await (await world.startRun({ hasPlan: false })).next()).step(show('web', { by }));
  await until('the first try', () => times.length > 0);
  setRules({ name: 'held' });
  const { results } = await answered;

  expect(results).toMatchObject([{ outcome: 'refused' }]);
  expect(times).toHaveLength(1);
});

describe('if the rules change during a fetch', () => {
  it('a read is judged by the new ones, with their facts', async () => {
    const by = someone();
    const [gate, proceed] = world.createGate();
    setRules({ gate });
    const run = await world.startRun({ hasPlan: false });
    const answered = (await run.next()).step(show('web', { by }));
    await world.waitForCall(by);
    setRules({ name: 'held' });
    proceed();

    expect((await answered).results).toMatchObject([{ outcome: 'refused' }]);
    expect(world.describeCalls(by)).toEqual(['show free', 'show held']);
  });

  it('an approved action is judged by the new ones, with their facts', async () => {
    const by = someone();
    const [gate, proceed] = world.createGate();
    const run = await world.startRun({ hasPlan: false, approval: { approvers: [{ id: 'ana' }] } });
    (await run.next()).call(act('web/open', { by }));
    await run.request();
    setRules({ gate });
    await run.decide('approve');
    await world.waitForCall(by, 1);
    setRules({ name: 'held' });
    proceed();

    await run.action('rejected');
    expect(world.describeCalls(by)).toEqual(['show free', 'show free', 'show held']);
  });
});

describe('an action that got a 429', () => {
  it("doesn't keep its fact locked while it waits, and is judged by new facts", async () => {
    const by = someone();
    const lift = limitOpen();
    const limited = await propose('open', by);
    await world.waitForDeferral(limited);
    await (await propose('close', by)).action('completed');
    setRules({ name: 'held' });
    await until('the new fact', () => world.describeCalls(by).includes('show held'));
    lift();

    await limited.action('completed_with_error');
    expect(world.describeCalls(by).filter((call) => call.startsWith('open'))).toEqual([]);
  });

  it("says so if it then waits for its fact's tool", async () => {
    const by = someone();
    const lift = limitOpen();
    const run = await propose('open', by);
    await world.waitForDeferral(run);
    await world.client.pause(SHOW, OLGA);
    try {
      const readReason = async () => (await world.listActions(run))[0]?.deferred?.reason;
      await until('the pause as its reason', async () => (await readReason())?.includes('olga paused web/show'));
    } finally {
      lift();
      await world.client.resume(SHOW, OLGA);
    }

    await run.action('completed');
    expect(world.listCalls(by).filter(({ tool }) => tool === 'open')).toHaveLength(1);
  });
});
