import { afterAll, beforeAll, expect, it } from 'vitest';
import { createMandate } from '../../../src/client.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { startOperator, type Operator } from '../../support/operator.ts';
import { aGate, aRunRequest } from '../../support/pipelines.ts';
import { until } from '../../support/until.ts';
import { openCli, type Cli } from '../support/mandate-cli.ts';

let operator: Operator;
let mandate: Mandate;
let cli: Cli;
beforeAll(async () => {
  operator = await startOperator();
  mandate = await startMandate({ env: operator.env });
  cli = await openCli({
    TEMPORAL_ADDRESS: mandate.address,
    TEMPORAL_NAMESPACE: mandate.namespace,
    MANDATE_DATA: mandate.folder,
  });
});
afterAll(async () => {
  await cli.remove();
  await mandate.stop();
  await operator.close();
});

it('shows which request of a run has reached none of its approvers, and why', async () => {
  operator.answer(503);
  const { runId } = await createMandate(mandate.client).start(aRunRequest([aGate({ channels: ['ops'] })]));

  const undelivered = await until('a failed delivery', async () => {
    const run = await cli.json<{ undelivered?: Record<string, string> }>(['show', runId]);
    return run.undelivered;
  });
  const { stdout } = await cli.run(['show', runId]);

  const [[requestId, text] = ['', '']] = Object.entries(undelivered);
  expect(text).toMatch(/^No message about this request has reached ana \(ops: Channel ops answered 503\)/);
  expect(stdout).toMatch(new RegExp(`^not notified +${requestId}: No message about this request has reached ana`, 'm'));
});
