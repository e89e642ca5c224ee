import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createMandate, type Mandate as Client } from '../../src/client.ts';
import { createMcpEntrance } from '../../src/server/mcp/entrance.ts';
import { startPageServer } from '../../src/server/server.ts';
import { createCallsOn } from '../support/call-deps.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { RefundBank } from '../support/refund-bank.ts';
import { withVersion } from '../support/with-version.ts';

export const HOOK_SECRET = 'secret-of-the-hooks';

/** Refunds from this amount on need Ana's approval. */
export const APPROVAL_FROM = 100;

const RULES = `
wait: 1s
approvers: [ana]
allow: [{ tool: refund, when: input.amount < ${APPROVAL_FROM} }]
ask: [{ tool: refund, when: input.amount >= ${APPROVAL_FROM}, editable: [amount] }]
`;

/** One Mandate with all its entrances open, one rules file and one bank. */
export interface World {
  readonly mandate: Mandate;
  readonly client: Client;
  readonly bank: RefundBank;
  readonly url: string;
  readonly project: string;
  onStop(cleanUp: () => unknown): void;
  stop(): Promise<void>;
}

export async function startWorld(): Promise<World> {
  const mandate = await startMandate();
  const { store, folder: dataFolder } = mandate;
  const client = createMandate(mandate.client);
  const project = join(dataFolder, 'shop');
  const rulesFile = join(project, 'mandate.rules.yaml');
  mkdirSync(join(project, '.git'), { recursive: true });
  writeFileSync(rulesFile, withVersion(RULES));

  const calls = createCallsOn(mandate, rulesFile);
  const shared = { store, calls, log: () => undefined };
  const mcp = createMcpEntrance({ ...shared, limits: undefined, dataFolder, env: {} });
  const options = {
    ...shared,
    mcp,
    mandate: client,
    cancelStandingApproval: () => Promise.resolve(undefined),
    operators: undefined,
    agentCalls: { hookSecret: HOOK_SECRET, user: 'ana', env: process.env },
  };
  const server = await startPageServer(options, '127.0.0.1', 0);
  const cleanUps: (() => unknown)[] = [() => mcp.close(), () => server.close(), () => mandate.stop()];
  return {
    mandate,
    client,
    project,
    bank: new RefundBank(),
    url: `http://127.0.0.1:${server.port}`,
    onStop: (cleanUp) => void cleanUps.unshift(cleanUp),
    async stop() {
      for (const cleanUp of cleanUps) await cleanUp();
    },
  };
}
