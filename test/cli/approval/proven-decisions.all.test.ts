import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { createPersonalToken } from '../../../src/activities/approval/decision-proof.ts';
import { createMandate, proveDecision, type DecisionAnswer, type InboxItem } from '../../../src/client.ts';
import type { IncomingDecision } from '../../../src/contract/approval/decision.ts';
import { requestIdOf } from '../../../src/contract/ids.ts';
import { openStore } from '../../../src/store/open.ts';
import { updates } from '../../../src/workflows/messages.ts';
import { ask } from '../../support/ask.ts';
import { startClosingServer, type ClosingServer } from '../../support/closing-server.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { until } from '../../support/until.ts';
import { openCli, type Cli } from '../support/mandate-cli.ts';

const BY = { by: 'root', time: new Date().toISOString() };

let silent: ClosingServer;
let mandate: Mandate;
let cli: Cli;
let ana: string;
let ben: string;
beforeAll(async () => {
  silent = await startClosingServer();
  mandate = await startMandate({ roles: ['worker'], env: { MANDATE_TRUST_NAMESPACE: 'no' } });
  cli = await openCli({
    TEMPORAL_ADDRESS: mandate.address,
    TEMPORAL_NAMESPACE: mandate.namespace,
    MANDATE_DATA: mandate.folder,
  });
  for (const id of ['ana', 'ben']) {
    await mandate.store.principals.add({ id, kind: 'person', groups: [], email: null }, BY);
  }
  ana = await aToken('ana');
  ben = await aToken('ben');
});
afterAll(async () => {
  await cli.remove();
  await mandate.stop();
  await silent.close();
});

async function aToken(principal: string, lifeMs = 3_600_000, { tokens } = mandate.store): Promise<string> {
  const { token, id, publicKey } = createPersonalToken();
  const expiresAt = new Date(Date.now() + lifeMs).toISOString();
  await tokens.issueToActivePerson({ id, principal, label: '', publicKey, expiresAt }, BY);
  return token;
}

async function anItem(overrides: Parameters<typeof ask>[1] = {}): Promise<InboxItem> {
  const { workflowId } = await ask(mandate.client, overrides);
  return itemOf(requestIdOf(workflowId));
}

function itemOf(requestId: string): Promise<InboxItem> {
  return createMandate(mandate.client).request(requestId);
}

/** Returns everything about a request that is readable on the server and in the database. */
async function everythingAbout(requestId: string): Promise<string> {
  const handle = mandate.client.workflow.getHandle(`approval/${requestId}`);
  const history = JSON.stringify(await handle.fetchHistory(), (_name, value: unknown) =>
    value instanceof Uint8Array ? Buffer.from(value).toString('utf8') : value,
  );
  const entries = await mandate.store.ledger.listEntries({ run: `approval/${requestId}` });
  return history + JSON.stringify(entries);
}

