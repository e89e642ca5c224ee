import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createMandate, type Mandate as Client } from '../../../src/client.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { anAgentStage, aProposal, aRunRequest, DONE } from '../../support/pipelines.ts';
import { isGone } from '../../support/processes.ts';
import { until } from '../../support/until.ts';

let mandate: Mandate;
let client: Client;
beforeAll(async () => {
  mandate = await startMandate();
  client = createMandate(mandate.client);
});
afterAll(async () => mandate.stop());

const ANA = { actions: [{ kind: 'ledger_done' as const, approval: { approvers: [{ id: 'ana' }] } }] };
const ORDER = { agent: 'worker-1', by: 'olga', reason: 'it went astray' };

async function pidsIn(runId: string): Promise<number[]> {
  const file = path.join(mandate.folder, 'workspaces', runId, 'work', 'pids');
  const text = await until('its program', () => (existsSync(file) && readFileSync(file, 'utf8')) || undefined);
  return text.split(' ').map(Number);
}

it('ends a revoked agent in every run, and starts it in none until a person reinstates it', async () => {
  const working = await client.start(aRunRequest([anAgentStage(['wait'])]));
  const asking = await client.start(aRunRequest([anAgentStage([aProposal(), 'wait'], ANA)], { items: ['one'] }));
  const pids = await pidsIn(working.runId);
  await until('a request', async () => (await client.inbox({ run: asking.runId })).length === 1);

  const revoked = await client.orderAgent({ ...ORDER, order: 'revoke' });
  const ended = await Promise.all([client.result(working.runId), client.result(asking.runId)]);
  const refused = await client.start(aRunRequest([anAgentStage()]));
  const next = await client.result(refused.runId);
  await client.orderAgent({ ...ORDER, order: 'reinstate' });
  const again = await client.start(aRunRequest([anAgentStage([DONE])]));

  expect(revoked).toMatchObject({ outcome: 'accepted', message: expect.stringContaining('mandate agents reinstate') });
  expect(ended).toMatchObject([
    { status: 'revoked', agents: [{ status: 'REVOKED' }] },
    { status: 'revoked', effects: [{ status: 'cancelled' }], approvals: [{ status: 'cancelled' }] },
  ]);
  expect(pids.map(isGone)).toEqual([true, true]);
  expect(next).toMatchObject({ status: 'revoked', agents: [{ status: 'REVOKED' }] });
  expect(next.stages[0]?.error).toContain('it went astray');
  expect((await client.result(again.runId)).status).toBe('completed');
  expect((await client.agent('worker-1')).record).toMatchObject({ runs: 4, revoked: 3, effects: { cancelled: 1 } });
});
