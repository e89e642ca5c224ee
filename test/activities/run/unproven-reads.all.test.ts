import { afterAll, beforeAll, expect, it } from 'vitest';
import { openRun } from '../../../src/activities/run/open-run.ts';
import type { RunDeps } from '../../../src/activities/run/judge-run.ts';
import { signRequest } from '../../../src/client/sign-request.ts';
import { parseWrittenConfig } from '../../../src/config/file.ts';
import { newId } from '../../../src/lib/new-id.ts';
import { createChannels } from '../../../src/notifications/channels.ts';
import type { Store } from '../../../src/store/open.ts';
import { openSharedStore } from '../../support/databases.ts';
import { BUILT_IN_HANDLERS } from '../../support/enforcement.ts';
import { aRunRequest } from '../../support/pipelines.ts';
import { tokenFor } from '../../support/tokens.ts';

const channels = createChannels({ webhooks: [], defaults: ['log'], approvals: { notify: [], requireChannels: {} } });
const { mcpServers } = parseWrittenConfig({ mcp: { crm: { command: 'crm', read: ['find_customer'] } } }, '/');
const STAGE = { kind: 'agent' as const, name: 'look', agent: { id: 'clerk', workflow: 'clerk', objective: 'Look.' } };
const REQUEST = { ...aRunRequest([{ ...STAGE, reads: ['crm'] }]), requester: 'ada' };

let store: Store;
let close: () => Promise<void>;
let token: string;
beforeAll(async () => {
  ({ store, close } = await openSharedStore());
  token = await tokenFor(store, 'ada');
});
afterAll(() => close());

function open(input: unknown, runId: string, trustNamespace = false) {
  const agents = { agentWorkflows: [{ name: 'clerk', taskQueue: 'clerk' }], handlers: BUILT_IN_HANDLERS, mcpServers };
  const rights = { trustNamespace, operators: undefined, approvalRules: {} };
  const deps: RunDeps = { store, channels, isChaosMode: false, ...rights, ...agents };
  return openRun(input, { runId, execution: newId() }, { workflowId: runId, call: newId(), nowMs: Date.now() }, deps);
}

it.each([
  ['start', ''],
  ['schedule', '-2027-03-01T03:00:00Z'],
])('refuses the reads of an unproven %s, and accepts those of a signed one', async (_what, time) => {
  const id = newId();

  await expect(open(REQUEST, `${newId()}${time}`)).rejects.toThrow(/reads.*mandate prove start/);
  expect((await open(signRequest(token, id, REQUEST), `${id}${time}`)).begin).toHaveLength(1);
});

it('needs no proof for reads in a trusted namespace', async () => {
  expect((await open(REQUEST, newId(), true)).begin).toHaveLength(1);
});
