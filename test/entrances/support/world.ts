import { randomUUID } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createMandate } from '../../../src/client.ts';
import { PINS_FILE } from '../../../src/contract/dispatch/mcp-server.ts';
import { replaceConfiguredKinds } from '../../../src/kinds/table.ts';
import { createMcpEntrance } from '../../../src/server/mcp/entrance.ts';
import { startPageServer } from '../../../src/server/server.ts';
import { createCallsOn } from '../../support/call-deps.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { Shop, type Tools } from './shop.ts';

// Only a built-in rule can deny a call or make it wait.
const RULES = `version: 2
extends: built-in
wait: 1s
approvers: [ana]
allow: [{ tool: "*" }]
`;

/** The names under which a run knows a tool. Two kinds can't have the same one. */
export const KIND_NAMES = {
  module: (tool: string) => tool,
  activity: (tool: string) => `${tool}_activity`,
  mcp: (tool: string) => `shop/${tool}`,
};

/** One Mandate, whose kinds, API and relay all lead to one shop under one rules file. */
export interface ShopWorld {
  readonly mandate: Mandate;
  readonly shop: Shop;
  readonly url: string;
  readonly project: string;
  /** The task queue of the activity kinds. */
  readonly taskQueue: string;
  onStop(cleanUp: () => unknown): void;
  stop(): Promise<void>;
}

export async function startShopWorld(tools: Tools): Promise<ShopWorld> {
  const shop = new Shop(tools);
  await shop.listen();
  const [project, taskQueue] = [mkdtempSync(join(tmpdir(), 'mandate-shop-')), randomUUID()];
  writeProject(project, shop, taskQueue);

  const env = { MANDATE_CONFIG: join(project, 'mandate.json') };
  const mandate = await startMandate({ env, roles: ['worker', 'executor'] });
  const { store, folder: dataFolder } = mandate;
  const shared = { store, calls: createCallsOn(mandate, join(project, 'mandate.rules.yaml')), log: () => undefined };
  const mcp = createMcpEntrance({ ...shared, limits: undefined, dataFolder, env: {} });
  const options = {
    ...shared,
    mcp,
    mandate: createMandate(mandate.client),
    cancelStandingApproval: () => Promise.resolve(undefined),
    operators: undefined,
  };
  const server = await startPageServer(options, '127.0.0.1', 0);
  const cleanUps: (() => unknown)[] = [
    () => mcp.close(),
    () => server.close(),
    () => mandate.stop(),
    () => shop.close(),
    () => replaceConfiguredKinds([]),
    () => rmSync(project, { recursive: true }),
  ];
  return {
    mandate,
    shop,
    project,
    taskQueue,
    url: `http://127.0.0.1:${server.port}`,
    onStop: (cleanUp) => void cleanUps.unshift(cleanUp),
    async stop() {
      for (const cleanUp of cleanUps) await cleanUp();
    },
  };
}

function writeProject(project: string, { tools, url }: Shop, taskQueue: string): void {
  const write = (name: string, text: string): void => writeFileSync(join(project, name), text);
  mkdirSync(join(project, '.git'));
  write('mandate.rules.yaml', RULES);

  const source = `import { createKind } from ${JSON.stringify(new URL('../fixtures/module-kind.mjs', import.meta.url))};
    export const kind = createKind(${JSON.stringify(url)});`;
  write('kind.mjs', source);
  const kinds = tools.flatMap(({ name, inputSchema }) => [
    { name: KIND_NAMES.module(name), module: './kind.mjs' },
    { name: KIND_NAMES.activity(name), activity: name, taskQueue, payload: inputSchema },
  ]);
  const mcp = { shop: { url: `${url}/mcp`, oauth: false, stateless: true, actions: tools.map(({ name }) => name) } };
  write('mandate.json', JSON.stringify({ kinds, mcp }));

  const pins = tools.map(({ name, ...pinned }) => [KIND_NAMES.mcp(name), pinned]);
  write(PINS_FILE, JSON.stringify(Object.fromEntries(pins)));
}
