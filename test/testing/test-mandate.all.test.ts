import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, realpath, rm, writeFile } from 'node:fs/promises';
import { homedir, tmpdir } from 'node:os';
import path from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, inject, it, vi } from 'vitest';
import { z } from 'zod';
import { listKindNames } from '../../src/contract/dispatch/kinds.ts';
import { defineKind } from '../../src/kinds/define-kind.ts';
import { replayHistories, type TestMandate, type TestMandateOptions, type TestRunOptions } from '../../src/testing.ts';
import { replayFiles } from '../../src/testing/replay.ts';
import { startWithWorkflows } from '../../src/testing/start.ts';
import { built } from '../cli/support/built.ts';
import { aGate, anAgentStage, aProposal, aRunRequest, DONE } from '../support/pipelines.ts';
import { listProcessesIn } from '../support/processes.ts';
import { until } from '../support/until.ts';

type Stages = Parameters<typeof aRunRequest>[0];
type Approval = Extract<NonNullable<Extract<Stages[number], { kind: 'agent' }>['actions']>[number]['approval'], object>;

const bundle = { codePath: inject('workflowBundle') };
const PAYLOAD_KEYS = `one:${randomBytes(32).toString('hex')}`;
const NEVER_ANSWERS = 13;

const paid: string[] = [];
const receivedCredentials: unknown[] = [];

function createRefundKind(bank: string, credentials: readonly 'BANK_TOKEN'[]) {
  return defineKind({
    target: z.strictObject({ order: z.string() }),
    payload: z.strictObject({ amount: z.number() }),
    undo: 'no',
    credentials,
    summarize: ({ order }, { amount }) => `Refund ${amount} for ${order} at ${bank}`,
    async execute({ target, payload, credentials: given }) {
      paid.push(`${bank} ${target.order} ${payload.amount}`);
      receivedCredentials.push(given);
      if (payload.amount === NEVER_ANSWERS) await new Promise(() => undefined);
      return { happened: { bank } };
    },
  });
}

function aRefund(order: string, approval: Partial<Approval> = {}, amount = 90): Stages[number] {
  const action = { kind: 'refund', target: { order }, payload: { amount } };
  return anAgentStage([aProposal({ action }), DONE], {
    actions: [{ kind: 'refund', approval: { approvers: [{ group: 'finance' }], editable: ['amount'], ...approval } }],
  });
}

function aRun(stages: Stages, options: Partial<TestRunOptions> = {}): TestRunOptions {
  return { pipeline: aRunRequest(stages).pipeline, ...options };
}

function start(options: TestMandateOptions): Promise<TestMandate> {
  return startWithWorkflows({ timeoutSeconds: 120, ...options }, bundle);
}

let folder: string;
let mandate: TestMandate;
/** A second one in the same process, with proofs, encryption and another kind of the same name. */
let strict: TestMandate;

beforeAll(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'mandate-own-tests-'));
  const config = path.join(folder, 'mandate.yaml');
  await writeFile(config, 'approvals: { notify: [slack, ops], requireChannels: { P1: 2 } }');
  // Each of these would fail the start or the tests below.
  vi.stubEnv('MANDATE_CONFIG', path.join(folder, 'missing.yaml'));
  vi.stubEnv('MANDATE_TOKEN', 'invalid');
  vi.stubEnv('BANK_TOKEN', 'of the user');
  const groups = { finance: ['lea', 'tom'] };
  [mandate, strict] = await Promise.all([
    start({
      kinds: { refund: createRefundKind('north', ['BANK_TOKEN']) },
      env: { BANK_TOKEN: 'of the test' },
      groups,
      people: ['ana', 'cto'],
      config,
    }),
    start({
      kinds: { refund: createRefundKind('south', []), payout: createRefundKind('south', ['BANK_TOKEN']) },
      env: { MANDATE_PAYLOAD_KEYS: PAYLOAD_KEYS },
      config: { approvals: { rules: { refund: { maxSeconds: '2d' } } } },
      groups,
      requireProofs: true,
    }),
  ]).finally(() => vi.unstubAllEnvs());
});

afterAll(async () => {
  await Promise.all([mandate.close(), strict.close()]);
  await rm(folder, { recursive: true });
});

