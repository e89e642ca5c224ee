import { expect, it } from 'vitest';
import { changePause } from '../../../src/activities/order/pause.ts';
import { toPauseTarget } from '../../../src/policy/pause.ts';
import type { Store } from '../../../src/store/open.ts';
import { claimDraft } from '../../support/claims.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { aClaim, NO_TERMS } from '../facts.ts';

const ORDER = { by: 'ada', reason: 'a drill', time: '2020-03-01T10:05:00.000Z' };
const KIND = { kind: 'webhook' };
const TOOL = { kind: 'tool_call', target: { tool: 'shop/webhook' } };

const pause = (store: Store, tool: string) => store.pauses.pause(toPauseTarget({ tool }), ORDER);
const resume = (store: Store, tool: string) => changePause({ ...ORDER, orderId: 'one', order: 'resume', tool }, store);

describeOnEachDatabase('the name in a pause', (fresh) => {
  it.each([
    ['webhook', { kind: true, tool: true }],
    ['web*', { kind: true, tool: true }],
    ['mail|webhook', { kind: true, tool: true }],
    ['tool:webhook', { kind: false, tool: true }],
    ['shop/*', { kind: false, tool: true }],
    ['*_call', { kind: false, tool: false }],
  ])('%s holds %o', async (name, expected) => {
    const store = await openFresh(fresh);
    const isHeld = async (action: typeof KIND): Promise<boolean> =>
      (await store.claims.findStopOfEffects({ run: 'run-1', agent: 'agent-1', ...action })) !== undefined;

    await pause(store, name);

    expect({ kind: await isHeld(KIND), tool: await isHeld(TOOL) }).toEqual(expected);
  });

  it("lists the tool's calls that are still running", async () => {
    const store = await openFresh(fresh);
    const { signed } = aClaim();
    const draft = { ...signed.draft, ...TOOL };
    await claimDraft(store, aClaim({ kind: TOOL.kind, signed: { ...signed, draft } }), NO_TERMS);

    for (const name of ['mail', 'tool:shop/*', 'webhook']) await pause(store, name);

    const counts = (await store.pauses.list()).map(({ tool, goesOn }) => [tool, goesOn.length]);
    expect(Object.fromEntries(counts)).toEqual({ mail: 0, 'tool:shop/*': 1, webhook: 1 });
  });

  it('tool:mail is resumed as mail, because no kind has that name', async () => {
    const store = await openFresh(fresh);
    await pause(store, 'tool:mail');

    expect(await resume(store, 'mail')).toMatchObject({ changed: true });
    expect(await store.pauses.list()).toEqual([]);
  });

  it.each([
    ['tool:webhook', 'webhook'],
    ['webhook', 'tool:webhook'],
    ['mail', 'tool:mail'],
  ])('%s stays when %s is resumed, and the answer says so', async (paused, resumed) => {
    const store = await openFresh(fresh);
    for (const name of [paused, resumed]) await pause(store, name);

    for (const changed of [true, false]) {
      const message = expect.stringContaining(`mandate resume --tool ${paused}`);
      expect(await resume(store, resumed)).toMatchObject({ changed, message });
    }
    expect(await store.pauses.list()).toMatchObject([{ tool: paused }]);
  });
});
