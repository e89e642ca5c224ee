import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createMandate, type Mandate as Client } from '../../src/client.ts';
import { createInvalidPipelineError } from '../../src/cli/run/run-request.ts';
import { parseYaml } from '../../src/files/yaml.ts';
import { MinimumApprovalRules } from '../../src/policy/approval/approval-rules.ts';
import { aRequest } from '../support/ask.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { aGate, anAgentStage, aRunRequest, DONE } from '../support/pipelines.ts';

let mandate: Mandate;
let client: Client;
beforeAll(async () => {
  mandate = await startMandate({ roles: ['worker'], approvalRules: MinimumApprovalRules.parse({}) });
  client = createMandate(mandate.client);
  const changer = { by: 'root', time: '2026-03-01T09:00:00.000Z' };
  await mandate.store.principals.add({ id: 'ben', kind: 'person', groups: ['owners'], email: null }, changer);
  // Without a worker, nothing is refused before the start.
  await client.inbox();
});
afterAll(() => mandate.stop());

async function countWorkflows(): Promise<number> {
  return (await mandate.client.workflow.count()).count;
}

describe('before the start, workers refuse', () => {
  it.each([
    [{ approvers: [{ group: 'lawyers' }] }, /^approvers: the group lawyers has no members/],
    [{ channels: ['fax'] }, /^channels: the channel fax is not configured on the worker/],
    [{ approvers: [{ id: 'Ben' }] }, /^approvers: unknown approver Ben; did you mean ben\?$/],
  ])('of a request: %j', async (overrides, message) => {
    const asked = client.ask(aRequest(overrides), { requestId: 'never-asked' });

    await expect(asked).rejects.toMatchObject({ type: 'InvalidRequest', message: expect.stringMatching(message) });
    await expect(client.request('never-asked')).rejects.toMatchObject({ type: 'UnknownRequest' });
  });

  it('a run, with the location of each mistake', async () => {
    const before = await countWorkflows();
    const webhook = { kind: 'webhook', approval: 'none' } as const;
    const stages = [anAgentStage([DONE], { actions: [webhook] }), aGate({ approvers: [{ id: 'BEN' }] })];

    const error = await client.start(aRunRequest(stages)).catch((thrown: unknown) => thrown);

    expect(error).toMatchObject({
      type: 'InvalidInput',
      faults: [
        { path: 'pipeline.stages[0].actions[0].approval' },
        { path: 'pipeline.stages[1].approval.approvers', message: 'unknown approver BEN; did you mean ben?' },
      ],
    });
    expect(await countWorkflows()).toBe(before);
    const file = parseYaml('p.yaml', 'name: p\nstages:\n  - name: work\n    actions:\n      - approval: none\n');
    const { message, exitCode } = createInvalidPipelineError('p.yaml', file, (error as { faults: [] }).faults);
    expect(message).toMatch(/^p\.yaml:5:\d+: stages\[0\]\.actions\[0\]\.approval: /);
    expect(exitCode).toBe(2);
  });
});

it.each(['ask', 'dispatch'] as const)(
  '%s refuses an integer beyond 2^53, which JavaScript has rounded',
  async (call) => {
    const action = { kind: 'webhook', target: { url: 'https://shop.example/' }, payload: { body: { id: 2 ** 60 } } };
    const request = {
      draftId: 'an-integer-beyond-2-to-53',
      agent: 'shop',
      run: 'shop',
      requester: 'gus',
      action,
      approval: { approvers: [{ id: 'ana' }] },
    };

    const asked = call === 'ask' ? client.ask(aRequest({ action })) : client.dispatch(request);

    await expect(asked).rejects.toMatchObject({
      type: 'InvalidInput',
      message: expect.stringMatching(/^action\.payload\.body\.id: the integer is too large for a number/),
    });
  },
);

it('starts without a worker; the first worker checks it', async () => {
  await mandate.rest(['worker']);
  const { requestId, result } = await client.ask(aRequest({ channels: ['fax'] }));
  await mandate.work(['worker']);

  await expect(result()).rejects.toMatchObject({ type: 'InvalidRequest' });
  expect(requestId).not.toBe('');
});

it('refuses a used run ID with other inputs, although no worker has opened the run', async () => {
  await mandate.rest(['worker']);
  const runId = `unopened-${Date.now()}`;
  const request = aRunRequest([aGate()], { inputs: { seat: { type: 'string', default: '12A' } } });
  const first = await client.start(request, { runId });

  const [same, other] = await Promise.allSettled(
    ['12A', '1A'].map((seat) => client.start({ ...request, inputs: { seat } }, { runId })),
  );
  await mandate.work(['worker']);

  expect(same).toEqual({ status: 'fulfilled', value: first });
  expect(other).toMatchObject({ reason: { type: 'InvalidInput', message: expect.stringContaining('already exists') } });
});