describe.concurrent("a test's Mandate", () => {
  it('executes an edited action of its own kind, and saves histories that replay', async () => {
    const run = await mandate.start(aRun([aRefund('A-1')]));
    const request = await run.waitForRequest({ kind: 'refund' });
    expect(request).toMatchObject({ title: 'Refund 90 for A-1 at north', approvers: ['lea', 'tom'] });

    await expect(request.approve('ana')).rejects.toMatchObject({
      name: 'DecisionRefusedError',
      outcome: 'NotAnApprover',
    });
    expect(await request.approve({ by: 'lea', edits: { amount: 9 } })).toMatchObject({ status: 'approved' });

    expect(await run.result()).toMatchObject({ status: 'completed' });
    expect(await run.effects()).toMatchObject([{ status: 'completed', receipt: { bank: 'north' } }]);
    expect(receivedCredentials).toContainEqual({ BANK_TOKEN: 'of the test' });
    expect(paid).toContain('north A-1 9');
    expect(listKindNames()).not.toContain('refund');

    const files = await run.saveHistories(path.join(folder, 'saved'));
    const shown = path.join(folder, 'shown.json');
    const show = [
      'workflow',
      'show',
      '--address',
      mandate.address,
      '--workflow-id',
      run.workflowId,
      '--output',
      'json',
    ];
    await writeFile(shown, (await execa(inject('temporalBinary'), show)).stdout);
    const replayed = await replayFiles([...files, shown], bundle);
    expect(replayed.map(({ workflowType }) => workflowType)).toEqual([
      'governedRun',
      'action',
      'agentRun',
      'governedRun',
    ]);
  });

  it('signs where proofs are required, and replays encrypted histories only with the key', async () => {
    const run = await strict.start(aRun([aRefund('B-1')]));
    const request = await run.waitForRequest();
    const unsigned = await strict.library.decide(request.requestId, { by: 'lea', verdict: 'approve' });
    expect(unsigned.outcome).not.toBe('accepted');
    await request.approve('lea');
    expect(await run.result()).toMatchObject({ status: 'completed', effects: [{ receipt: { bank: 'south' } }] });

    const files = await run.saveHistories(path.join(folder, 'encrypted'));
    await expect(replayFiles(files, bundle)).rejects.toThrow(
      `${files[0]}: Temporal's data is encrypted with the key "one". Add this key to the option "payloadKeys".`,
    );
    expect(await replayFiles(files, bundle, { payloadKeys: PAYLOAD_KEYS })).toHaveLength(3);
  });

  it("gives a kind no credential of the user or of another test's Mandate", async () => {
    const action = { kind: 'payout', target: { order: 'B-2' }, payload: { amount: 1 } };
    const actions = [{ kind: 'payout', approval: { approvers: [{ id: 'lea' }] } }];
    const run = await strict.start(aRun([anAgentStage([aProposal({ action }), DONE], { actions })]));

    await expect(run.waitForRequest()).rejects.toThrow(/without a request\..*is missing BANK_TOKEN/s);
  });

  it('lets the chosen deadline pass, and leaves the others', async () => {
    const branches = [[{ ...aGate({ onTimeout: 'approve' }), name: 'silent' }], [aGate()]];
    const run = await mandate.start(
      aRun([{ kind: 'parallel', name: 'both', branches }], { shortenDeadlines: ['silent'] }),
    );

    const silent = await (await run.waitForRequest({ stage: 'silent' })).waitForEnd();
    expect(silent).toMatchObject({ status: 'expired', default: 'approve' });
    await expect(silent.approve('ana')).rejects.toMatchObject({ outcome: 'TooLate' });
    await expect(run.waitForRequest({ stage: 'aks' })).rejects.toMatchObject({ type: 'InvalidInput' });
    const other = await run.waitForRequest();
    expect(Date.parse(other.deadline) - Date.parse(other.createdAt)).toBe(86_400_000);
    await other.reject({ by: 'ana', reason: 'not today' });
    expect(await run.result()).toMatchObject({ status: 'rejected' });
  });

  it('refuses a pipeline that only its shortened copy would get past the approval rules', async () => {
    const stage = aRefund('B-3', { timeoutSeconds: '3d' });
    const starting = strict.start(aRun([stage], { shortenDeadlines: ['work'] }));

    await expect(starting).rejects.toThrow('must end the request within 172800 seconds');
  });

  it('skips time for one request, with its escalation and reminders in order, and sends nothing', async () => {
    const escalation = [{ afterSeconds: '4h', to: [{ id: 'cto' }] }];
    const run = await mandate.start(aRun([aRefund('A-2', { escalation, rule: { quorum: 2 } })]));
    const request = await run.waitForRequest();

    expect(await request.skipTime('3h')).toMatchObject({ level: 0 });
    expect(await request.skipTime('1h')).toMatchObject({ level: 1, approvers: ['lea', 'tom', 'cto'] });
    await request.approve('cto');
    expect(await request.skipTime('19h')).toMatchObject({ status: 'pending', votes: [{ by: 'cto' }] });
    expect(await request.skipTime('1h')).toMatchObject({ status: 'expired', default: 'reject' });

    await run.result();
    expect(await run.effects()).toMatchObject([{ status: 'expired' }]);
    await expect(request.skipTime('1h')).rejects.toMatchObject({ type: 'InvalidInput' });
    const listSent = () =>
      mandate.notifications.filter(({ subject, channel }) => subject === request.requestId && channel === 'slack');
    await until('two reminders', () => listSent().filter((each) => each.class === 'approval_reminder').length === 2);
  });

  it('throws the error of a failed run instead of waiting, and gives agents an empty home folder', async () => {
    const command = ['sh', '-c', 'echo "home is $HOME" >&2; exit 3'];
    const input = aRunRequest([anAgentStage([], { agent: { id: 'failing', command, objective: 'Fail.' } }), aGate()]);
    await mandate.client.workflow.start('governedRun', { taskQueue: 'mandate', workflowId: 'order-17', args: [input] });
    const run = mandate.getRun('order-17');

    await expect(run.waitForRequest()).rejects.toThrow(/ended \(failed\) without a request\.\nStage work: .*3/);
    const log = await mandate.library.log(run.runId, 'work');
    expect(log).toContain(`home is ${path.dirname(mandate.dataFolder)}`);
    expect(log).not.toContain(`home is ${homedir()}\n`);
  });

  it('throws why a run of a plain client was refused', async () => {
    await mandate.client.workflow.start('governedRun', { taskQueue: 'mandate', workflowId: 'empty', args: [{}] });

    await expect(mandate.getRun('empty').waitForRequest()).rejects.toThrow('pipeline: is missing');
  });

  it.each([
    [{ env: { DATABASE_URL: 'postgres://real' } }, 'cannot set DATABASE_URL'],
    [{ kinds: { webhook: createRefundKind('north', []) } }, 'built-in action kind'],
    [{ config: { approvals: { rules: { refnud: {} } } } }, 'refnud is not an action kind'],
    [{ group: {} }, 'group'],
  ])('refuses mistaken options: %#', async (options, message) => {
    await expect(start(options as TestMandateOptions)).rejects.toThrow(message);
  });
});