describe('mandate approve with MANDATE_TOKEN', () => {
  it('reminds an approver of their own vote, and tells a colleague who decided', async () => {
    const { requestId } = await anItem();
    await cli.run(['approve', requestId], { env: { MANDATE_TOKEN: ben } });

    const again = await cli.run(['approve', requestId], { env: { MANDATE_TOKEN: ben } });
    const colleague = await cli.run(['approve', requestId], { env: { MANDATE_TOKEN: ana } });

    expect(again).toMatchObject({ exitCode: 3, stdout: 'You already approved this.' });
    expect(colleague).toMatchObject({ exitCode: 3, stdout: expect.stringMatching(/already approved by ben\.$/) });
  });

  it("decides as the token's owner, without storing or sending the token", async () => {
    const { requestId, digest } = await anItem();

    const ended = await cli.run(['approve', requestId, '--reason', 'read it'], { env: { MANDATE_TOKEN: ana } });
    const again = await cli.run(['approve', requestId, '--json'], { env: { MANDATE_TOKEN: ben } });

    const id = ana.slice(4, 20);
    expect(ended).toMatchObject({ exitCode: 0, stderr: '' });
    expect(ended.stdout).toBe(`Approved by ana: ${(await itemOf(requestId)).title}`);
    expect(JSON.parse(again.stdout)).toMatchObject({ requestId, digest, outcome: 'AlreadyDecided' });
    expect(again.exitCode).toBe(3);
    const { status, votes } = await itemOf(requestId);
    expect({ status, votes }).toMatchObject({ status: 'approved', votes: [{ by: 'ana', reason: 'read it' }] });
    const entries = await mandate.store.ledger.listEntries({ run: `approval/${requestId}`, type: 'approval.decision' });
    expect(entries).toMatchObject([{ body: { by: 'ana', provenBy: { kind: 'token', token: id } } }]);
    expect(await everythingAbout(requestId)).not.toContain(ana.slice(21));
  });

  it('rejects with a token from a file', async () => {
    const { requestId } = await anItem();
    const file = join(cli.folder, 'token');
    await writeFile(file, `${ben}\n`, { mode: 0o600 });

    const rejected = await cli.run(['reject', requestId, '--reason', 'no', '--json'], {
      env: { MANDATE_TOKEN_FILE: file },
    });

    expect(JSON.parse(rejected.stdout)).toMatchObject({ outcome: 'accepted', status: 'rejected' });
    expect(await itemOf(requestId)).toMatchObject({ votes: [{ by: 'ben', reason: 'no' }] });
  });

  it('edits the payload and prints each change', async () => {
    const { requestId, digest } = await anItem({ editable: ['text', 'copies'] });

    const approved = await cli.run(
      ['approve', requestId, '--edit', 'text=On Tuesday = better', '--edit', 'copies=[1, 2]', '--json'],
      { env: { MANDATE_TOKEN: ana } },
    );

    const item = await itemOf(requestId);
    expect(item.action.payload).toEqual({ text: 'On Tuesday = better', copies: [1, 2] });
    expect(item.digest).not.toBe(digest);
    expect(JSON.parse(approved.stdout)).toMatchObject({
      outcome: 'accepted',
      status: 'approved',
      by: 'ana',
      digest: item.digest,
      digests: [digest, item.digest],
      action: item.action,
      changes: { text: { before: 'Ship it on Monday.', after: 'On Tuesday = better' }, copies: { after: [1, 2] } },
    });
  });

  it('edits a nested value, and text that starts with a bracket', async () => {
    const action = { kind: 'update', target: {}, payload: { fields: { stage: 'open', seats: 4 }, subject: 'Renewal' } };
    const { requestId } = await anItem({ action, editable: ['fields.stage', 'subject'] });

    const approved = await cli.run(
      ['approve', requestId, '--edit', 'fields.stage=won', '--edit', 'subject=[Due] Renewal'],
      { env: { MANDATE_TOKEN: ana } },
    );

    expect((await itemOf(requestId)).action.payload).toEqual({
      fields: { stage: 'won', seats: 4 },
      subject: '[Due] Renewal',
    });
    expect(approved.stdout).toContain('Changed fields.stage from "open" to "won".');
  });

  it('keeps text that looks like a number, unless it is written as JSON', async () => {
    const action = { kind: 'refund', target: {}, payload: { amount: '49.00', note: 'hi', count: 1 } };
    const { requestId } = await anItem({ action, editable: ['amount', 'note', 'count'] });

    const approved = await cli.run(
      ['approve', requestId, '--edit', 'amount=50.00', '--edit', 'note={"a":1}', '--edit', 'count=2'],
      { env: { MANDATE_TOKEN: ana } },
    );

    const item = await itemOf(requestId);
    expect(item.action.payload).toEqual({ amount: '50.00', note: { a: 1 }, count: 2 });
    expect(approved.stdout).toContain(
      'Changed amount from "49.00" to "50.00". Changed note from "hi" to {"a":1}. Changed count from 1 to 2.',
    );
  });

  it('refuses to decide about an edited action without a digest', async () => {
    const { requestId, digest } = await anItem({ editable: ['text'], rule: { quorum: 2 } });
    const edited = await cli.run(['approve', requestId, '--edit', 'text=Delete everything.', '--json'], {
      env: { MANDATE_TOKEN: ben },
    });
    const now = (JSON.parse(edited.stdout) as { digest: string }).digest;

    const blind = await cli.run(['approve', requestId], { env: { MANDATE_TOKEN: ana } });
    const late = await cli.run(['approve', requestId, '--digest', digest], { env: { MANDATE_TOKEN: ana } });
    const still = await itemOf(requestId);
    const seen = await cli.run(['approve', requestId, '--digest', now], { env: { MANDATE_TOKEN: ana } });

    expect(blind).toMatchObject({ exitCode: 2, stdout: '' });
    expect(blind.stderr).toContain('was edited. Your decision must name the version that you saw, with --digest.');
    expect(blind.stderr).toContain(`Show the current version and its digest with: mandate inbox ${requestId}`);
    expect(late).toMatchObject({ exitCode: 3, stdout: expect.stringMatching(/^Not approved: .*digest/) });
    expect(still).toMatchObject({ status: 'pending', votes: [{ by: 'ben' }] });
    expect(seen).toMatchObject({
      exitCode: 0,
      stdout: expect.stringMatching(/^Approved/),
    });
  });

  it('explains why a request was refused or terminated', async () => {
    const refused = await ask(mandate.client, { channels: ['pigeon'] });
    await refused.result().catch(() => undefined);
    const terminated = await anItem();
    await mandate.client.workflow.getHandle(`approval/${terminated.requestId}`).terminate('wiped out');

    for (const command of ['inbox', 'approve']) {
      const ended = await cli.run([command, requestIdOf(refused.workflowId)], { env: { MANDATE_TOKEN: ana } });
      expect(ended).toMatchObject({ exitCode: 1, stdout: '' });
      expect(ended.stderr).toMatch(/was refused: channels: the channel pigeon is not configured on the worker; add/);
    }
    const decided = await cli.run(['approve', terminated.requestId], { env: { MANDATE_TOKEN: ana } });
    const { requests } = mandate.store;
    await until(
      'the sweep',
      async () => (await requests.get(terminated.requestId))?.state.question?.approval.endedAtMs,
    );
    const shown = await cli.run(['inbox', terminated.requestId]);
    expect(decided).toMatchObject({ exitCode: 3, stdout: expect.stringMatching(/^Nothing changed: .*cancelled/) });
    expect(shown.stdout).toMatch(/^status +cancelled/m);
    expect(shown.stdout).not.toContain('needed');
  });

  it('is refused with an invalid token or an owner who is not an approver', async () => {
    const { requestId } = await anItem();
    await mandate.store.principals.add({ id: 'eve', kind: 'person', groups: [], email: null }, BY);
    await mandate.store.principals.add({ id: 'left', kind: 'person', groups: [], email: null }, BY);
    const tokens = {
      expired: await aToken('ana', -1_000),
      revoked: await aToken('ana'),
      left: await aToken('left'),
      eve: await aToken('eve'),
      unknown: createPersonalToken().token,
    };
    await mandate.store.tokens.revokeWithSessions(tokens.revoked.slice(4, 20), BY);
    await mandate.store.principals.update('left', { active: false }, BY);

    const decided = await Promise.all(
      Object.values(tokens).map((token) => cli.run(['approve', requestId], { env: { MANDATE_TOKEN: token } })),
    );

    expect(decided.map(({ exitCode }) => exitCode)).toEqual([3, 3, 3, 3, 3]);
    for (const [index, why] of [
      /expired at/,
      /was revoked at/,
      /left was disabled/,
      /eve/,
      /Token .* not found/,
    ].entries()) {
      expect(decided[index]?.stdout).toMatch(new RegExp(`^Not approved: .*${why.source}`));
    }
    expect(await itemOf(requestId)).toMatchObject({ status: 'pending', votes: [] });
  });

  it('is necessary if the namespace is not trusted', async () => {
    const { requestId } = await anItem();

    const { exitCode, stdout } = await cli.run(['approve', requestId, '--as', 'ana']);

    expect(exitCode).toBe(3);
    expect(stdout).toMatch(/^Not approved: .*MANDATE_TOKEN.*mandate prove/);
  });

  it.each([
    [['--as', 'ana'], {}, '--as cannot be used with MANDATE_TOKEN'],
    [['--digest', 'sha256:5'], {}, 'digest: a digest must be sha256: and 64 lower-case hex digits'],
    [['--edit', 'title'], {}, 'is not a change. Use FIELD=VALUE'],
    [['--edit', '=x'], {}, 'is not a change. Use FIELD=VALUE'],
    [['--edit', 'a=1', '--edit', 'a=2'], {}, '--edit changes the field "a" twice'],
    [['--edit', 'a={"b":1,"b":2}'], {}, 'duplicate field "b"'],
    [[], { MANDATE_TOKEN: 'mdt_0123' }, 'MANDATE_TOKEN: must be a complete personal token'],
    [[], { MANDATE_TOKEN_FILE: '/nowhere' }, 'Both MANDATE_TOKEN and MANDATE_TOKEN_FILE are set'],
  ])('refuses %j with %j', async (args, env: Record<string, string>, why) => {
    const { requestId } = await anItem();
    const ended = await cli.run(['approve', requestId, ...args], { env: { MANDATE_TOKEN: ana, ...env } });

    expect(ended).toMatchObject({ exitCode: 2, stdout: '', stderr: expect.stringContaining(why) });
    expect(ended.stderr).not.toContain('mdt_0');
  });
});

