import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { acceptedDecisionText } from '../../../src/cli/approval/decision-text.ts';
import { viewRequest } from '../../../src/cli/approval/request-view.ts';
import { promptText, readAnswer } from '../../../src/cli/run/prompt.ts';
import { reportText } from '../../../src/cli/run/report-text.ts';
import { runWorkflowId } from '../../../src/contract/ids.ts';
import { createNotificationForFact } from '../../../src/policy/notification/fact-notification.ts';
import { DecisionCounter } from '../../../src/policy/period-report.ts';
import { listPlanLines } from '../../../src/display/plan/list-text.ts';
import { toRequestRow } from '../../../src/policy/request-row.ts';
import { listVoters } from '../../../src/policy/request-row-text.ts';
import { displayPlan } from '../../../src/display/plan/display-plan.ts';
import { compareReport } from '../../../src/server/record/compare-report.ts';
import { findColumns, pruneContent } from '../../support/erasure.ts';
import { startFakeSlack, type FakeSlack } from '../../support/fake-slack.ts';
import { MAIL_SECRET } from '../../support/mail-world.ts';
import { PageWorld } from '../../support/page-world.ts';
import { startSmtpInbox, type SmtpInbox } from '../../support/smtp-inbox.ts';
import { readUnfoldedText } from '../../support/unfolded-text.ts';
import { until } from '../../support/until.ts';
import { tool } from '../workflow-agent/model.ts';
import { ANA, Run, type Setup } from '../workflow-agent/world.ts';
import { Offboarding, REPLAN, revoke } from './offboarding.ts';

const WHICH = 'Which Jonas, Berg or Lind?';
const ANSWER = 'Berg, from the Tromsdalen office';
const QUOTED = `"${WHICH}" ana answered: "${ANSWER}"`;

const world = new Offboarding();
let page: PageWorld;
let cookie: string;
let slack: FakeSlack;
let mail: SmtpInbox;
beforeAll(async () => {
  [slack, mail] = await Promise.all([startFakeSlack({ 'ana@example.org': 'UANA' }), startSmtpInbox()]);
  await world.open({
    env: {
      ...slack.env,
      MANDATE_SMTP_URL: mail.url,
      MANDATE_MAIL_FROM: 'mandate@example.org',
      MANDATE_MAIL_SECRET: MAIL_SECRET,
    },
  });
  await world.startWorker();
  const { store } = world.mandate;
  const changer = { by: 'gus', time: new Date().toISOString() };
  await store.principals.add({ id: 'ana', kind: 'person', groups: [], email: 'ana@example.org' }, changer);
  page = new PageWorld(store, { mandate: world.client });
  cookie = await page.signIn('ana');
});
afterAll(async () => {
  await world.close();
  await Promise.all([slack.close(), mail.close()]);
});

const withTerms = (terms: object): Setup => ({
  stage: { plan: { ...REPLAN.stage.plan, approval: { ...ANA, ...terms } } },
});
const readPage = async (path: string) => readUnfoldedText(await (await page.get(path, cookie)).text());
const signal = (run: Run, more: object = {}) =>
  world.mandate.client.workflow.getHandle(runWorkflowId(run.id)).signal('approve', { by: 'ana', ...more });
const restart = async ({ id }: Run) =>
  new Run(world, (await world.client.start({ of: id, from: 'work', requester: 'gus' })).runId);

/** The workflow returns right after its question, without waiting for Mandate. */
async function ask(run: Run, text = WHICH) {
  (await run.next()).reply({ unawaited: [tool('ask', text)], end: 'return', result: 'All done.' });
  return world.client.request(await run.request());
}

async function startAsking(setup: Setup = REPLAN, text = WHICH) {
  const run = await world.start(setup);
  return { run, question: await ask(run, text) };
}

