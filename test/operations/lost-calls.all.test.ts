import { randomUUID } from 'node:crypto';
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { CallAnswer, type ToolCallInput } from '../../src/contract/call/call.ts';
import type { Gap } from '../../src/contract/global-stop.ts';
import { openCli, type Cli, type Running } from '../cli/support/mandate-cli.ts';
import { until } from '../support/until.ts';
import { withVersion } from '../support/with-version.ts';

let cli: Cli;
let elsewhere: string;
let dev: Running;
let access: { url: string; key: string };

beforeEach(async () => {
  elsewhere = await mkdtemp(join(tmpdir(), 'mandate-lost-calls-'));
  const rules = join(elsewhere, 'mandate.rules.yaml');
  await writeFile(rules, withVersion('approvers: [ana]\nallow: [{ tool: pay }]'));
  cli = await openCli({ MANDATE_RULES: rules });
  await start();
});
afterEach(async () => {
  await stop();
  await Promise.all([cli.remove(), rm(elsewhere, { recursive: true })]);
});

async function start(): Promise<void> {
  dev = cli.start(['dev']);
  await dev.sees(/Ready\. Stop with Ctrl-C/);
  access = await cli.json(['keys', 'create', 'support']);
}

async function stop(): Promise<void> {
  dev.kill('SIGTERM');
  await dev.ended();
}

async function run(...args: string[]): Promise<string> {
  const ended = await cli.run(args);
  expect(ended).toMatchObject({ exitCode: 0 });
  return ended.stdout;
}

async function post(path: string, body: object): Promise<unknown> {
  const request = { method: 'POST', headers: { authorization: `Bearer ${access.key}` }, body: JSON.stringify(body) };
  return until('an answer', async () => {
    const response = await fetch(`${access.url}/api/calls${path}`, request);
    return response.status !== 503 && response.json();
  });
}

const aCall = (tool: string): ToolCallInput => ({ session: 'chat', tool, input: { order: randomUUID() } });

/** Makes a call, and reports its effect if it may run. */
async function call(given: ToolCallInput): Promise<CallAnswer & { id: string }> {
  const attempt = randomUUID();
  const answer = CallAnswer.parse(await post('', { ...given, attempt }));
  if (answer.status === 'run') await post(`/${answer.id}/outcome`, { attempt, outcome: 'happened' });
  return { id: '', ...answer };
}

async function resume(): Promise<void> {
  for (let step = 0; step < 3; step += 1) await run('start-again', '--reason', 'restored');
}

it('repeats no payment unasked after the loss of both databases', async () => {
  const [waiting, approved, allowed] = [aCall('refund'), aCall('refund'), { ...aCall('pay'), key: 'invoice-7' }];
  const [waitingId, approvedId] = [(await call(waiting)).id, (await call(approved)).id];
  await run('approve', approvedId, '--as', 'ana');
  const { createdAt } = await cli.json<{ createdAt: string }>(['backup', join(elsewhere, 'backup')]);
  await run('approve', waitingId, '--as', 'ana');
  for (const each of [waiting, approved, allowed]) expect(await call(each)).toMatchObject({ status: 'run' });
  await stop();
  await cli.remove();

  expect(await run('restore', join(elsewhere, 'backup'))).toMatch(new RegExp(`^gap +${createdAt} to `, 'm'));
  await rm(join(cli.folder, 'temporal.db'));
  await start();
  const { gap } = await cli.json<{ gap: Gap }>(['restored', '--accept']);
  expect(gap.from).toBe(createdAt);
  expect(await cli.json(['inbox', waitingId])).toMatchObject({ title: expect.stringMatching(/^May have happened/) });
  for (const id of [waitingId, approvedId])
    await until('the sweep', async () =>
      (await run('ledger', 'export'))
        .split('\n')
        .some((entry) => entry.includes(`"draftId":"${id}"`) && entry.includes('The request was cancelled')),
    );
  await resume();

  for (const command of ['restored', 'status', 'doctor']) {
    const { exitCode, stdout } = await cli.run([command]);
    expect(command).toEqual(command);
    expect(exitCode).toEqual(command === 'restored' ? 3 : 1);
    expect(stdout).toEqual(expect.stringContaining(gap.until));
  }
  expect(await call(allowed)).toMatchObject({ status: 'waiting' });
  expect(await cli.run(['restored', '--close-gap'])).toMatchObject({ exitCode: 2 });
  expect(await cli.json(['restored', '--close-gap', '--reason', 'read the statement'])).toMatchObject({
    closedGap: gap,
  });
  expect(await call(aCall('pay'))).toMatchObject({ status: 'run' });

  // The successors are held, although the gap is closed. Only one of them needs an approval.
  await run('approve', (await call(waiting)).id, '--as', 'ana');
  for (const [each, outcome, status] of [
    [waiting, 'happened', 'done'],
    [approved, 'did-not-happen', 'run'],
  ] as const) {
    const held = await call(each);
    expect(held).toMatchObject({ status: 'waiting', message: expect.stringContaining('until an operator') });
    await run('reconcile', held.id, outcome);
    expect(await call(each)).toMatchObject({ status });
  }
  await run('ledger', 'verify');
});

