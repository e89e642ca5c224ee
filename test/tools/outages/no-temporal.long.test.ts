import { join } from 'node:path';
import { Client } from '@temporalio/client';
import { NativeConnection } from '@temporalio/worker';
import { afterAll, beforeAll, describe, expect, it, vi, type TestContext } from 'vitest';
import { connectToTemporal } from '../../../src/dev/connect.ts';
import { isTemporalOutage } from '../../../src/lib/grpc-status.ts';
import { startPageServer } from '../../../src/server/server.ts';
import { startEndingOrphanedWork } from '../../../src/worker/orphan-sweep.ts';
import { CallWorld, createCallsOn } from '../../support/call-world.ts';
import { startCutProxy } from '../../support/cut-proxy.ts';
import { until } from '../../support/until.ts';
import { ALLOWED, isClaim, LANGUAGES, NEEDS_APPROVAL, PATIENT, RULES, startApplication } from './application.ts';

let world: CallWorld;
beforeAll(async () => {
  world = await CallWorld.start({ rules: RULES });
});
afterAll(() => world.stop());

/** Starts another web server, which reaches Temporal through a proxy. */
async function startServer({ mandate, client }: CallWorld, { onTestFinished }: TestContext) {
  const proxy = await startCutProxy(mandate.address);
  const temporal = await connectToTemporal({ address: proxy.address }, mandate.namespace);
  const { store, config, folder } = mandate;
  const calls = createCallsOn({ store, config, client: temporal.client }, join(folder, 'mandate.rules.yaml'));
  const options = { store, calls, mandate: client, operators: undefined, log: () => undefined };
  const server = await startPageServer({ ...options, cancelStandingApproval: async () => undefined }, '127.0.0.1', 0);
  onTestFinished(async () => {
    await server.close();
    await Promise.all([temporal.close(), proxy.close()]);
  });
  return { url: server.localUrl, proxy };
}

describe.concurrent('without Temporal', () => {
  it.for(['down', 'frozen'])('a call is pending, and runs once after its approval (%s)', async (outage, context) => {
    const { url, proxy } = await startServer(world, context);
    const app = await startApplication('TypeScript', world, context, { url });
    const thaw = proxy.hold();
    if (outage === 'down') proxy.cut();

    expect(await app.call(NEEDS_APPROVAL, { ...PATIENT, later: true })).toMatchObject({ status: 'waiting' });
    expect(app.proxy.requests).toHaveLength(1);
    thaw();
    proxy.mend();
    await app.approve();
    expect(await app.runApproved()).toMatchObject({ status: 'done' });
    expect(app.listSent()).toEqual(['press']);
  });

  it.for(LANGUAGES)(
    '%s waits for only one allowed call, although other calls are answered',
    async (language, context) => {
      const { url, proxy } = await startServer(world, context);
      const app = await startApplication(language, world, context, { url });
      proxy.cut();
      const ask = () => app.call(NEEDS_APPROVAL, { ...PATIENT, later: true });
      await ask();
      await app.callUntilItGivesUp(isClaim, { to: 'nobody' }, {});
      expect(await ask()).toMatchObject({ status: 'waiting' });
      const before = app.proxy.requests.length;

      expect(await app.call(ALLOWED, {})).toMatchObject({ status: 'unreachable' });
      expect(app.proxy.requests.slice(before).filter(isClaim)).toHaveLength(1);
      proxy.mend();
      expect(await app.call(ALLOWED)).toMatchObject({ status: 'ok' });
      expect(app.listSent()).toEqual(['team']);
    },
  );

  it("a missed deadline counts as an outage on a worker's connection too", async () => {
    const proxy = await startCutProxy(world.mandate.address);
    const connection = await NativeConnection.connect({ address: proxy.address });
    const client = new Client({ connection, namespace: world.mandate.namespace });
    proxy.hold();
    const counting = client.withDeadline(Date.now() + 1_000, () => client.workflow.count());

    await expect(counting).rejects.toSatisfy(isTemporalOutage);
    await Promise.all([connection.close(), proxy.close()]);
  });

  it("a request isn't cancelled for lacking its workflow", async (context) => {
    const idle = await CallWorld.start({ rules: RULES, roles: [] });
    context.onTestFinished(() => idle.stop());
    const { url, proxy } = await startServer(idle, context);
    const app = await startApplication('TypeScript', idle, context, { url });
    proxy.cut();
    const { actionId = '' } = await app.call(NEEDS_APPROVAL, { ...PATIENT, later: true });

    const { store, client } = idle.mandate;
    // The sweep skips young requests, and lists the runs once it has handled the requests.
    const { listOpen } = store.requests;
    vi.spyOn(store.requests, 'listOpen').mockImplementation((page) => listOpen({ ...page, createdBefore: '9999' }));
    const listRuns = vi.spyOn(store.runs, 'listOpen');
    const sweep = startEndingOrphanedWork({ workflows: client.workflow, store, onTrouble: () => undefined });
    await until('the sweep', () => listRuns.mock.calls.length > 0);
    await sweep.stop();

    expect((await store.toolCalls.get(actionId))?.state.draft.status).toBe('pending');
  });
});
