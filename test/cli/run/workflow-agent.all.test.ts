import { afterAll, beforeAll, expect, it } from 'vitest';
import { createReadActivities } from '../../../src/activities/read-activities.ts';
import { runText } from '../../../src/cli/run/run-text.ts';
import { replaceConfiguredKinds } from '../../../src/kinds/table.ts';
import { Offboarding, revoke } from '../../workflows/plan/offboarding.ts';
import { openCli, type Cli } from '../support/mandate-cli.ts';

const world = new Offboarding();
let cli: Cli;
beforeAll(async () => {
  await world.open();
  await world.startWorker();
  cli = await openCli({ TEMPORAL_ADDRESS: world.mandate.address, TEMPORAL_NAMESPACE: world.mandate.namespace });
  const run = await world.start({ runId: 'jonas', stage: { plan: undefined } });
  (await (await run.next()).step(revoke('Slack'))).finish();
  await run.result();
});
afterAll(async () => {
  await cli.remove();
  await world.close();
});

it.each(['show', 'follow', 'report'])('mandate %s names the run and its actions', async (command) => {
  const { stdout } = await cli.run([command, 'jonas']);

  expect(stdout).toContain('Offboard Jonas, who leaves on Friday.');
  expect(stdout).toContain("Revoke Jonas's access to Slack: completed");
});

it('mandate runs says what each run is about', async () => {
  expect((await cli.run(['runs'])).stdout).toMatch(/^jonas +test .*Offboard Jonas/m);
});

it("mandate logs says where a workflow agent's log is", async () => {
  expect((await cli.run(['logs', 'jonas'])).stderr).toMatch(/your own worker's output.*agent\/jonas\/work/);
});

it("names actions in a process that hasn't loaded their kinds", async () => {
  replaceConfiguredKinds([]);
  const run = await createReadActivities({ store: world.mandate.store }).readRun({ runId: 'jonas' });

  expect(runText(run!)).toContain("Revoke Jonas's access to Slack");
});
