import { randomBytes } from 'node:crypto';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import type { DispatchRequest } from '../../../src/contract/dispatch/dispatch.ts';
import { openCli } from '../../cli/support/mandate-cli.ts';
import { findClosedPort } from '../../support/closing-server.ts';
import { aDispatch, dispatchApproved, startDispatch, type DispatchHandle } from '../../support/dispatches.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { PageWorld } from '../../support/page-world.ts';
import { startReceiver } from '../../support/receiver.ts';
import { aPayment, BUSY, configurePayKind, PAID } from '../../support/scripted-kind.ts';
import { until } from '../../support/until.ts';

const key = randomBytes(32);

let port: number;
let mandate: Mandate;
beforeEach(async () => {
  port = await findClosedPort();
  const env = {
    MANDATE_WEBHOOK_URLS: `http://127.0.0.1:${port}`,
    MANDATE_WEBHOOK_SECRET: `whsec_${key.toString('base64')}`,
  };
  mandate = await startMandate({ env });
});
afterEach(() => mandate.stop());

function waitForFailedAttempt({ draftId: subject }: DispatchRequest): Promise<unknown> {
  const { calls } = mandate.store;
  return until('a failed attempt', async () => (await calls.listLatestChronologically({ subject, limit: 1 }))[0]);
}

it('delivers a webhook once to a receiver that starts late, and shows the attempts to operators', async () => {
  const request = aDispatch(`http://127.0.0.1:${port}/ok`);
  const handle = await dispatchApproved(mandate.client, request);
  await waitForFailedAttempt(request);
  const receiver = await startReceiver(port, key);
  onTestFinished(() => receiver.close());

  expect(await handle.result()).toMatchObject({ status: 'completed' });
  expect(receiver.count(request.draftId)).toBe(1);

  const cli = await openCli({ MANDATE_DATA: mandate.folder });
  onTestFinished(() => cli.remove());
  const { stdout } = await cli.run(['calls', '--subject', request.draftId]);
  expect(stdout).toMatch(/execute webhook +\S+ +1 +failed .*ECONNREFUSED.*execute webhook +\S+ +\d +ok/s);

  const web = new PageWorld(mandate.store);
  await web.people('ana');
  const page = await web.get(`/requests/${request.draftId}`, await web.signIn('ana'));
  expect(await page.text()).toMatch(/Attempt 1 failed.*POST to .*ECONNREFUSED.*Attempt \d succeeded/s);
});

describe('an action gets no further attempt', () => {
  /** Runs `step` during the first attempt, which then fails temporarily. Returns the action's error. */
  async function failWithoutRetry(step: (handle: DispatchHandle) => Promise<unknown>): Promise<string | undefined> {
    const request = aPayment();
    const starts = configurePayKind(async (number) => {
      if (number > 1) return PAID;
      await step(mandate.client.workflow.getHandle(`action/${request.draftId}`));
      return BUSY;
    });
    await startDispatch(mandate.client, request);

    const settlement = await until(
      'the outcome',
      async () => (await mandate.store.claims.get(request.draftId))?.settlement ?? undefined,
    );

    expect(settlement).toMatchObject({ outcome: 'completed_with_error' });
    expect(starts).toHaveLength(1);
    return settlement.error;
  }

  it('after its workflow is cancelled', async () => {
    const error = await failWithoutRetry((handle) => handle.cancel());

    expect(error).toContain('action was cancelled');
  });

  it('after its activity is paused', async () => {
    const error = await failWithoutRetry(({ workflowId }) => {
      const { workflowService } = mandate.client;
      return workflowService.pauseActivity({
        namespace: mandate.namespace,
        execution: { workflowId },
        type: 'carryOut',
      });
    });

    expect(error).toContain('paused or timed out in Temporal');
  });
});
