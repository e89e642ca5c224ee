import { afterAll, beforeAll, expect, it } from 'vitest';
import { newId } from '../../src/lib/new-id.ts';
import {
  createMandate,
  type GrantRequest,
  type Mandate as MandateClient,
  type StartedGrant,
} from '../../src/client.ts';
import { cancelStandingRequest } from '../../src/client/standing-approval.ts';
import { castVote } from '../support/cast-vote.ts';
import { aDispatch } from '../support/dispatches.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { aMandate } from '../support/mandates.ts';
import { startReceiver, type Receiver } from '../support/receiver.ts';

// The tests of the activities cover the requirements of standing approvals and their approvers.

let mandate: Mandate;
let receiver: Receiver;
let client: MandateClient;
beforeAll(async () => {
  receiver = await startReceiver();
  mandate = await startMandate({ env: receiver.env });
  client = createMandate(mandate.client);
});
afterAll(async () => {
  await mandate.stop();
  await receiver.close();
});

function ask(overrides: Partial<GrantRequest> = {}): Promise<StartedGrant> {
  const scope = { agents: ['packer'], targets: [{ url: `${receiver.url}/**` }] };
  const approval = { approvers: [{ id: 'ana' }] };
  return client.grant({ mandate: aMandate({}, scope), requester: 'gus', approval, ...overrides });
}

const decide = (id: string, verdict: 'approve' | 'reject'): Promise<unknown> =>
  castVote(client, id, { by: 'ana', verdict, reason: 'so be it' });

it('a standing approval is requested under its own id, reports its status, and covers matching actions', async () => {
  const started = await ask();
  const { mandateId: id } = started;
  const pending = await started.fetchOutcome();

  await decide(id, 'approve');

  expect(pending).toEqual({ mandateId: id, requestId: id, digest: expect.any(String), status: 'pending' });
  const granted = { ...pending, status: 'granted', grantedBy: ['ana'] };
  expect(await started.result()).toEqual(granted);
  expect(await started.fetchOutcome()).toEqual(granted);
  const draft = await client.dispatch(aDispatch(`${receiver.url}/ok`, { agent: 'packer' }));
  expect(await draft.result()).toMatchObject({ status: 'completed', mandate: id });
  expect(await mandate.store.standingApprovals.get(id)).toMatchObject({ uses: 1 });
  expect(await mandate.verifyLedger()).toMatchObject({ ok: true });
});

it('says why it was not granted', async () => {
  const [rejected, silent, refused] = await Promise.all([
    ask(),
    ask({ approval: { approvers: [{ id: 'ana' }], timeoutSeconds: 1 } }),
    ask({ approval: { approvers: [{ group: 'nobody-is-in-it' }] } }),
  ]);
  await decide(rejected.mandateId, 'reject');

  expect(await rejected.result()).toMatchObject({ status: 'rejected', error: 'Rejected by ana: so be it' });
  expect(await silent.result()).toMatchObject({ status: 'expired', error: expect.stringMatching(/was not granted/) });
  const nobody = { status: 'refused', error: expect.stringMatching(/the group .* has no members/) };
  expect([await refused.result(), await refused.fetchOutcome()]).toMatchObject([nobody, nobody]);
  expect(await mandate.store.standingApprovals.get(silent.mandateId)).toBeUndefined();
});

it('is asked about once, however often it is asked for; another one under its id is told apart', async () => {
  const wanted = aMandate();
  const [first, again] = [await ask({ mandate: wanted }), await ask({ mandate: wanted })];

  await decide(wanted.id, 'approve');

  expect(await again.result()).toEqual(await first.result());
  const told = { type: 'InvalidInput', message: expect.stringMatching(/already exists for another action/) };
  await expect(ask({ mandate: { ...wanted, maxUses: 11 } })).rejects.toMatchObject(told);
});

it('is taken back while it waits, and stays as it has ended', async () => {
  const [waiting, rejected] = [await ask(), await ask()];
  await waiting.fetchOutcome();
  await decide(rejected.mandateId, 'reject');
  const refused = newId();
  const options = { taskQueue: 'mandate', workflowId: `approval/${refused}`, args: [{}] };
  const invalid = await mandate.client.workflow.start('approval', options);
  // Temporal would repeat a task that the stopping worker drops only after ten seconds.
  await Promise.allSettled([invalid.result(), rejected.result()]);
  await mandate.rest(['worker']);

  const asked = await cancelStandingRequest(mandate.client, waiting.mandateId, 100);
  await mandate.work(['worker']);

  expect(asked).toBe('pending');
  expect(await waiting.result()).toMatchObject({ status: 'cancelled' });
  const cancelStandingApproval = (id: string): ReturnType<typeof cancelStandingRequest> =>
    cancelStandingRequest(mandate.client, id);
  expect(await cancelStandingApproval(waiting.mandateId)).toBe('taken_back');
  expect(await cancelStandingApproval(rejected.mandateId)).toBe('rejected');
  expect(await cancelStandingApproval(refused)).toBe('refused');
  expect(await cancelStandingApproval('nobody-has-asked-for-this')).toBeUndefined();
});

it.each([
  ['is not granted by an approval after its withdrawal', ['cancel', 'approve'], 'cancelled'],
  ['is granted by an approval before its withdrawal', ['approve', 'cancel'], 'granted'],
] as const)('%s, if a worker receives both late', async (_what, messages, status) => {
  const started = await ask();
  await started.fetchOutcome();
  await mandate.rest(['worker']);
  const request = mandate.client.workflow.getHandle(`approval/${started.mandateId}`);
  for (const each of messages) await (each === 'cancel' ? request.cancel() : request.signal(each, 'ana'));
  await mandate.work(['worker']);

  expect(await started.result()).toMatchObject({ status });
});

const over = '2026-01-01T00:00:00.000Z';

it.each<[string, Partial<GrantRequest>, RegExp]>([
  ['that is over', { mandate: aMandate({ expiresAt: over }) }, /mandate\.expiresAt: must be in the future/],
  ['for longer than a year', { mandate: aMandate({ expiresAt: '2999-01-01T00:00:00.000Z' }) }, /at most 366 days/],
  ['of no uses', { mandate: aMandate({ maxUses: 0 }) }, /mandate\.maxUses/],
  ['with an id that can be guessed', { mandate: aMandate({ id: 'mandate-1' }) }, /mandate\.id/],
  [
    'that its own agent decides about',
    { approval: { approvers: [{ id: 'ana' }, { id: 'packer' }] } },
    /an agent that the standing approval covers/,
  ],
  ['that only its requester decides about', { approval: { approvers: [{ id: 'gus' }] } }, /may not decide$/],
  [
    'by silence',
    { approval: { approvers: [{ id: 'ana' }], onTimeout: 'approve' } },
    /^approval\.onTimeout: must not be approve/,
  ],
])('a mandate %s is refused before anything is sent', async (_what, request, message) => {
  await expect(ask(request)).rejects.toMatchObject({ type: 'InvalidInput', message: expect.stringMatching(message) });
});
