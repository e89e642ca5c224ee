import { randomUUID } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { bundleWorkflowCode, DefaultLogger, NativeConnection, Worker } from '@temporalio/worker';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { promptText, readAnswer } from '../../src/cli/run/prompt.ts';
import { createMandate, type InboxItem, type Mandate } from '../../src/client.ts';
import type { Action } from '../../src/contract/action.ts';
import type { JsonObject } from '../../src/contract/json.ts';
import { replaceConfiguredKinds } from '../../src/kinds/table.ts';
import { aNotice, note } from '../support/notifications.ts';
import { anAgentStage, aRunRequest } from '../support/pipelines.ts';
import { Puppet } from '../support/puppet.ts';
import { tokenFor } from '../support/tokens.ts';
import { ask } from '../support/ask.ts';
import { until } from '../support/until.ts';
import { startOffice, type Office } from './office.ts';
import { WAYS, type Way } from './ways.ts';

const FIXTURES = join(import.meta.dirname, '../workflows/plan/fixtures');
const RULED = ['delete_mailbox', 'pay_expenses'];
const KINDS = ['transfer_files', 'revoke_access', ...RULED];
const MESSAGES = ['email', 'slack', 'phone'] as const;
const TEXT_WAYS = ['terminal', ...MESSAGES] as const;
const ANA = { approvers: [{ id: 'ana' }] };
const BOTH = { approvers: [{ id: 'ana' }, { id: 'fay' }], rule: { quorum: 2 } };

const target = { employee: 'Jonas' };
const TRANSFER = { kind: 'transfer_files', target, payload: { to: 'Mira' } };
const DELETE = { kind: 'delete_mailbox', target, payload: {} };
const pay = (amount = 500) => ({ kind: 'pay_expenses', target, payload: { claim: randomUUID(), amount } });
const revoke = (system: string, payload = {}) => ({ kind: 'revoke_access', target: { ...target, system }, payload });
const revokeEach = (systems: string) => systems.split('').map((system) => revoke(system));

let office: Office;
let library: Mandate;
let stopAgent: () => Promise<void>;
let folder: string;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'plans-'));
  await writeFile(join(folder, 'effects'), '');
  const kinds = KINDS.map((name) => ({ name, module: join(folder, `${name}.mjs`) }));
  for (const { name, module } of kinds) {
    const source = `import { createKinds } from ${JSON.stringify(join(FIXTURES, 'kinds.mjs'))};
      export const kind = createKinds(${JSON.stringify(join(folder, 'effects'))}).${name};`;
    await writeFile(module, source);
  }
  const rules = { kinds: RULED, file: join(FIXTURES, 'mandate.rules.yaml') };
  office = await startOffice({ kinds, rules, workflows: [{ name: 'planner', taskQueue: 'plans' }] });
  for (const person of ['ana', 'fay']) await office.addPerson(person);
  const { mandate } = office.world;
  await mandate.work(['executor', 'agents']);
  library = createMandate(mandate.client, { token: await tokenFor(office.store, 'tom') });

  const workflowsPath = join(import.meta.dirname, 'planner.ts');
  const workflowBundle = await bundleWorkflowCode({ workflowsPath, logger: new DefaultLogger('ERROR') });
  const connection = await NativeConnection.connect({ address: mandate.address });
  const worker = await Worker.create({ connection, namespace: mandate.namespace, taskQueue: 'plans', workflowBundle });
  const running = worker.run();
  stopAgent = async () => {
    worker.shutdown();
    await running;
    await connection.close();
  };
});
afterAll(async () => {
  await stopAgent();
  await office.stop();
  replaceConfiguredKinds([]);
  await rm(folder, { recursive: true });
});

async function nextRequest(run: string): Promise<InboxItem> {
  return library.request((await until('a request', async () => (await library.inbox({ run }))[0])).requestId);
}

function aPlanningRun(approval: typeof ANA & { rule?: object }) {
  const stage = anAgentStage([], {
    agent: { id: 'offboarder', workflow: 'planner', objective: 'Offboard Jonas.' },
    plan: { agent: true, exact: true, approval },
    actions: KINDS.map((kind) => ({ kind, approval: RULED.includes(kind) ? 'rules' : 'none' })),
  });
  return aRunRequest([stage], { inputs: { actions: { type: 'string' } } });
}

