import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { until } from '../../../support/until.ts';
import type { Run } from '../../../workflows/workflow-agent/world.ts';
import { act, CrmWorld, show, someone } from './crm-world.ts';
import { RemoteCrm } from './crm.ts';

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