describe('mandate run on an embedded server that is not trusted', () => {
  it('accepts decisions at the prompt from the owner of MANDATE_TOKEN', async () => {
    const alone = await openCli({ MANDATE_TRUST_NAMESPACE: 'no' });
    const store = await openStore({ file: join(alone.folder, 'mandate.db') });
    await store.migrate();
    await store.principals.add({ id: 'gus', kind: 'person', groups: [], email: null }, BY);
    const token = await aToken('gus', 3_600_000, store);
    await store.close();

    const run = await alone.run(['run', alone.file('gate.yaml'), '--as', 'gus'], {
      input: 'approve\n',
      env: { MANDATE_TOKEN: token },
    });
    await alone.remove();

    expect(run.stderr).toContain('Approvers must authenticate');
    expect(run.stderr).toContain('approved by gus');
    expect(run.exitCode).toBe(0);
    expect(run.stdout + run.stderr).not.toContain(token.slice(21));
  });
});

describe('mandate prove', () => {
  it('signs a decision that a Temporal client can send', async () => {
    const { requestId, digest } = await anItem({ editable: ['text'] });
    const file = join(cli.folder, 'decision.json');

    const proven = await cli.run(
      ['prove', 'approve', requestId, '--digest', digest, '--reason', 'read it', '--edit', 'text=Later.'],
      // No server and no database are needed.
      { env: { MANDATE_TOKEN: ana, TEMPORAL_ADDRESS: silent.address, MANDATE_DATA: join(cli.folder, 'none') } },
    );
    await writeFile(file, proven.stdout);
    const at = ['--address', mandate.address, '--namespace', mandate.namespace];
    const signal = ['--workflow-id', `approval/${requestId}`, '--name', 'approve', '--input-file', file];
    await execa(inject('temporalBinary'), ['workflow', 'signal', ...at, ...signal]);

    const { status, votes, action } = await until('the request to end', async () => {
      const item = await itemOf(requestId);
      return item.status === 'pending' ? undefined : item;
    });
    expect(status).toBe('approved');
    expect(votes).toMatchObject([{ by: 'ana', reason: 'read it' }]);
    expect(action.payload).toEqual({ text: 'Later.' });
    expect(Object.keys(JSON.parse(await readFile(file, 'utf8')) as object).sort()).toEqual([
      'decisionId',
      'digest',
      'edits',
      'proof',
      'reason',
    ]);
    expect(proven.stderr).toContain('--workflow-id WORKFLOW_ID --name approve');
    expect(proven.stdout + proven.stderr).not.toContain(ana.slice(21));
  });

  it.each([
    [['approve', 'r1', '--digest', 'sha256:5'], 'digest: a digest must be sha256: and 64 lower-case hex digits'],
    [['approve', 'r1'], "required option '--digest <digest>' not specified"],
    [['approve', ' ', '--digest', `sha256:${'5'.repeat(64)}`], 'The request id must not be blank'],
    [['reject', 'r1', '--digest', `sha256:${'5'.repeat(64)}`], "required option '--reason <text>' not specified"],
    [['reject', 'r1', '--digest', `sha256:${'5'.repeat(64)}`, '--reason', ' '], 'a rejection needs a reason'],
    [
      ['reject', 'r1', '--digest', `sha256:${'5'.repeat(64)}`, '--reason', 'x', '--edit', 'a=1'],
      "unknown option '--edit'",
    ],
  ])('refuses %j', async (args, why) => {
    const ended = await cli.run(['prove', ...args], { env: { MANDATE_TOKEN: ana } });

    expect(ended).toMatchObject({ exitCode: 2, stdout: '', stderr: expect.stringContaining(why) });
  });

  it('takes the id of a workflow, and a chosen id without a database', async () => {
    const env = { MANDATE_TOKEN: ana, TEMPORAL_ADDRESS: silent.address, MANDATE_DATA: join(cli.folder, 'none') };

    const args = ['prove', 'approve', 'approval/refund-17', '--digest', `sha256:${'5'.repeat(64)}`];

    const { stdout, stderr } = await cli.run(args, { env });

    expect(JSON.parse(stdout)).toMatchObject({ proof: expect.stringMatching(/^mp1\./) });
    expect(stderr).not.toContain('approval/approval/');
  });

  it('needs a token', async () => {
    const ended = await cli.run(['prove', 'approve', 'r1', '--digest', `sha256:${'5'.repeat(64)}`]);

    expect(ended).toMatchObject({
      exitCode: 2,
      stdout: '',
      stderr: expect.stringContaining('MANDATE_TOKEN is not set'),
    });
  });
});

