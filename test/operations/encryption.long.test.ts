import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, inject, it, onTestFinished } from 'vitest';
import { createMandate } from '../../src/client.ts';
import { findFreePorts } from '../../src/dev/temporal-server.ts';
import { openCli } from '../cli/support/mandate-cli.ts';
import { aRequest, ask } from '../support/ask.ts';
import { castVote } from '../support/cast-vote.ts';
import { withDev } from '../support/dev-session.ts';
import { aGate, anAgentStage, aProposal, aRunRequest, DONE } from '../support/pipelines.ts';
import { startReceiver } from '../support/receiver.ts';
import { until } from '../support/until.ts';

const SECRET = 'confidential';
const LOST = 'of-a-key-that-was-lost-1';
const key = (id: string) => `${id}:${randomBytes(32).toString('hex')}`;

it("keeps content out of Temporal's database, while keys are replaced and lost", async () => {
  const receiver = await startReceiver();
  const cli = await openCli(receiver.env);
  onTestFinished(async () => void (await Promise.all([receiver.close(), cli.remove()])));
  const [first, second] = [key('first'), key('second')];
  const title = `${SECRET} ${'ü'.repeat(180)}`;

  const older = await withDev(cli, {}, async ({ client }) => {
    const { workflowId } = await ask(client(), { title: 'from before' });
    await until('the request', async () => (await createMandate(client()).inbox()).length === 1);
    return workflowId;
  });

  const waiting = await withDev(cli, { MANDATE_PAYLOAD_KEYS: first }, async ({ address, client }) => {
    await client().workflow.getHandle(older).signal('approve', 'ana');
    expect(await client(first).workflow.getHandle(older).result()).toMatchObject({ status: 'approved' });

    const mandate = createMandate(client(first));
    const action = { kind: 'webhook', target: { url: `${receiver.url}/ok` }, payload: { body: { text: SECRET } } };
    const acting = anAgentStage([aProposal({ action }), { ...DONE, summary: SECRET }], {
      actions: [{ kind: 'webhook', approval: { approvers: [{ id: 'ana' }], title } }],
    });
    const failing = anAgentStage([], { name: 'fail' });
    failing.agent = { ...failing.agent, id: 'other', command: ['sh', '-c', `echo Error: ${SECRET} >&2; exit 1`] };
    const run = await mandate.start(aRunRequest([acting, aGate({ title }), failing], { name: SECRET }));
    const decided: string[] = [];
    while (decided.length < 2) {
      const { requestId: id } = await until('a request', async () =>
        (await mandate.inbox()).find((each) => !decided.includes(each.requestId)),
      );
      await castVote(mandate, id, { verdict: 'approve', by: 'ana', reason: SECRET });
      decided.push(id);
    }
    const report = await mandate.result(run.runId);
    expect(report.status).toBe('failed');
    expect(JSON.stringify(report)).toContain(`Error: ${SECRET}`);

    const invalid = await client(first).workflow.start('approval', {
      taskQueue: 'mandate',
      workflowId: 'approval/invalid-invalid-invalid',
      args: [{ ...aRequest(), [SECRET]: true }],
    });
    await expect(invalid.result()).rejects.toMatchObject({ cause: { message: expect.stringContaining(SECRET) } });

    const { requestId } = await mandate.ask(aRequest({ title }));
    await until('the request', async () => (await mandate.inbox()).length === 1);
    for (const env of [{}, { MANDATE_PAYLOAD_KEYS: key('first') }]) {
      const { exitCode, stderr } = await cli.run(['reject', requestId, '--as', 'ana', '--reason', 'no'], { env });
      expect({ isRefused: exitCode !== 0, stderr }).toEqual({
        isRefused: true,
        stderr: expect.stringContaining('MANDATE_PAYLOAD_KEYS'),
      });
      expect(await cli.run(['inbox'], { env: { ...env, TEMPORAL_ADDRESS: address } })).toMatchObject({
        exitCode: 2,
        stderr: expect.stringContaining('MANDATE_PAYLOAD_KEYS'),
      });
    }

    const [port] = await findFreePorts(1);
    const codec = cli.start(['codec', '--listen', `127.0.0.1:${port}`], { MANDATE_PAYLOAD_KEYS: first });
    onTestFinished(() => codec.kill());
    const endpoint = `http://127.0.0.1:${port}`;
    await until('the codec', () => fetch(endpoint).then(Boolean, () => false));
    const show = ['workflow', 'show', '--address', address, '-w', `approval/${requestId}`, '--detailed'];
    expect((await execa(inject('temporalBinary'), show)).stdout).not.toContain(SECRET);
    expect((await execa(inject('temporalBinary'), [...show, '--codec-endpoint', endpoint])).stdout).toContain(SECRET);
    return `approval/${requestId}`;
  });

  for (const env of [{}, { MANDATE_PAYLOAD_KEYS: second }, { MANDATE_PAYLOAD_KEYS: key('first') }]) {
    expect(await cli.run(['dev'], { env })).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('key "first"'),
    });
  }

  await withDev(cli, { MANDATE_PAYLOAD_KEYS: `${second},${first}` }, async ({ client }) => {
    await client(first).workflow.getHandle(waiting).signal('approve', { by: 'ben', reason: SECRET });
    expect(await client(second).workflow.getHandle(waiting).result()).toMatchObject({ status: 'approved' });
    await createMandate(client(second)).ask(aRequest({ title }), { requestId: LOST });
    await until('the request', async () => (await createMandate(client(second)).inbox()).length === 1);
    await client().workflow.getHandle(`approval/${LOST}`).terminate();
  });

  const third = `${key('third')},second:lost,first:lost`;
  await withDev(cli, { MANDATE_PAYLOAD_KEYS: third }, async ({ client }) => {
    await until('its cancellation', async () => (await createMandate(client(third)).inbox()).length === 0);
  });

  const files = readdirSync(cli.folder).filter((name) => name.startsWith('temporal.db'));
  const stored = files.map((name) => readFileSync(join(cli.folder, name), 'latin1')).join('');
  expect(stored.includes('from before')).toBe(true);
  expect(stored.match(new RegExp(`[^]{0,80}${SECRET}`, 'g')) ?? []).toEqual([]);
});
