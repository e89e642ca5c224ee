import { afterEach, beforeEach, describe, expect, inject, it, onTestFinished } from 'vitest';
import { startChildWorker } from '../../../support/start-child-worker.ts';
import { BrowserWorld } from './browser-world.ts';

describe.skipIf(inject('chromium') === '')("Playwright's MCP server", () => {
  let world: BrowserWorld;
  beforeEach(async () => {
    world = new BrowserWorld();
    await world.openBrowser();
  });
  afterEach(() => world.close());

  it("closes each plan's own customer, although another plan has opened a page in between", async () => {
    await world.mandate.work(['executor']);
    const runs = [await world.startBetweenSteps('bert'), await world.startBetweenSteps('anna')];

    for (const run of runs) {
      await world.resume(run);
      (await run.next()).finish();
      expect(await run.result()).toMatchObject({ status: 'completed' });
      expect(await run.entries('approval.decision')).toHaveLength(1);
    }
    expect(world.closed).toEqual(['bert', 'anna']);
    await world.waitForProcesses(1);
  });

  it("doesn't get the click after it was killed, and leaves no browser", async () => {
    await world.mandate.work(['executor']);
    const run = await world.startBetweenSteps('bert');
    process.kill(world.findBrowser().server, 'SIGKILL');
    await world.waitForProcesses(1);
    await world.resume(run);
    await run.next();

    expect(await world.listCodes(run)).toEqual(['completed', 'session_lost']);
    expect(world.closed).toEqual([]);
    await world.waitForProcesses(1);
  });

  it('ends with its browser if the executor is killed, and the next executor sends no click', async () => {
    const env = { MANDATE_CONFIG: world.configFile };
    const executor = await startChildWorker(world.mandate, { roles: ['executor'], env });
    onTestFinished(() => executor.kill());
    const run = await world.startBetweenSteps('bert');
    world.findBrowser();
    await executor.kill();
    await world.waitForProcesses(0);
    await world.mandate.work(['executor']);
    await world.resume(run);
    await run.next();

    expect(await world.listCodes(run)).toEqual(['completed', 'session_lost']);
    expect(world.closed).toEqual([]);
    await world.waitForProcesses(1);
  });
});