describe('mandate prove start', () => {
  const YAML =
    'pipeline:\n  name: order\n  stages:\n    - { kind: gate, name: ask, approval: { approvers: [{ id: ana }] } }\n';
  const prove = (workflowId: string, file: string, input = ''): ReturnType<Cli['run']> =>
    cli.run(['prove', 'start', workflowId, file], {
      input,
      env: { MANDATE_TOKEN: ben, TEMPORAL_ADDRESS: silent.address, MANDATE_DATA: join(cli.folder, 'none') },
    });
  const start = (workflowId: string, signed: string) =>
    mandate.client.workflow.start('governedRun', { taskQueue: 'mandate', workflowId, args: [JSON.parse(signed)] });

  it.each(['order 17', 'import-2020-01-31T00:00:00Z'])('proves the requester of the run %s', async (workflowId) => {
    const file = join(cli.folder, 'input.yaml');
    await writeFile(file, `\uFEFF${YAML.replaceAll('\n', '\r\n')}`);

    const { stdout } = await prove(workflowId, file);
    await start(workflowId, stdout);

    const run = await until('the run', () => mandate.store.runs.get(workflowId));
    expect(run).toMatchObject({ isRequesterProven: true, request: { requester: 'ben' } });
  });

  it('replaces an earlier proof, which is refused for another id', async () => {
    const first = await prove('first', '-', YAML);
    const second = await prove('proven-again', '-', first.stdout);

    const refused = await start('third', first.stdout);
    await start('proven-again', second.stdout);

    await expect(refused.result()).rejects.toMatchObject({
      cause: { type: 'InvalidInput', message: expect.stringMatching(/than third\. .*mandate prove start/) },
    });
    expect(await until('the run', () => mandate.store.runs.get('proven-again'))).toMatchObject({
      isRequesterProven: true,
    });
  });

  it.each([
    ['a', 'missing.json', '', 'missing.json: file not found'],
    ['a', '-', '', 'standard input: the input must be one object'],
    ['a', '-', 'name: order\nstages: []', 'this is a pipeline'],
    ['a', '-', '{"pipeline": 1,\n "pipeline": 2}', 'standard input:2:2: '],
    ['a', '-', `${YAML}imputs: {}`, 'standard input:5:1: imputs: unknown field'],
    ['approval/a', '-', YAML, 'is reserved'],
  ])('refuses %s from %s with %j', async (workflowId, file, input, why) => {
    const ended = await prove(workflowId, file, input);

    expect(ended).toMatchObject({ exitCode: 2, stdout: '', stderr: expect.stringContaining(why) });
  });
});