describe.concurrent('a question', () => {
  it('is answered in the web UI, and is no approval in any report', async () => {
    const { run, question } = await startAsking();
    const path = `/requests/${question.requestId}`;
    const html = await (await page.get(path, cookie)).text();
    const form = /name="form" value="([^"]+)"/.exec(html)![1]!;
    const fields = { form, decision: 'first', digest: question.digest, verdict: 'approve', reason: ANSWER };
    const sent = await page.send(path, fields, cookie);
    const turn = await run.next();
    turn.finish();
    const report = await world.client.result(run.id);

    expect(readUnfoldedText(html)).toMatch(/Your answer.*Stop….*Answer/s);
    expect(readUnfoldedText(html)).not.toMatch(/expects/i);
    expect(await readPage(sent.headers.get('location')!)).toContain('You answered');
    expect(turn.turn.prompt).toContain(QUOTED);
    expect(report).toMatchObject({ approvals: [], questions: [{ decisions: [{ by: 'ana', reason: ANSWER }] }] });
    const pages = await Promise.all([path, `/runs/${run.id}/report`, `/ledger?run=${run.id}`].map(readPage));
    for (const text of [reportText(report), ...pages]) {
      expect(text).toMatch(/answered/i);
      // The ledger offers "Call approved" as a filter.
      expect(text).not.toMatch(/(?<!Call )approved/i);
    }

    const state = (await run.state(question.requestId))!;
    const counter = new DecisionCounter(0, Infinity);
    counter.add(state, 'finding');
    expect(counter.listPeople()).toEqual([]);
    expect(toRequestRow(state).answer).toBe('answered');
    expect(listVoters(toRequestRow(state), 'approve')).toEqual([]);
  });

  it('is answered in a terminal', async () => {
    const { run, question } = await startAsking();
    const { requestId, digest } = question;
    const view = await viewRequest(question, world.mandate.config);
    const typed = await readAnswer(`answer ${ANSWER}`, view);
    if (!typed.ok) throw new Error(typed.message);
    const { status } = await world.client.decide(requestId, { ...typed.decision, by: 'ana', digest });
    const after = { item: await world.client.request(requestId), call: undefined };

    const prompt = promptText(view, { isBrief: false, link: undefined, place: {} });
    expect(prompt).toMatch(/needs\s+an answer/);
    expect(prompt).not.toMatch(/approval/);
    expect(
      acceptedDecisionText({ requestId, verdict: 'approve', status, by: 'ana', requestsChanges: false, after }, []),
    ).toMatch(/^Answered by ana: Question from oncall/);
    expect((await run.next()).turn.prompt).toContain(QUOTED);
  });

  it("is answered by a signal, whose repetition doesn't approve the plan that shows the answer", async () => {
    const { run, question } = await startAsking();
    await signal(run, { reason: ANSWER, requestId: question.requestId });
    (await (await run.next()).step(revoke('Slack'))).finish();
    const plan = await world.client.request(await run.request(question.requestId));
    await signal(run, { reason: ANSWER });
    await until(
      'the refusal',
      async () => [...(await run.entries('message.refused')), ...(await run.entries('approval.refused'))][0],
    );

    expect((await world.client.request(plan.requestId)).status).toBe('pending');
    const shown = await displayPlan(plan, world.mandate.store, { zone: 'UTC', seesFacts: true });
    expect(listPlanLines(shown!, plan).join('\n')).toContain(`| ${WHICH}\nana answered:\n| ${ANSWER}`);
    expect(await readPage(`/requests/${plan.requestId}`)).toContain(ANSWER);
  });

  it('is answered in Slack, and announced by email', async () => {
    const { run } = await startAsking(withTerms({ channels: ['slack', 'mail'] }));
    const message = await until('the message', () => slack.messages.find(({ text }) => text.includes(WHICH)));
    expect(message.text).toMatch(/^Answer needed/);
    await until('the connection', () => slack.connections > 0);
    await slack.press(message, 'Answer', 'UANA');
    await slack.submit('UANA', ANSWER);

    expect((await run.next()).turn.prompt).toContain(QUOTED);
    expect(slack.dialogs).toMatchObject([{ submit: { text: 'Answer' } }]);
    const ended = await until('the end', () => slack.messages.find(({ text }) => text.startsWith('Answered')));
    const letter = await until('the email', () => mail.messages.find(({ parsed }) => parsed.text?.includes(WHICH)));
    expect(letter.parsed.subject).toMatch(/^\[Mandate question\]/);
    for (const text of [JSON.stringify(ended), letter.parsed.text]) expect(text).not.toMatch(/approved|approval/i);
  });

  it('takes no answer without a text, or from a stranger', async () => {
    const { question } = await startAsking();
    const decide = async (more: object) =>
      (
        await world.client.decide(question.requestId, {
          by: 'ana',
          verdict: 'approve',
          digest: question.digest,
          ...more,
        })
      ).outcome;

    expect(await decide({})).toBe('Invalid');
    expect(await decide({ reason: ' ' })).toBe('Invalid');
    expect(await decide({ by: 'zoe', reason: ANSWER })).toBe('NotAnApprover');
  });

  it("fails the run at the plan's deadline", async () => {
    const run = await world.start(withTerms({ timeoutSeconds: 1 }));
    (await run.next()).call(tool('ask', WHICH));

    expect(await run.result()).toMatchObject({ status: 'failed', error: expect.stringContaining(WHICH) });
  });

  it('fails the run when someone stops it, and each restart has the answers and may ask it again', async () => {
    const { run } = await startAsking();
    await run.decide('approve', { reason: ANSWER });
    await until('the answer', async () => (await run.entries('approval.ended'))[0]);
    await ask(run, 'When does he leave?');
    await run.decide('reject');
    expect(await run.result()).toMatchObject({
      status: 'failed',
      error: expect.stringContaining('got no answer to its question: When does he leave?'),
    });

    const second = await restart(run);
    expect(await ask(second, 'When does he leave?')).toMatchObject({ status: 'pending' });
    await second.decide('reject');
    await second.result();
    const { prompt } = (await (await restart(second)).next()).turn;

    expect(prompt.split(QUOTED)).toHaveLength(2);
    expect(prompt).toContain('3 questions left');
  });

  it('keeps the lines of a long text, up to 2,000 characters', async () => {
    const text = `Which of these?\n\t${'Jonas Berg, '.repeat(200)}`;
    const { question } = await startAsking(REPLAN, text);

    expect(question.action.payload['details']).toBe(`${text.slice(0, 1_999)}…`);
  });

  it.each(['ask', 'giveUp'])('refuses an empty text in %s, and the turn goes on', async (name) => {
    const run = await world.start(REPLAN);
    const refused = await (await run.next()).step(tool(name, ' \n'));
    refused.finish();

    expect(refused.results).toMatchObject([{ outcome: 'refused', message: expect.stringMatching(/is empty. Write/) }]);
    expect((await run.result()).status).toBe('completed');
  });
});