async function plan(actions: readonly Action[], approval = ANA) {
  const { runId: run } = await library.start({
    ...aPlanningRun(approval),
    requester: 'tom',
    inputs: { actions: JSON.stringify(actions) },
  });
  return { run, item: await nextRequest(run) };
}

const read = (way: Way, item: InboxItem, person = 'ana') => WAYS[way](office, person, item);

async function runAs(person: string, ...args: string[]) {
  return office.cli.run(args, { env: { ...office.cliEnv, MANDATE_TOKEN: await tokenFor(office.store, person) } });
}

/** Waits for the end of a run and for its messages. Returns each one's class, channel and recipient. */
async function listSent(run: string, { requestId }: InboxItem) {
  await library.result(run);
  await until('the messages', async () => {
    const notices = await Promise.all([run, requestId].map(office.store.notifications.listStoredAbout));
    return notices.flat().every(({ toldAt }) => toldAt !== null);
  });
  return (await office.store.ledger.listEntries({ run, type: 'notification.sent' })).map(({ body }) => body);
}

const listTexts = () =>
  [office.inbox.messages.map(({ parsed }) => parsed.text), office.slack.messages, office.ntfy.messages].map((each) =>
    JSON.stringify(each),
  );

describe('an exact plan', () => {
  it.each(Object.keys(WAYS) as Way[])('is read in full and approved by %s', async (way) => {
    const { run, item } = await plan([TRANSFER, revoke('VPN', { reason: 'He left' })]);

    const view = await read(way, item);

    for (const text of ['Offboard Jonas', 'He loses all access', 'files to Mira', '1,204 files', 'He left'])
      expect(view.text).toContain(text);
    const inPlainText = [/1\. Transfer.*Keep days: 90.*2\. Revoke/s, '| 99. Forged step'];
    for (const text of way === 'web' || way === 'signal' ? [] : inPlainText) expect(view.text).toMatch(text);
    expect(await view.decide()).toBe('accepted');
    expect(await library.result(run)).toMatchObject({ status: 'completed', effects: [{}, {}] });
  });

  it("can't be approved from a message that omits its facts, until that step is skipped", async () => {
    const { item } = await plan(
      [TRANSFER, { kind: 'pay_expenses', target, payload: { claim: 'taxi', amount: 1200 } }],
      BOTH,
    );

    for (const way of MESSAGES) {
      const view = await read(way, item);
      expect(await view.decide()).toBe(way === 'phone' ? 'not offered' : 'not_shown');
    }
    const local = await office.cli.run(['inbox', item.requestId], {
      env: { MANDATE_DATA: office.cliEnv.MANDATE_DATA },
    });
    expect(local.stdout).toMatch(/Cannot be undone.*Amount: 1,200.00 EUR.*Account: DE02/s);
    expect(listTexts().join()).not.toContain('DE02 1203');

    await runAs('fay', 'approve', item.requestId, '--skip', '2');
    const edited = await read('email', item);
    expect(edited.text).toContain('(skipped) 2. Pay');
    expect(await edited.decide()).toBe('accepted');
  });

  it("can't be approved from a message that shortens it", async () => {
    const { item } = await plan([revoke('VPN', { reason: 'He left. '.repeat(700) }), TRANSFER]);

    expect(await (await read('slack', item)).decide()).toBe('not_shown');
    expect(await (await read('phone', item)).decide()).toBe('not_shown');
    expect(await (await read('email', item)).decide()).toBe('accepted');
  });

  it('is only summarized in a message if it has over 256 KiB, and needs the web UI or a terminal', async () => {
    const { item } = await plan(['VPN', 'AWS'].map((system) => revoke(system, { reason: 'LONG_TEXT' })));

    for (const way of MESSAGES) {
      const view = await read(way, item);
      expect(view.text).toContain('2 × Re');
      expect(view.text.length).toBeLessThan(10_000);
      expect(await view.decide()).toMatch(/^not[_ ](shown|offered)$/);
    }
    expect(await (await read('web', item)).decide()).toBe('accepted');
  });

  it('makes three messages for 14 steps, and says how many were approved', async () => {
    const { run, item } = await plan([TRANSFER, ...revokeEach('ABCDEFGHIJKL'), DELETE]);
    await read('slack', item);

    const { stdout } = await runAs('ana', 'approve', item.requestId, '--skip', '4');

    const sent = await listSent(run, item);
    for (const name of ['mail', 'slack', 'ntfy'])
      expect(sent.filter(({ channel }) => channel === name).map((each) => each['class'])).toEqual([
        'approval_required',
        'approval_ended',
        'run_ended',
      ]);
    for (const text of [stdout, ...listTexts()]) expect(text).toContain('13 of 14 actions, without step 4');
    expect((await library.result(run)).effects).toHaveLength(13);
    expect(listTexts()[0]).toMatch(/Not done:[^"]*access to C: Skipped[^"]*Done:[^"]*access to L/);
  });

  it('tells its approver once on each channel where and why it stopped', async () => {
    const { run, item } = await plan([TRANSFER, revoke('Broken'), revoke('VPN')]);

    await (await read('slack', item)).decide();

    const stops = (await listSent(run, item)).filter((each) => each['class'] === 'plan_stopped');
    expect(stops).toMatchObject([{ to: 'ana' }, { to: 'ana' }, { to: 'ana' }]);
    for (const text of listTexts()) expect(text).toMatch(/stopped at step 2, [^"]*Broken[^"]*read-only/);

    // A delayed message about the decision replaces the request, and not this news.
    const details = (await library.request(item.requestId)) as unknown as JsonObject;
    await note(office.store, aNotice({ class: 'approval_ended', run, subject: item.requestId, details }));
    await listSent(run, item);
    const notices = await office.store.notifications.listStoredAbout(item.requestId);
    const ids = notices.map(({ over }) => over.find(({ channel }) => channel === 'slack')?.messageId);
    expect(ids.at(-1)).toBe(ids[0]);
  });

  it("keeps the reason for a step's rejection away from phones", async () => {
    const { run, item } = await plan([{ kind: 'pay_expenses', target, payload: { claim: 'hotel', amount: 1200 } }]);
    await read('slack', item);
    await runAs('ana', 'approve', item.requestId);

    const step = await read('email', await nextRequest(run), 'fay');
    await step.decide({ verdict: 'reject', reason: 'No receipt' });

    await listSent(run, item);
    const [mails, , phones] = listTexts();
    expect(step.text).toContain('step 1 of an approved plan');
    expect(mails).toMatch(/stopped at step 1, [^"]*No receipt/);
    expect(phones).toContain('stopped at step 1');
    expect(phones).not.toContain('No receipt');
  });

  it("shows a program's imitation as data, because its titles prove nothing", async () => {
    const {
      item: { action },
    } = await plan([TRANSFER]);
    const { workflowId } = await ask(office.world.mandate.client, { ...ANA, action, editable: ['skip'] });

    const copy = await until('the copy', async () =>
      (await library.inbox({})).find((row) => workflowId.endsWith(row.requestId)),
    );

    expect((await read('email', await library.request(copy.requestId))).text).toContain('kind: transfer_files');
  });
});

describe('skipping steps in the terminal', () => {
  it("adds to a colleague's choice, and says if an edit undoes it", async () => {
    const {
      item: { requestId },
    } = await plan(revokeEach('ABCDEF'), BOTH);
    const approve = async (person: string, ...args: string[]) =>
      runAs(person, 'approve', requestId, '--digest', (await library.request(requestId)).digest, ...args);
    await approve('fay', '--skip', '5,2-3', '--skip', '3');

    expect(await runAs('ana', 'approve', requestId, '--skip', '1')).toMatchObject({ exitCode: 2 });
    await approve('ana', '--skip', '1');
    expect((await library.request(requestId)).action.payload['skip']).toEqual([1, 2, 3, 5]);
    expect((await approve('fay', '--edit', 'skip=[2,3,5]')).stdout).toContain('brings back step 1');
  });

  it('approves nothing after a mistake', async () => {
    const { item } = await plan(revokeEach('AB'));

    for (const args of [[''], ['0'], ['3'], ['2-1'], ['1.5'], ['1 2'], ['1', '2'], ['1', '--edit', 'skip=[]']])
      expect(await runAs('ana', 'approve', item.requestId, '--skip', ...args)).toMatchObject({
        exitCode: 2,
      });

    expect(await library.request(item.requestId)).toMatchObject({ votes: [] });
  });

  it("works at a run's prompt", async () => {
    const { item } = await plan(revokeEach('ABC'));
    const display = await library.displayCalls({ request: item.requestId });
    const view = { item, display, hasDiff: false, files: [], problem: undefined };

    expect(promptText(view, { isBrief: false, link: undefined, place: {} })).toMatch(/^3\. Revoke.*"approve skip/ms);
    expect(await readAnswer('work: approve skip 3, 1 because not yet', view)).toEqual({
      ok: true,
      decision: { verdict: 'approve', edits: { skip: [1, 3] }, reason: 'not yet' },
    });
    for (const line of ['approve skip', 'approve skip 4', 'approve skip 1 and 2', 'skip 1'])
      expect(await readAnswer(line, view)).toMatchObject({ ok: false });
  });
});

describe('facts in a terminal that connects through Temporal', () => {
  const ACCOUNT = 'DE02 1203';
  const FAY = { approvers: [{ id: 'fay' }] };
  const MISSING = "can't show the facts for";

  async function runWithoutDatabase(...args: string[]) {
    const MANDATE_TOKEN = await tokenFor(office.store, 'fay');
    return office.cli.run(args, { env: { ...office.cliEnv, MANDATE_DATA: join(folder, 'laptop'), MANDATE_TOKEN } });
  }

  /** Returns the request of a step that needs its own approval. */
  async function askAboutAction(): Promise<InboxItem> {
    const { run, item } = await plan([pay(1200)]);
    await runAs('ana', 'approve', item.requestId);
    const find = async () => (await library.inbox({ run })).find(({ kind }) => kind === 'pay_expenses');
    return library.request((await until("the action's request", find)).requestId);
  }

  async function followRun(input: string, env: Record<string, string>, ...args: string[]) {
    const file = join(folder, 'pipeline.json');
    await writeFile(file, JSON.stringify(aPlanningRun({ ...ANA, rule: { requesterMayDecide: true } }).pipeline));
    const MANDATE_TOKEN = await tokenFor(office.store, 'ana');
    const actions = `actions=${JSON.stringify([TRANSFER, pay()])}`;
    const options = { input, env: { ...office.cliEnv, MANDATE_TOKEN, ...env } };
    const { stderr } = await office.cli.run(['run', file, '--input', actions, ...args], options);
    const [, requestId = ''] = /run: mandate approve (\S+)/.exec(stderr) ?? [];
    return { stderr, votes: (await library.request(requestId)).votes };
  }

  it('come from the database, and stay out of what Temporal answers', async () => {
    const { item } = await plan([TRANSFER, pay()]);
    const action = await askAboutAction();

    for (const { requestId } of [item, action]) {
      for (const command of ['inbox', 'show']) {
        const { stdout } = await runAs('ana', command, requestId);
        expect(stdout).toContain(ACCOUNT);
        expect(stdout).not.toContain(MISSING);
      }
      const answers = [await library.request(requestId), await library.displayCalls({ request: requestId })];
      expect(JSON.stringify(answers)).not.toContain(ACCOUNT);
    }
    expect(await runAs('ana', 'approve', item.requestId)).toMatchObject({ exitCode: 0 });
  });

  it.each([
    ['step 2', async () => (await plan([TRANSFER, pay()], FAY)).item],
    ['this request', askAboutAction],
  ])('need a confirmation for %s without the database', async (subject, open) => {
    const { requestId } = await open();

    expect((await runWithoutDatabase('inbox', requestId)).stdout).toContain(`${MISSING} ${subject}.`);
    expect(await runWithoutDatabase('approve', requestId)).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('--unseen'),
    });
    expect(await library.request(requestId)).toMatchObject({ votes: [] });
    expect(await runWithoutDatabase('approve', requestId, '--unseen')).toMatchObject({ exitCode: 0 });
  });

  it.each(['approve --json', 'approve --skip 2', 'reject --reason no'])('need no confirmation for %s', async (line) => {
    const { item } = await plan([TRANSFER, pay()], FAY);

    expect(await runWithoutDatabase(...line.split(' '), item.requestId)).toMatchObject({ exitCode: 0 });
  });

  it("are shown at a run's prompt", async () => {
    const { stderr, votes } = await followRun('approve\n', {});

    expect(stderr).toContain(ACCOUNT);
    expect(votes).toMatchObject([{ verdict: 'approve' }]);
  });

  it("need a confirmation at a run's prompt without the database, except with --json", async () => {
    const env = { MANDATE_DATA: join(folder, 'laptop') };

    const typed = await followRun('approve\napprove skip 1\napprove unseen skip 1 because I read them\n', env);
    expect(typed.stderr.match(/Nothing was approved/g)).toHaveLength(2);
    expect(typed.votes).toMatchObject([{ verdict: 'approve', reason: 'I read them' }]);

    const sent = await followRun('approve\nreject because it was refused\n', env, '--json');
    expect(sent.votes).toMatchObject([{ verdict: 'approve' }]);
  });
});

describe('a request in a run with a text plan', () => {
  async function start(id: string) {
    const puppet = new Puppet();
    onTestFinished(() => puppet.close());
    const stage = anAgentStage([], {
      agent: { id, objective: 'He leaves on Friday.', command: await puppet.listen(), budget: { overseer: ANA } },
      plan: { agent: true, approval: ANA },
      actions: [
        { kind: 'revoke_access', approval: 'none' },
        { kind: 'transfer_files', approval: ANA },
      ],
    });
    const { runId: run } = await library.start({
      ...aRunRequest([stage], { title: 'Farewell to Jonas' }),
      requester: 'tom',
    });
    await puppet.started();
    puppet.say({ type: 'plan', plan: { text: 'Lock him out first.' } });
    puppet.say({ type: 'done' });
    const item = await nextRequest(run);
    const approvePlan = async () => {
      await (await read('signal', item)).decide();
      await puppet.started();
    };
    return { run, puppet, item, approvePlan };
  }

  it("says that the text isn't enforced, and has no steps to skip", async () => {
    const { item } = await start('writer');

    for (const way of TEXT_WAYS)
      expect((await read(way, item)).text).toMatch(/isn't enforced.*without asking: Revoke access/);
    expect((await runAs('ana', 'approve', item.requestId, '--skip', '1')).stderr).toContain("isn't an exact plan");
  });

  it('names the run and warns of a failure, whose details stay out of messages', async () => {
    const { run, puppet, approvePlan } = await start('failer');
    await approvePlan();
    puppet.propose('1', revoke('Broken'));
    await puppet.decision('1');
    puppet.propose('2', TRANSFER);
    const item = await nextRequest(run);

    expect((await read('terminal', item)).text).toMatch(/Broken.*read-only.*Farewell.*on Friday.*Lock him out/s);
    expect((await runAs('ana', 'inbox', '--run', run)).stdout).toContain('Farewell to Jonas');
    for (const way of MESSAGES) {
      const { text } = await read(way, item);
      expect(text).toMatch(/Farewell to Jonas.*An earlier action failed/s);
      expect(text).not.toMatch(/read-only|on Friday|Lock him out/);
    }
  });

  it('shows a finding as text, with Continue and Stop', async () => {
    const { run, puppet, approvePlan } = await start('finder');
    await approvePlan();
    puppet.say({ type: 'finding', title: 'Two accounts', details: 'Which one?', recommendation: 'The older' });
    const item = await nextRequest(run);

    for (const way of TEXT_WAYS)
      expect((await read(way, item)).text).toMatch(/\| Which one\?.*\| The older.*lets finder continue/s);
    for (const way of ['slack', 'phone'] as const) expect((await read(way, item)).text).toMatch(/"Continue".*"Stop"/);
  });
});
