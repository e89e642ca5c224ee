import { afterAll, beforeAll, expect, it } from 'vitest';
import { createMandate, proveDecision, type InboxItem } from '../../../src/client.ts';
import { aDispatch } from '../../support/dispatches.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { aRunRequest, anAgentStage, DONE } from '../../support/pipelines.ts';
import { tokenFor } from '../../support/tokens.ts';
import { until } from '../../support/until.ts';
import { openCli, type Cli } from '../support/mandate-cli.ts';

const ACTION = {
  kind: 'webhook',
  target: { url: 'https://team.example/in' },
  payload: { body: { text: 'Ship it on Monday.' } },
};
const approval = { approvers: [{ id: 'ada' }, { id: 'ben' }] };

let there: Mandate;
let cli: Cli;
let ada: string;
let ben: string;
beforeAll(async () => {
  there = await startMandate({ roles: ['worker', 'agents'], env: { MANDATE_TRUST_NAMESPACE: 'no' } });
  cli = await openCli({
    TEMPORAL_ADDRESS: there.address,
    TEMPORAL_NAMESPACE: there.namespace,
    MANDATE_DATA: there.folder,
  });
  ada = await tokenFor(there.store, 'ada');
  ben = await tokenFor(there.store, 'ben');
});
afterAll(async () => {
  await cli.remove();
  await there.stop();
});

it("starts a run in the name of the token's owner", async () => {
  const started = await cli.run(['run', cli.file('gate.yaml'), '--detach', '--json'], { env: { MANDATE_TOKEN: ada } });

  const { runId } = JSON.parse(started.stdout) as { runId: string };
  const [first] = await until('the run', async () => {
    const entries = await there.store.ledger.listEntries({ run: runId, type: 'run.started' });
    return entries.length > 0 && entries;
  });
  expect(first?.body['requester']).toBe('ada');
});

it("refuses another name than that of the token's owner", async () => {
  const env = { MANDATE_TOKEN: ada };
  const { exitCode, stderr } = await cli.run(['run', cli.file('gate.yaml'), '--detach', '--as', 'ben'], { env });

  expect(exitCode).toBe(2);
  expect(stderr).toContain('--as cannot be used with MANDATE_TOKEN');
});

it('keeps a rejection for the run until a person who rejected it allows another request', async () => {
  const mandate = createMandate(there.client, { token: ada });
  const decide = (token: string, { requestId, digest }: InboxItem, verdict: 'approve' | 'reject') =>
    mandate.decide(requestId, proveDecision(token, requestId, { verdict, digest, reason: 'not on a Friday' }));
  const proposal = { type: 'proposal', id: 'p1', action: ACTION };
  const stage = anAgentStage([proposal, DONE], { actions: [{ kind: 'webhook', approval }] });

  // The owner of the token is the requester, not the named user.
  const { runId } = await mandate.start(aRunRequest([stage]));
  const [row] = await until('the request', async () => {
    const rows = await mandate.inbox({ run: runId });
    return rows.length > 0 && rows;
  });
  const item = await mandate.request(row?.requestId ?? '');
  expect(item).toMatchObject({
    requester: 'ada',
    context: { found: expect.stringContaining('could not be checked yet: no executor is running') },
  });
  expect(await decide(ada, item, 'approve')).toMatchObject({ outcome: 'SelfApproval' });
  expect(await decide(ben, item, 'reject')).toMatchObject({ outcome: 'accepted', status: 'rejected' });

  const propose = () => mandate.dispatch(aDispatch('', { action: ACTION, run: runId, approval }));
  const again = await (await propose()).result();
  expect(again).toMatchObject({
    status: 'rejected',
    error: expect.stringContaining(`Rejected by ben: not on a Friday (in request ${item.requestId})`),
  });

  const refused = await cli.run(['ask-again', item.requestId], { env: { MANDATE_TOKEN: ada } });
  expect(refused).toMatchObject({ exitCode: 3, stdout: expect.stringContaining('Only ben can') });
  const allowed = await cli.run(['ask-again', item.requestId, '--json'], { env: { MANDATE_TOKEN: ben } });
  expect(JSON.parse(allowed.stdout)).toMatchObject({ outcome: 'accepted' });
  const { draftId } = await propose();
  expect(await mandate.request(draftId)).toMatchObject({ status: 'pending', requester: 'ada' });
});
