import { expect, inject, it, onTestFinished } from 'vitest';
import { startServerWith } from '../../support/impatient-server.ts';
import { openMandate } from '../../support/open-mandate.ts';
import { floodRun } from './flood.ts';

// A tenth of the defaults.
const LIMITS = ['history.maximumSignalsPerExecution=1000', 'limit.historyCount.suggestContinueAsNew=410'];

it('a run that gets twice the signals of one execution takes them all, records few, and can be decided', async () => {
  const server = await startServerWith(inject('temporalBinary'), 'activity.enableStandalone=true', ...LIMITS);
  onTestFinished(() => server.stop());
  const mandate = await openMandate({
    address: server.address,
    namespace: 'default',
    bundle: inject('workflowBundle'),
  });
  onTestFinished(() => mandate.stop());

  expect(await floodRun(mandate, 2_000)).toEqual({ status: 'completed', recorded: 200 });
});
