import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createMandate, loadPipeline } from '../../src/client.ts';
import type { OnTimeout } from '../../src/contract/approval/terms.ts';
import { newId } from '../../src/lib/new-id.ts';
import { MinimumApprovalRules } from '../../src/policy/approval/approval-rules.ts';
import { skipTime } from '../../src/testing/skip-time.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { anAgentStage, aProposal, DONE, type Script } from '../support/pipelines.ts';
import { aPayment, configurePayKind, PAID } from '../support/scripted-kind.ts';
import { until, within } from '../support/until.ts';

// Every duration keeps its default, because shorter ones would hide defaults that defeat each other.

let mandate: Mandate;
let library: ReturnType<typeof createMandate>;
beforeAll(async () => {
  mandate = await startMandate({ approvalRules: MinimumApprovalRules.parse({}) });
  library = createMandate(mandate.client);
});
afterAll(() => mandate.stop());

const ACTS = [aProposal(), DONE];
const PLANS = { PLAN: [{ type: 'plan', plan: { text: 'Close the item.' } }, DONE], EXECUTE: ACTS };

function anApproval(onTimeout: OnTimeout) {
  // The deadline comes before this delay, so it's the deadline that escalates.
  const escalation = onTimeout === 'escalate' ? [{ afterSeconds: '30d', to: [{ id: 'cto' }] }] : [];
  return { approvers: [{ id: 'ana' }], onTimeout, escalation };
}
type Approval = ReturnType<typeof anApproval>;

function anAgent(approval: Approval | 'none', script: Script = ACTS) {
  const stage = anAgentStage(script, { actions: [{ kind: 'ledger_done', approval }] });
  return { ...stage, agent: { ...stage.agent, timeoutSeconds: undefined } };
}

async function startRun(stages: object[]) {
  const file = join(mandate.folder, `${newId()}.json`);
  await writeFile(file, JSON.stringify({ name: 'test', items: ['one'], stages }));
  const { runId } = await library.start({ pipeline: await loadPipeline(file), requester: 'gus' });
  return { runId, result: () => library.result(runId) };
}

async function dispatch(approval: Approval) {
  configurePayKind(() => PAID);
  const { timeoutSeconds: _timeout, ...request } = aPayment({ approval });
  const dispatched = await library.dispatch(request);
  return { runId: request.run, result: () => dispatched.result() };
}

const SUBJECTS = [
  {
    subject: 'a gate',
    start: (approval: Approval) => startRun([{ kind: 'gate', name: 'ask', approval }, anAgent('none')]),
    ends: { reject: 'rejected', cancelRun: 'cancelled' },
  },
  {
    subject: 'a plan',
    start: (approval: Approval) => startRun([{ ...anAgent('none', PLANS), plan: { agent: true, approval } }]),
    ends: { reject: 'failed', cancelRun: 'cancelled' },
  },
  {
    subject: "a run's action",
    start: (approval: Approval) => startRun([anAgent(approval)]),
    ends: { reject: 'rejected', cancelRun: 'cancelled' },
  },
  { subject: 'a dispatched action', start: dispatch, ends: { reject: 'expired', cancelRun: 'expired' } },
];

const AT_DEADLINE: Record<OnTimeout, object> = {
  reject: { status: 'expired', default: 'reject' },
  approve: { status: 'expired', default: 'approve' },
  cancelRun: { status: 'expired', default: 'cancelRun' },
  suspend: { status: 'suspended' },
  escalate: { status: 'pending', level: 1 },
};

async function skip(requestId: string, duration: string) {
  await skipTime({ ...mandate, timeoutSeconds: 60, closing: new AbortController().signal }, requestId, duration);
  return (await mandate.store.requests.get(requestId))?.state.question?.approval;
}

async function countEffects(runId: string) {
  return (await mandate.recorded(runId)).filter((type) => type === 'effect.settled').length;
}

describe.each(SUBJECTS)('the timeout of $subject', ({ start, ends }) => {
  async function passDeadline(onTimeout: OnTimeout) {
    const { runId, result } = await start(anApproval(onTimeout));
    const { requestId } = await until('a request', async () =>
      (await library.inbox()).find((each) => each.runId === runId),
    );
    expect(await skip(requestId, '23h')).toMatchObject({ status: 'pending', level: 0 });
    expect(await countEffects(runId)).toBe(0);
    expect(await skip(requestId, '1h')).toMatchObject(AT_DEADLINE[onTimeout]);
    const end = async () => ({
      status: (await within<{ status: string }>('the result', result())).status,
      effects: await countEffects(runId),
    });
    return { requestId, end };
  }

  it.each(['reject', 'cancelRun'] as const)('prevents the effect with %s', async (onTimeout) => {
    const { end } = await passDeadline(onTimeout);

    expect(await end()).toEqual({ status: ends[onTimeout], effects: 0 });
  });

  it('allows the effect with approve', async () => {
    const { end } = await passDeadline('approve');

    expect(await end()).toEqual({ status: 'completed', effects: 1 });
  });

  it.each([
    ['suspend', '60d', 'ana'],
    ['escalate', '23h', 'cto'],
  ] as const)('accepts an approval with %s, %s later', async (onTimeout, delay, by) => {
    const { requestId, end } = await passDeadline(onTimeout);

    expect(await skip(requestId, delay)).toMatchObject(AT_DEADLINE[onTimeout]);
    await library.decide(requestId, { by, verdict: 'approve' });

    expect(await end()).toEqual({ status: 'completed', effects: 1 });
  });

  it('prevents the effect with escalate, once the last level has had its day', async () => {
    const { requestId, end } = await passDeadline('escalate');

    expect(await skip(requestId, '24h')).toMatchObject(AT_DEADLINE.reject);
    expect(await end()).toEqual({ status: ends.reject, effects: 0 });
  });
});
