import { expect, inject, it, onTestFinished } from 'vitest';
import type { Diagnosis } from '../../../src/cli/setup/diagnosis.ts';
import { readConfig } from '../../../src/config/config.ts';
import { areProofsRequired, setProofsRequired } from '../../../src/config/required-proofs.ts';
import { saveSharing } from '../../../src/dev/sharing.ts';
import { withDev } from '../../support/dev-session.ts';
import { until } from '../../support/until.ts';
import { openCli } from '../support/mandate-cli.ts';

const YES = { MANDATE_TRUST_NAMESPACE: 'yes' };

it('keeps requiring proofs until "mandate dev" waives them, which the ledger records', async () => {
  const cli = await openCli();
  onTestFinished(async () => {
    await cli.run(['dev', '--stop']);
    await cli.remove();
  });
  const approve = await withDev(cli, { MANDATE_TRUST_NAMESPACE: 'no' }, async () => {
    await cli.json(['people', 'add', 'gus']);
    await cli.json(['run', cli.file('gate.yaml'), '--as', 'gus', '--detach']);
    expect(await cli.json(['open'])).not.toHaveProperty('signIn');
    const { requestId } = await until('the gate', async () => (await cli.json<{ requestId: string }[]>(['inbox']))[0]);
    return ['approve', requestId, '--as', 'gus'];
  });

  expect(areProofsRequired(cli.folder)).toBe(true);
  // As in a folder of 0.5.0, where only the database knows.
  setProofsRequired(cli.folder, false);
  expect(await cli.start(approve, YES).ended()).toMatchObject({ exitCode: 3 });
  // Starts `mandate dev` in the background.
  expect(await cli.json(['open'], YES)).not.toHaveProperty('signIn');
  expect(await cli.run(approve)).toMatchObject({ exitCode: 3 });
  await cli.run(['dev', '--stop']);

  setProofsRequired(cli.folder, true);
  expect(await cli.json(['dev', '--detach'], YES)).toHaveProperty('signIn');
  expect(await cli.json(approve)).toMatchObject({ status: 'approved' });
  expect((await cli.run(['ledger', 'export'])).stdout.match(/proofs\.\w+/g)).toEqual(['proofs.waived']);
  expect(areProofsRequired(cli.folder)).toBe(false);
});

it('takes the requirement from the folder, so that neither a restore nor a worker can lift it', async () => {
  const cli = await openCli({ ...YES, TEMPORAL_ADDRESS: inject('temporalAddress') });
  onTestFinished(() => cli.remove());
  setProofsRequired(cli.folder, true);

  expect(readConfig({ MANDATE_DATA: cli.folder }).trustNamespace).toBe(false);
  expect(await cli.run(['worker'])).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('requires approvers to authenticate'),
  });
});

it('warns in doctor if a server without proofs is shared with colleagues', async () => {
  const cli = await openCli();
  onTestFinished(() => cli.remove());
  saveSharing(cli.folder, { id: 'shared', host: '0.0.0.0', port: 8320 });

  const trust = (await cli.json<Diagnosis[]>(['doctor'])).find(({ check }) => check === 'trust');

  expect(trust).toMatchObject({ status: 'warn', todo: expect.stringContaining('mandate start') });
});