describe.concurrent('a run', () => {
  it('fails if its agent gives up, also in a stage without a plan', async () => {
    const run = await world.start({ stage: { plan: undefined } });
    (await run.next()).reply({ unawaited: [tool('giveUp', 'No access')], end: 'return', result: 'All done.' });

    expect(await run.result()).toMatchObject({ status: 'failed', error: expect.stringContaining('No access') });
  });

  it.each(['Nobody is leaving.', WHICH])('ends quietly if its agent only replies "%s"', async (reply) => {
    const run = await world.start(REPLAN);
    (await run.next()).finish(reply);
    const report = await world.client.result(run.id);
    const [ended] = await world.mandate.store.ledger.listEntries({ run: run.id, type: 'run.ended' });

    const code = { noteCode: 'nothing_executed' };
    expect(report).toMatchObject({ status: 'completed', warnings: [], ...code, stages: [code] });
    expect(reportText(report)).toContain('completed with nothing executed');
    expect(createNotificationForFact(ended!)).toMatchObject({ class: 'run_ended', severity: 'low', details: code });
    const text = await readPage(`/runs/${run.id}`);
    expect(text).toContain('Nothing executed');
    expect(text).toContain(reply);
  });
});

it('retention erases questions and answers, and the ledger still agrees with the report', async () => {
  const { run } = await startAsking(REPLAN, 'Is it Jonas Quistgaard?');
  await run.decide('approve', { reason: 'No, Jonas Vestergaard' });
  (await (await run.next()).step(revoke('Slack'))).finish();
  await run.decide('reject');
  await run.result();
  const again = await restart(run);
  (await again.next()).call(tool('giveUp', 'No access'));
  await again.result();
  await pruneContent(world.mandate);

  expect(await findColumns(world.mandate, 'Quistgaard')).toEqual([]);
  expect(await findColumns(world.mandate, 'Vestergaard')).toEqual([]);
  expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
  expect((await compareReport(world.mandate.store)).differences).toEqual([]);
});
