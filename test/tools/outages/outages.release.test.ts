import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { CallWorld } from '../../support/call-world.ts';
import { until } from '../../support/until.ts';
import {
  ALLOWED,
  isClaim,
  isOutcome,
  LANGUAGES,
  NEEDS_APPROVAL,
  PATIENT,
  RULES,
  startApplication,
} from './application.ts';

let world: CallWorld;
beforeAll(async () => {
  world = await CallWorld.start({ rules: RULES });
});
afterAll(() => world.stop());

describe.concurrent.each(LANGUAGES)('%s', (language) => {
  it("doesn't confirm a request while Mandate hangs, and runs it once although it's made again", async (context) => {
    const app = await startApplication(language, world, context);
    app.proxy.pick = () => 'hang';
    const answers = [await app.call(NEEDS_APPROVAL, { later: true }), await app.call(NEEDS_APPROVAL, { later: true })];

    expect(answers).toMatchObject([{ mayHaveArrived: true }, { mayHaveArrived: true }]);
    expect(app.proxy.requests.filter(isClaim)).toHaveLength(2);
    await until('the warning about the short try', () => app.findLog('timed out after 2 seconds')[0]);
    await app.proxy.mend();
    await app.approve();
    expect(await app.runApproved()).toMatchObject({ status: 'done' });
    expect(app.listSent()).toEqual(['press']);
  });

  it.for([false, true])('resolves an unknown outcome, unless an operator has (%s)', async (isReconciled, context) => {
    const app = await startApplication(language, world, context);
    app.proxy.pick = (request) => (isOutcome(request) ? 'block' : undefined);
    await app.callUntilItGivesUp(isOutcome, ALLOWED, { ...PATIENT, timeoutSeconds: 10 });
    const id = app.proxy.requests.find(isOutcome)?.path.split('/').at(-2) ?? '';
    const readDraft = async () => (await world.mandate.store.toolCalls.get(id))!;
    await until('the unknown outcome', async () => (await readDraft()).state.draft.status === 'needs_reconciliation');
    // This is refused until the action's workflow has started.
    const reconcile = () => world.client.reconcile(id, { by: 'ana', outcome: 'did_not_happen' });
    if (isReconciled) await until('the reconciliation', async () => (await reconcile()).outcome === 'accepted');
    await app.proxy.mend();
    const tries = app.proxy.requests.length;
    await until('another try', () => app.proxy.requests.length > tries);
    await app.order({ do: 'flush' });
    await app.end();

    expect(app.findLog('recorded:')).toEqual([]);
    expect((await readDraft()).state.draft.status).toBe(isReconciled ? 'completed_with_error' : 'completed');
    expect(app.listSent()).toEqual(['team']);
  });

  it('keeps an outcome although the watched calls have filled their queue', async (context) => {
    const app = await startApplication(language, world, context);
    app.proxy.pick = (request) => (isClaim(request) ? undefined : 'block');
    await app.order({ do: 'call', input: { to: 'everyone' }, options: { watch: true }, times: 10_002 });
    await app.callUntilItGivesUp(isOutcome, ALLOWED);
    app.proxy.pick = (request) => (isOutcome(request) ? undefined : 'block');
    await until('the outcome', async () => (await app.countSettled()) === 1);

    expect(app.findLog('a watched call may not be recorded: 10000 reports')).toHaveLength(1);
  });

  it('keeps an outcome without its result once the results exceed 64 MB', async (context) => {
    const app = await startApplication(language, world, context);
    app.proxy.pick = (request) => (isOutcome(request) ? 'block' : undefined);
    for (const to of 'abcde') await app.call({ to, resultSize: 14_000_000 }, { retrySeconds: 5 });
    await app.proxy.mend();
    await until('all outcomes', async () => (await app.countSettled()) === 5);

    expect(app.findLog('is kept without its result')).toHaveLength(1);
  });
});