it.each(['empty', 'missing'])('fails a replay if the folder is %s', async (name) => {
  await mkdir(path.join(folder, 'empty'), { recursive: true });

  await expect(replayHistories(path.join(folder, name))).rejects.toThrow(
    `No history was found in ${path.join(folder, name)}.`,
  );
});

it('works under node:test, whose process ends by itself', async () => {
  await built();
  const file = path.join(folder, 'gate.test.mjs');
  await writeFile(
    file,
    `
    import assert from 'node:assert/strict';
    import { test } from 'node:test';
    import { startTestMandate } from ${JSON.stringify(new URL('../../dist/testing.js', import.meta.url))};
    test('completes after an approval', async (context) => {
      const mandate = await startTestMandate({ people: ['ana'], timeoutSeconds: 120 });
      context.after(() => mandate.close());
      const run = await mandate.start(${JSON.stringify(aRun([aGate()]))});
      await (await run.waitForRequest()).approve('ana');
      assert.equal((await run.result()).status, 'completed');
    });`,
  );

  const { stdout } = await execa(process.execPath, ['--test', '--test-reporter=tap', file], { cwd: folder });

  expect(stdout).toMatch(/^ *ok 1 - completes after an approval$/m);
});

it('leaves no process and no data if the process of a test is killed', async () => {
  await built();
  const cwd = await realpath(await mkdtemp(path.join(folder, 'killed-')));
  const agent = { id: 'waiting', command: ['sh', '-c', 'touch started; sleep 600'], objective: 'Wait.' };
  const program = `
    const { startTestMandate } = await import(${JSON.stringify(new URL('../../dist/testing.js', import.meta.url))});
    const mandate = await startTestMandate({ timeoutSeconds: 120 });
    await mandate.start(${JSON.stringify(aRun([anAgentStage([], { agent })]))});
    console.log(mandate.dataFolder);`;
  const child = execa(process.execPath, ['--input-type=module', '--eval', program], { cwd, reject: false });
  try {
    await until('the agent', () => existsSync(path.join(cwd, 'started')) || child.exitCode !== null);
    expect(listProcessesIn(cwd).map(({ command }) => command)).toContainEqual(expect.stringContaining('start-dev'));
  } finally {
    child.kill('SIGKILL');
  }
  const { stdout: dataFolder } = await child;

  expect(dataFolder).toContain('mandate-testing-');
  await until('the end of all processes', () => listProcessesIn(cwd).length === 0);
  await until('the removal of the data', () => !existsSync(dataFolder));
});

it('closes while an effect hangs and the test waits, and removes its data', async () => {
  const run = await mandate.start(aRun([aRefund('A-3', {}, NEVER_ANSWERS)]));
  await (await run.waitForRequest()).approve('tom');
  await until('the effect', () => paid.includes(`north A-3 ${NEVER_ANSWERS}`));
  const waits = Promise.allSettled([run.result(), mandate.client.workflow.getHandle(run.workflowId).result()]);

  await mandate[Symbol.asyncDispose]();

  expect(await waits).toMatchObject([
    { reason: { message: 'The test has closed its Mandate.' } },
    { status: 'rejected' },
  ]);
  expect(existsSync(path.dirname(mandate.dataFolder))).toBe(false);
});
