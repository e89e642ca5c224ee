import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client, Connection } from '@temporalio/client';
import { expect, onTestFinished } from 'vitest';
import { createMandate, type Mandate } from '../../../src/client.ts';
import { readConfig } from '../../../src/config/config.ts';
import { findDevServer } from '../../../src/dev/environment.ts';
import { openCli } from '../../cli/support/mandate-cli.ts';
import type { Fresh } from '../../support/databases.ts';
import { until } from '../../support/until.ts';
import { approve, CI_CHECKS, receiptOf, RULES } from './framework-checks.ts';
import { createFrameworkProject, type Framework } from './frameworks.ts';
import { RefundAgent } from './refund-agent.ts';
import { withVersion } from '../../support/with-version.ts';

/** What is lost after the backup. Temporal's database is in the data folder. */
export type Loss = 'database' | 'data folder';

/** A `mandate dev` that can be backed up, lost and restored. Its address and its client change with each start. */
async function openInstallation(fresh: Fresh) {
  const elsewhere = mkdtempSync(join(tmpdir(), 'mandate-backups-'));
  const [backup, rules] = [join(elsewhere, 'backup'), join(elsewhere, 'mandate.rules.yaml')];
  writeFileSync(rules, withVersion(RULES));
  const cli = await openCli({ MANDATE_RULES: rules });
  const createDatabase = async (): Promise<Record<string, string>> => {
    const { location } = await fresh({ isEmpty: true });
    return 'url' in location ? { DATABASE_URL: location.url } : {};
  };
  let env = await createDatabase();
  let stop = (): Promise<void> => Promise.resolve();
  const world = { url: '', key: '', client: undefined as unknown as Mandate };
  const run = async (...args: string[]): Promise<void> =>
    expect(await cli.run(args, { env })).toMatchObject({ exitCode: 0 });
  const start = async (): Promise<void> => {
    const dev = cli.start(['dev'], env);
    let connection: Connection | undefined;
    stop = async () => {
      await connection?.close();
      connection = undefined;
      dev.kill('SIGTERM');
      await dev.ended();
    };
    await dev.sees(/Ready\. Stop with Ctrl-C/);
    const { address = '' } = (await findDevServer(readConfig({ MANDATE_DATA: cli.folder }))) ?? {};
    connection = await Connection.connect({ address });
    world.client = createMandate(new Client({ connection }));
    // Agents keep their first key, so that the restored one is used.
    const { key, url } = await cli.json<{ key: string; url: string }>(['keys', 'create', 'support'], env);
    Object.assign(world, { url, key: world.key || key });
  };
  await start();
  return {
    world,
    run,
    backUp: () => run('backup', backup),
    async restore(loss: Loss): Promise<void> {
      await stop();
      if (loss === 'data folder') await cli.remove();
      else rmSync(join(cli.folder, 'mandate.db'), { force: true });
      env = await createDatabase();
      await run('restore', backup);
      await start();
      await run('restored', '--accept');
      for (let step = 0; step < 3; step += 1) await run('start-again', '--reason', 'restored');
    },
    async remove(): Promise<void> {
      await stop();
      await cli.remove();
      rmSync(elsewhere, { recursive: true });
    },
  };
}

/** Lets each framework pay after a backup and replay its call after the restore. Then runs a check on new sessions. */
export async function checkRestore(frameworks: readonly Framework[], fresh: Fresh, loss: Loss): Promise<void> {
  const project = await createFrameworkProject();
  onTestFinished(() => rmSync(project.folder, { recursive: true, force: true }));
  const installation = await openInstallation(fresh);
  const { world } = installation;
  const agents: RefundAgent[] = [];
  const addAgent = (framework: Framework): RefundAgent => {
    const agent = new RefundAgent(world, project, framework, project.command(framework));
    agents.push(agent);
    return agent;
  };
  try {
    const calls = await Promise.all(
      frameworks.map(addAgent).map(async (agent) => {
        const first = await agent.start();
        return { agent, first, id: await first.asked() };
      }),
    );
    await installation.backUp();
    for (const { first, id } of calls) {
      await approve(world, id);
      expect(await first.ended).toMatchObject({ told: expect.stringMatching(receiptOf(250)) });
    }

    await installation.restore(loss);

    for (const { agent, id } of calls) {
      const replay = await agent.start();
      if (loss === 'data folder') {
        // Nothing knows of the payment, and the approver does not remember it.
        await approve(world, id);
        await until('the held call', async () => (await world.client.unknowns()).some(({ draftId }) => draftId === id));
        await installation.run('reconcile', id, 'happened');
      }
      expect(await replay.ended).toMatchObject({
        told: expect.stringMatching(/Already ran/),
      });
      expect(agent.payments()).toEqual([`250 ${id}`]);
    }
    if (loss === 'data folder') await installation.run('restored', '--close-gap', '--reason', 'checked');
    for (const framework of frameworks) {
      const agent = addAgent(framework);
      await CI_CHECKS[framework](agent, world);
    }
    await installation.run('ledger', 'verify');
  } finally {
    // Before the databases are dropped.
    await Promise.all(agents.map((agent) => agent.stop()));
    await installation.remove();
  }
}
