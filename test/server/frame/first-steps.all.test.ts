import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { createAgentKey } from '../../../src/activities/approval/decision-proof.ts';
import type { ServerOptions } from '../../../src/server/routes.ts';
import { describeOnSqlite, openFresh } from '../../support/databases.ts';
import { PageWorld } from '../../support/page-world.ts';

const BY = { by: 'ana', time: '2026-01-01T00:00:00.000Z' };

/** Returns the subcommands that a page suggests to Ana. */
async function readSteps(world: PageWorld, address = '/inbox'): Promise<string[]> {
  const page = await (await world.get(address, await world.signIn('ana'))).text();
  const [list = ''] = /<ul class="rows commands">.*?<\/ul>/s.exec(page) ?? [];
  return list.match(/(?<=mandate )\w+/g) ?? [];
}

describeOnSqlite('the first steps on an empty page', (fresh) => {
  const open = async (options: Partial<ServerOptions> = {}): Promise<PageWorld> => {
    const world = new PageWorld(await openFresh(fresh), options);
    await world.people('ana');
    return world;
  };

  it.each(['/inbox', '/overview', '/agents', '/sessions'])('are those for a team server on %s', async (address) => {
    expect(await readSteps(await open(), address)).toEqual(['keys', 'apply', 'people']);
  });

  it('disappear one by one as they are done', async () => {
    const world = await open();
    const { principals, tokens, rules } = world.store;
    const { id, publicKey } = createAgentKey();

    await principals.add({ id: 'support', kind: 'agent', groups: [], email: null }, BY);
    await tokens.issueToAgent(
      { id, publicKey, principal: 'support', label: '', expiresAt: '9999-12-31T23:59:59.999Z' },
      BY,
    );
    expect(await readSteps(world)).toEqual(['apply', 'people']);

    await rules.save(
      { owner: '*', kind: 'applied', file: 'rules.yaml', folder: null, version: 'v1', faults: null, text: '' },
      BY,
    );
    expect(await readSteps(world)).toEqual(['people']);

    await world.people('ben');
    expect(await readSteps(world)).toEqual([]);
  });

  it("lead to a job on the operator's own machine, and only to coding agents once they're set up", async () => {
    const dataFolder = await mkdtemp(path.join(os.tmpdir(), 'first-steps-'));
    onTestFinished(() => rm(dataFolder, { recursive: true }));
    const world = await open({ agentCalls: { hookSecret: 'secret', user: 'ana', dataFolder } });

    expect(await readSteps(world)).toEqual(['new', 'run', 'mcp', 'keys', 'people']);
    expect(await readSteps(world, '/sessions')).toEqual(['init', 'mcp', 'keys', 'people']);

    await mkdir(path.join(dataFolder, 'judge'));
    await writeFile(path.join(dataFolder, 'judge', 'hook.cjs'), '');
    expect(await readSteps(world)).toEqual(['new', 'run', 'do', 'init', 'mcp', 'keys', 'people']);
  });

  it('are only shown to operators', async () => {
    expect(await readSteps(await open({ operators: [{ id: 'gus' }] }))).toEqual([]);
  });

  it('are not looked up while a request is open', async () => {
    const world = await open();
    await world.ask({});
    const listPrincipals = vi.spyOn(world.store.principals, 'list');

    expect(await readSteps(world)).toEqual([]);
    expect(listPrincipals).not.toHaveBeenCalled();
  });
});
