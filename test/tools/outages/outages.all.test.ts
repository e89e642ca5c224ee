import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it, type TestContext } from 'vitest';
import { CallWorld } from '../../support/call-world.ts';
import { until } from '../../support/until.ts';
import {
  ALLOWED,
  isClaim,
  isGiveBack,
  isOutcome,
  LANGUAGES,
  NEEDS_APPROVAL,
  PATIENT,
  RULES,
  startApplication,
} from './application.ts';

const LATER = { ...PATIENT, later: true };
const starting = (text: string): unknown => expect.stringMatching(`^${text}`);

let world: CallWorld;
beforeAll(async () => {
  world = await CallWorld.start({ rules: RULES });
});
afterAll(() => world.stop());

describe.concurrent.each(LANGUAGES)('%s', (language) => {
  const start = (context: TestContext) => startApplication(language, world, context);

  it.for(['drop', '504'] as const)("doesn't call a stored request not done (%s)", async (fault, context) => {
    const app = await start(context);
    app.proxy.pick = () => fault;
    const answer = await app.callUntilItGivesUp(isClaim, NEEDS_APPROVAL, LATER);
    await app.proxy.mend();
    await app.approve();

    expect(answer).toMatchObject({ status: 'unreachable', mayHaveArrived: true, message: starting('Not confirmed') });
    expect(await app.runApproved()).toMatchObject({ status: 'done' });
    expect(app.listSent()).toEqual(['press']);
  });

  it('says that a call is not done only if none of its tries has connected', async (context) => {
    const app = await start(context);
    app.proxy.pick = () => app.proxy.close().then(() => 'block');
    const options = { later: true, retrySeconds: 3 };

    expect([await app.call(NEEDS_APPROVAL, options), await app.call(ALLOWED, options)]).toMatchObject([
      { status: 'unreachable', mayHaveArrived: true, message: starting('Not confirmed') },
      { status: 'unreachable', mayHaveArrived: false, message: starting('Not done') },
    ]);
  });

  it('gives a lost claim back once Mandate is back, and runs the call only if it is made again', async (context) => {
    const app = await start(context);
    app.proxy.pick = (request) => (isGiveBack(request) ? 'block' : 'drop');
    const answer = await app.callUntilItGivesUp(isClaim, ALLOWED);
    await app.proxy.mend();
    await until('the claim to be given back', async () => (await app.countSettled()) === 1);

    expect(answer).toMatchObject({ status: 'unreachable', mayHaveArrived: true, message: starting('Not done') });
    expect(app.listSent()).toEqual([]);
    expect(await app.call(ALLOWED)).toMatchObject({ status: 'ok' });
    expect(app.listSent()).toEqual(['team']);
  });

  it('resends an outcome with its result, and logs that once', async (context) => {
    const app = await start(context);
    app.proxy.pick = (request) => (isOutcome(request) ? 'block' : undefined);
    expect(await app.callUntilItGivesUp(isOutcome, ALLOWED)).toMatchObject({ status: 'ok' });
    await app.order({ do: 'flush' });
    await app.proxy.mend();
    await until('the outcome', async () => (await app.countSettled()) === 1);

    expect(await app.call(ALLOWED)).toMatchObject({ status: 'ok' });
    expect(app.listSent()).toEqual(['team']);
    expect(app.findLog('the outcome of')).toEqual([expect.stringContaining('(happened) is not confirmed yet')]);
  });

  it("outlasts a proxy's missing route, and leaves out a result that the proxy finds too large", async (context) => {
    const app = await start(context);
    app.proxy.pick = (request) => (isOutcome(request) ? '404' : undefined);
    await app.call({ to: 'first', resultSize: 5_000 });
    app.proxy.pick = ({ body }) => (body.length > 5_000 ? '413' : undefined);
    await app.call({ to: 'second', resultSize: 5_000 });
    await until('both outcomes', async () => (await app.countSettled()) === 2);

    expect(app.findLog('is resent in the background')).toHaveLength(1);
  });

  it("doesn't call a stored request not done if a proxy refuses its retry", async (context) => {
    const app = await start(context);
    app.proxy.pick = () => (app.proxy.requests.length === 1 ? 'drop' : '404');

    expect(await app.call(NEEDS_APPROVAL, LATER)).toMatchObject({ message: starting('Not confirmed') });
  });

  it('resends a temporary failure, and delivers the next attempt with the first ID', async (context) => {
    const app = await start(context);
    app.proxy.pick = (request) => (isOutcome(request) ? 'block' : undefined);
    const answer = await app.callUntilItGivesUp(isOutcome, { ...ALLOWED, failsOnce: true }, LATER);
    await app.proxy.mend();

    expect(answer).toMatchObject({ status: 'unreachable', mayHaveArrived: true, message: starting('Delayed') });
    expect(await app.runApproved()).toMatchObject({ status: 'done', firstActionId: answer.actionId });
    expect(app.listSent()).toEqual(['team']);
  });

  it('resends watched calls in their order, and drops them after an hour', async (context) => {
    const app = await start(context);
    const watch = (to: string) => app.call({ to }, { watch: true, retrySeconds: 100 });
    app.proxy.pick = () => 'block';
    await watch('old');
    await app.skip(1_800);
    await watch('first');
    await watch('second');
    await app.skip(1_800);
    await until('the warning', () => app.findLog("a watched call may not be recorded: Mandate hasn't answered")[0]);
    const passed: unknown[] = [];
    app.proxy.pick = ({ body }) => void passed.push(JSON.parse(body));
    await until('both reports', () => passed.length === 2);

    expect(passed).toMatchObject([{ input: { to: 'first' } }, { input: { to: 'second' } }]);
  });

  it('flushes on a new connection while a resent report hangs, and then ends and logs the loss', async (context) => {
    const app = await start(context);
    app.proxy.pick = () => (app.proxy.requests.length === 1 ? 'block' : 'hang');
    await app.call(ALLOWED, { ...PATIENT, watch: true });
    await until('the second try', () => app.proxy.requests.length === 2);
    await app.order({ do: 'flush' });
    await until('the third try', () => app.proxy.requests.length === 3);
    await app.end();

    expect(app.findLog('may not be recorded: the process ended')).toHaveLength(1);
  });

  /** Returns an application that has waited for Mandate in vain. */
  async function startInOutage(context: TestContext) {
    const app = await start(context);
    app.proxy.pick = () => 'block';
    await app.callUntilItGivesUp(isClaim, { to: 'nobody' }, {});
    return app;
  }

  it('tries only once after a full wait, unless retrySeconds is set or a minute has passed', async (context) => {
    const app = await startInOutage(context);
    const listTries = (to: string) => app.proxy.requests.filter((each) => isClaim(each) && each.body.includes(to));
    await app.call({ to: 'hurried' }, {});
    await app.callUntilItGivesUp(isClaim, { to: 'patient' });
    await app.callUntilItGivesUp(isClaim, { to: 'afterwards' }, {});

    expect(listTries('hurried')).toHaveLength(1);
    expect(listTries('patient').length).toBeGreaterThan(1);
    expect(listTries('afterwards').length).toBeGreaterThan(1);
  });

  it("gives back the late claim of a short try, and doesn't take a slow server for dead", async (context) => {
    const app = await startInOutage(context);
    let hasGivenUp = false;
    app.proxy.pick = async (request) => {
      if (request.body.includes('nobody')) return 'block';
      if (isClaim(request)) await Promise.all([sleep(2_500), until('the end of the short try', () => hasGivenUp)]);
      return undefined;
    };
    expect(await app.call(ALLOWED, {})).toMatchObject({ status: 'unreachable' });
    hasGivenUp = true;
    await until('the claim to be given back', async () => (await app.countSettled()) === 1);

    expect(await app.call(ALLOWED, {})).toMatchObject({ status: 'ok' });
    expect(app.listSent()).toEqual(['team']);
  });

  it('reads the key from a file in UTF-8, and refuses UTF-16', async (context) => {
    const file = join(world.mandate.folder, `${language}.key`);
    let key = '';
    const toEnv = (issued: string) => {
      key = issued;
      return { MANDATE_AGENT_KEY: '', MANDATE_AGENT_KEY_FILE: file };
    };
    const app = await startApplication(language, world, context, { toEnv });

    expect((await app.call(ALLOWED)).message).toContain("MANDATE_AGENT_KEY_FILE names a file that can't be read");
    writeFileSync(file, '\n');
    expect((await app.call(ALLOWED)).message).toContain("doesn't contain a key");
    writeFileSync(file, `\uFEFF${key}\r\n`, 'utf16le');
    expect((await app.call(ALLOWED)).message).toContain("isn't UTF-8 text");
    writeFileSync(file, key, 'utf16le');
    expect((await app.call(ALLOWED)).message).toMatch(/doesn't contain a key.*saved as UTF-8/);
    for (const content of [`${key}\n`, `\uFEFF${key}\r\n`]) {
      writeFileSync(file, content);
      expect(await app.call(ALLOWED)).toMatchObject({ status: 'ok' });
    }
  });

  it.for(['MANDATE_URL', 'MANDATE_AGENT_KEY'])("says that %s isn't set", async (name, context) => {
    const app = await startApplication(language, world, context, { toEnv: () => ({ [name]: undefined }) });

    expect((await app.call(ALLOWED)).message).toContain(`${name} isn't set.`);
  });
});