describe('proveDecision', () => {
  it('signs a decision that counts once, for one request', async () => {
    const first = await anItem({ rule: { quorum: 2 } });
    const second = await anItem();
    const decide = (requestId: string, decision: IncomingDecision): Promise<DecisionAnswer> =>
      mandate.client.workflow.getHandle(`approval/${requestId}`).executeUpdate(updates.decide, { args: [decision] });
    const wire = proveDecision(ben, first.requestId, { verdict: 'approve', digest: first.digest });

    expect(await decide(first.requestId, wire)).toEqual({ outcome: 'accepted', status: 'pending' });
    expect(await decide(first.requestId, wire)).toMatchObject({ outcome: 'accepted', status: 'pending' });
    expect(await decide(first.requestId, { ...wire, verdict: 'reject', reason: 'no' })).toMatchObject({
      outcome: 'Invalid',
      message: expect.stringContaining('mandate prove'),
    });
    expect(await decide(second.requestId, wire)).toMatchObject({ outcome: 'Invalid' });
    expect((await itemOf(first.requestId)).votes).toMatchObject([{ by: 'ben', verdict: 'approve' }]);
  });

  it('refuses invalid decisions without showing the token', () => {
    const digest = `sha256:${'5'.repeat(64)}`;

    expect(() => proveDecision(`${ana}x`, 'r1', { verdict: 'approve', digest })).toThrow(
      /^The token must be a complete personal token \(mdt_/,
    );
    expect(() => proveDecision(ana, 'r1', { verdict: 'approve' })).toThrow(/^Cannot sign the decision: digest/);
    expect(() => proveDecision(ana, 'r1', { verdict: 'reject', digest })).toThrow(/reason/);
    expect(() => proveDecision(ana, 'r1', { verdict: 'approve', digest, decisionId: 'auto/1' })).toThrow(/reserved/);
  });
});
