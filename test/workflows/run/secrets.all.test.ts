import { temporal } from '@temporalio/proto';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createMandate } from '../../../src/client.ts';
import { agentWorkflowId, runWorkflowId } from '../../../src/contract/ids.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { anAgentStage, aRunRequest } from '../../support/pipelines.ts';

let mandate: Mandate;
beforeAll(async () => {
  mandate = await startMandate();
});
afterAll(() => mandate.stop());

// Created by the programs themselves, so that their arguments do not contain it.
const SECRET = `ghp_${'7'.padStart(36, '0')}`;
const MAKE = `S=$(printf 'ghp_%036d' 7)`;
const TALK = `${MAKE}; echo "no event $S"; echo '{"type":"error","errorType":"Denied","message":"'$S'"}'`;
const PLAN = `echo '{"type":"plan","plan":{"note":"'$S'"}}'`;

it.each([
  ['an agent that says it', `${TALK}; ${PLAN}; echo '{"type":"done","summary":"'$S'"}'`, 'true', 'completed', ''],
  ['an agent that fails with it', `${TALK}; echo "denied: $S" >&2; exit 1`, 'true', 'failed', 'denied: [removed]'],
  ['a check that prints it', `echo '{"type":"done"}'`, `${MAKE}; echo "got $S"; exit 1`, 'failed', 'got [removed]'],
])('a credential comes neither into the ledger nor into Temporal by %s', async (_, agent, check, status, error) => {
  const stage = anAgentStage([], { verify: [{ name: 'it', command: ['sh', '-c', check] }] });
  const client = createMandate(mandate.client);
  const { runId } = await client.start(
    aRunRequest([{ ...stage, agent: { ...stage.agent, command: ['sh', '-c', agent] } }]),
  );

  const report = await client.result(runId);

  expect(report.status).toBe(status);
  expect(report.stages[0]?.error ?? '').toContain(error);
  expect(JSON.stringify(await mandate.store.ledger.listEntries({ run: runId })).includes(SECRET)).toBe(false);
  for (const workflowId of [runWorkflowId(runId), agentWorkflowId(runId, 'work')]) {
    const history = await mandate.client.workflow.getHandle(workflowId).fetchHistory();
    expect(Buffer.from(temporal.api.history.v1.History.encode(history).finish()).includes(SECRET)).toBe(false);
  }
});
