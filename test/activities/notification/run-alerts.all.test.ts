import { afterAll, beforeAll, expect, it } from 'vitest';
import { startSmtpInbox } from '../../support/smtp-inbox.ts';
import { until } from '../../support/until.ts';
import { Offboarding, REPLAN, revoke } from '../../workflows/plan/offboarding.ts';

const PAGE = 'https://mandate.example';
const world = new Offboarding();
let smtp: Awaited<ReturnType<typeof startSmtpInbox>>;
beforeAll(async () => {
  smtp = await startSmtpInbox();
  await world.open({
    config: { approvals: { notify: ['mail'] }, alerts: ['mail'], page: { url: PAGE }, operators: [{ id: 'gus' }] },
    env: {
      MANDATE_SMTP_URL: smtp.url,
      MANDATE_MAIL_FROM: 'approvals@mandate.example',
      MANDATE_MAIL_SECRET: Buffer.alloc(32, 5).toString('base64'),
    },
  });
  await world.startWorker();
  const changer = { by: 'root', time: new Date().toISOString() };
  for (const id of ['ana', 'gus'])
    await world.mandate.store.principals.add({ id, kind: 'person', groups: [], email: `${id}@example.org` }, changer);
});
afterAll(async () => {
  await world.close();
  await smtp.close();
});

const waitForMail = (words: string) =>
  until(words, async () => smtp.messages.find(({ parsed }) => parsed.subject?.includes(words))?.parsed);

it("names a job's steps by their titles, and links to them", async () => {
  const steps = ['Slack', 'Payroll', 'Broken', 'Zoom'].map((system) => revoke(system));
  const { run } = await world.plan(steps, REPLAN);
  await run.decide('approve', { edits: { skip: [2] } });
  (await (await run.next()).step(revoke('Unreachable', 'He has left'))).finish();
  await run.decide('approve');
  const { draftId } = await run.action('needs_reconciliation');

  const unknown = await waitForMail('The outcome of');
  expect(unknown.subject).toBe("[Mandate] The outcome of “Revoke Jonas's access to Unreachable” is unknown.");
  expect(unknown.text).toContain(`${PAGE}/requests/${draftId}`);

  await world.client.reconcile(draftId, { by: 'gus', outcome: 'happened' });
  (await run.next()).finish('A private answer.');

  const { subject, text = '' } = await waitForMail('Failed: Offboard');
  expect(subject).toBe('[Mandate] Failed: Offboard Jonas, who leaves on Friday.');
  expect(text.split('\n\n')[1]?.split('\n')).toEqual([
    'Not done:',
    "- Step 3 of plan 1: Revoke Jonas's access to Broken: Failed (The system is read-only)",
    "- Step 2 of plan 1: Revoke Jonas's access to Payroll: Skipped by an approver",
    "- Step 4 of plan 1: Revoke Jonas's access to Zoom: Not started",
  ]);
  expect(text).toContain(`Open the run:\n${PAGE}/runs/${run.id}`);
  expect(text).not.toMatch(/sha256|revoke_access|[{}]|private answer/);
});