it('restores rejections from a Temporal that has survived, and opens no gap', async () => {
  const [before, after] = [aCall('refund'), aCall('refund')];
  await call(before);
  await run('backup', join(elsewhere, 'backup'));
  const ids = [(await call(before)).id, (await call(after)).id];
  for (const id of ids) await run('reject', id, '--as', 'ana', '--reason', 'fraud');
  await stop();
  for (const name of await readdir(cli.folder)) if (name.startsWith('mandate.db')) await rm(join(cli.folder, name));

  expect(await run('restore', join(elsewhere, 'backup'))).toMatch(/^gap +none/m);
  await start();
  await until(
    'both rejections',
    async () => (await cli.json<{ workflows: unknown[] }>(['restored'])).workflows.length === 2,
  );
  expect(await cli.json(['restored', '--accept'])).not.toHaveProperty('gap');
  await resume();

  for (const each of [before, after])
    expect(await call(each)).toMatchObject({ status: 'rejected', message: expect.stringContaining('ana: fraud') });
  expect(await call(aCall('pay'))).toMatchObject({ status: 'run' });
  await run('ask-again', ids[1] ?? '', '--as', 'ana');
  expect(await call(after)).toMatchObject({ status: 'waiting' });
  await run('ledger', 'verify');
});

it('lets no agent pay that was denied or paused after the backup, and names what it cannot know', async () => {
  const [denied, paused] = [access, await cli.json<typeof access>(['keys', 'create', 'billing'])];
  await run('people', 'add', 'ben');
  await run('backup', join(elsewhere, 'backup'));
  await writeFile(join(elsewhere, 'deny.yaml'), withVersion('deny: [{ tool: pay }]'));
  await run('apply', join(elsewhere, 'deny.yaml'), '--agent', 'support');
  await run('pause', '--tool', 'pay', '--agent', 'billing', '--reason', 'fraud');
  await run('people', 'disable', 'ben');
  await run('agents', 'revoke', 'other', '--reason', 'fraud');
  await stop();
  const stoppedAt = new Date().toISOString();
  await run('pause', '--tool', 'mail');
  for (const name of await readdir(cli.folder)) if (name.startsWith('mandate.db')) await rm(join(cli.folder, name));

  expect(await run('restore', join(elsewhere, 'backup'))).toMatch(/^access and rules +as of \d/m);
  dev = cli.start(['dev']);
  await dev.sees(/Ready\. Stop with Ctrl-C/);
  const { url } = await cli.json<typeof access>(['keys', 'create', 'free']);
  const listed = await until('the restrictions', async () => {
    const text = await run('restored', '--accept');
    return text.includes('agent other is revoked') && text;
  });
  for (const line of ['applied for support', 'pause of pay by agent billing', 'ben is disabled'])
    expect(listed).toContain(line);
  expect(/^Access and rule changes made after (\S+) may be missing/m.exec(listed)?.[1]?.localeCompare(stoppedAt)).toBe(
    -1,
  );
  await resume();

  access = { ...denied, url };
  expect(await call(aCall('pay'))).toMatchObject({ status: 'denied' });
  access = { ...paused, url };
  expect(await call(aCall('pay'))).toMatchObject({ status: 'waiting' });
  await run('ledger', 'verify');
});
