import { randomUUID } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createPersonalToken } from '../../../src/activities/approval/decision-proof.ts';
import { createReadActivities } from '../../../src/activities/read-activities.ts';
import { createMandate, type InboxItem, type InboxRow } from '../../../src/client.ts';
import { ToolCall } from '../../../src/contract/call/call.ts';
import { openStore } from '../../../src/store/open.ts';
import { anAgentCall } from '../../support/agent-call-request.ts';
import { aRequest } from '../../support/ask.ts';
import { createCallsOn } from '../../support/call-deps.ts';
import { castVote } from '../../support/cast-vote.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { until } from '../../support/until.ts';
import { bareEnvironment, openCli, type Cli } from '../support/mandate-cli.ts';
import { answerInTerminal, HAS_TERMINAL } from '../support/narrow-terminal.ts';

let mandate: Mandate;
let cli: Cli;
let first: string;
let second: string;
beforeAll(async () => {
  mandate = await startMandate();
  cli = await openCli({ TEMPORAL_ADDRESS: mandate.address, TEMPORAL_NAMESPACE: mandate.namespace });
  const client = createMandate(mandate.client);
  const approvers = [{ id: 'ana', groups: ['legal'] }];
  first = (await client.ask(aRequest({ title: 'Pay the invoice', priority: 'P0', run: 'run-1', approvers }))).requestId;
  second = (await client.ask(aRequest({ title: 'Send a note', approvers: [{ id: 'ben' }], editable: ['text'] })))
    .requestId;
  await until('both', async () => (await client.inbox()).length === 2);
});
afterAll(async () => {
  await mandate.stop();
  await cli.remove();
});

const idsOf = (rows: InboxRow[]): string[] => rows.map(({ requestId }) => requestId);

describe('mandate inbox', () => {
  it('lists open requests, most urgent first', async () => {
    const { stdout, exitCode } = await cli.run(['inbox']);
    const rows = await cli.json<InboxRow[]>(['inbox']);

    expect(exitCode).toBe(0);
    expect(stdout.indexOf('Pay the invoice')).toBeGreaterThan(0);
    expect(stdout.indexOf('Send a note')).toBeGreaterThan(stdout.indexOf('Pay the invoice'));
    expect(rows[0]).toMatchObject({
      requestId: first,
      runId: 'run-1',
      title: 'Pay the invoice',
      kind: 'note',
      digest: expect.stringMatching(/^sha256:/),
      priority: 'P0',
      createdAt: expect.any(String),
      deadline: expect.any(String),
      onTimeout: 'reject',
      needs: { approvals: 1 },
      votes: [],
      overdue: false,
    });
  });

  it('reports further requests above the limit', async () => {
    const { stdout, stderr } = await cli.run(['inbox', '--limit', '1']);

    expect(stdout).toContain('Pay the invoice');
    expect(stdout).not.toContain('Send a note');
    expect(stderr).toMatch(/^Showing the 1 most urgent requests\. Use --limit for more/);
  });

  it('filters by person, group, run and priority', async () => {
    expect(idsOf(await cli.json(['inbox', '--for', 'ben']))).toEqual([second]);
    expect(idsOf(await cli.json(['inbox', '--group', 'legal', '--priority', 'P0', '--run', 'run-1']))).toEqual([first]);
    const { stdout } = await cli.run(['inbox', '--overdue']);
    expect(stdout).toBe('No open requests match these options. List all open requests with: mandate inbox');
  });

  it('shows all details of one request', async () => {
    const { stdout } = await cli.run(['inbox', second]);

    expect(stdout).toMatch(/^title +Send a note$.*^request +\S+$/ms);
    expect(stdout).toMatch(/Ship it on Monday\./);
    expect(await cli.json(['inbox', second])).toMatchObject({ requestId: second, action: { kind: 'note' } });
  });

  it('shows why the last decision was refused', async () => {
    const handle = mandate.client.workflow.getHandle(`approval/${second}`);
    await handle.signal('approve', { by: 'ben', reson: 'read it' });

    const shown = await until('the refusal', async () =>
      /^refused .*$/m.exec((await cli.run(['inbox', second])).stdout)?.at(0),
    );
    expect(shown).toMatch(/^refused +the last decision was refused: .*reson: unknown field/);
  });
});

describe('mandate approve --session', () => {
  it('allows a call of a coding agent until its session ends', async () => {
    const { requestId } = await createMandate(mandate.client).ask(anAgentCall());

    const { stdout } = await cli.run(['approve', requestId, '--session', '--as', 'ana']);

    expect(stdout).toContain('until its session ends');
    expect(stdout).not.toContain('allowed_for');
    const { action, status } = await cli.json<InboxItem>(['inbox', requestId]);
    expect(status).toBe('approved');
    expect(action.payload).toMatchObject({ allowed_for: 'claude/3f2a1b9c-7d4e' });
  });

  it('is refused for other requests', async () => {
    const { stderr, exitCode } = await cli.run(['approve', second, '--session', '--as', 'ben']);

    expect(exitCode).toBe(2);
    expect(stderr).toContain('--session only works for a coding agent');
  });
});

describe('a tool call', () => {
  it('shows its change, the other calls and that it waits for the agent; its session shows the result', async () => {
    const calls = createCallsOn(mandate);
    const attempt = randomUUID();
    const input = { path: 'cart.ts', oldText: 'tax = 19', newText: 'tax = 7' };
    const send = async (tool: string, more: object = {}): Promise<string> =>
      (await calls.govern('support', ToolCall.parse({ session: 'chat 1', tool, input, ...more }))).id ?? '';
    const client = createMandate(mandate.client);
    const approve = async (id: string): Promise<void> => {
      await until('the request', async () => (await client.inbox()).some(({ requestId }) => requestId === id));
      await castVote(client, id, { by: 'ana', verdict: 'approve' });
      await until('the approval', async () => (await client.request(id)).status === 'approved');
    };
    const [done, waiting] = [await send('lint'), await send('edit')];
    await approve(done);
    await approve(waiting);
    await send('lint', { attempt, waitSeconds: 50 });
    await calls.report('support', done, { attempt, outcome: 'happened', result: { warnings: 3 } });

    const { stdout } = await cli.run(['inbox', waiting]);

    expect(stdout).toMatch(/^call +Edit\n.*cart\.ts.*^change +\| -tax = 19\n +\| \+tax = 7$/ms);
    expect(stdout).toMatch(/mandate show 'support\/chat 1'.*Approved, .*Other calls.*Lint/s);
    expect((await cli.run(['show', 'support/chat 1'])).stdout).toMatch(/executed after approval .*\{"warnings":3\}/);
  });
});

describe('mandate inbox --mine', () => {
  it('uses the owner of MANDATE_TOKEN in the database', async () => {
    const store = await openStore({ file: join(cli.folder, 'mandate.db') });
    await store.migrate();
    await store.close();
    await cli.json(['people', 'add', 'ana']);
    const { token } = await cli.json<{ token: string }>(['tokens', 'create', 'ana']);

    expect(idsOf(await cli.json(['inbox', '--mine'], { MANDATE_TOKEN: token }))).toEqual([first]);
  });

  it('is refused if the database does not know the token', async () => {
    const { token, id } = createPersonalToken();
    const mine = (env: Record<string, string>) =>
      cli.run(['inbox', '--mine'], { env: { MANDATE_TOKEN: token, ...env } });

    const unknown = await mine({ MANDATE_DATA: join(cli.folder, 'none') });

    expect(unknown).toMatchObject({ exitCode: 2, stdout: '' });
    expect(unknown.stderr).toContain(
      `The token ${id} in MANDATE_TOKEN is not in this database. Use --for PERSON instead of --mine.\n  To use --mine, set MANDATE_DATA or DATABASE_URL to the database that has the token.`,
    );
  });
});

const REFUND_RULES = `version: 2
deny:
  - { tool: refund, when: input.amount > 90000, because: that is more than the order cost }
allow:
  - { tool: refund, when: input.amount <= 5000 }
ask:
  - tool: refund
    when: input.amount > 5000
    title: Refund {{ input.amount }} for order {{ input.order }}
    editable: [amount]
    show:
      Amount: { money: input.amount, currency: EUR, cents: true }
      Total: { money: context.total, currency: EUR, cents: true }
`;

describe('a refund in cents', () => {
  let calls: ReturnType<typeof createCallsOn>;
  beforeAll(async () => {
    const file = join(cli.folder, 'refunds.yaml');
    await writeFile(file, REFUND_RULES);
    calls = createCallsOn(mandate, file);
  });

  async function refund(session: string, input: object, more: object = {}): Promise<string> {
    const call = { session, tool: 'refund', input: { order: session, ...input }, context: { total: 77700 } };
    const { id = '', status } = await calls.govern('shop', ToolCall.parse({ ...call, attempt: randomUUID(), ...more }));
    if (status === 'waiting')
      await until('the request', async () => (await mandate.store.requests.get(id))?.state.question);
    return id;
  }
  const print = async (...args: string[]): Promise<string> => (await cli.run(args)).stdout;

  it('is shown as money, also in the warning about a duplicate', async () => {
    await refund('A-1', { amount: 24900, reason: 'wet box' }, { remarks: ['reason'] });
    const id = await refund('A-1', { amount: 24900, reason: 'damaged items' }, { remarks: ['reason'] });

    const text = await print('inbox', id);

    expect(text).toMatch(/^call +Refund 249.00 EUR for order A-1\narguments +Amount: 249.00 EUR/);
    expect(text).toMatch(/^warning .*Refund 249.00 EUR for order A-1/m);
    expect(text).toContain('--edit amount=24900 means 249.00 EUR');
  });

  it('has formatted facts, except through Temporal', async () => {
    const request = await refund('A-2', { amount: 24900 });

    const direct = await createReadActivities(mandate).readCallDisplay({ request });

    expect(direct.request?.facts).toMatchObject([{ label: 'Total', text: '777.00 EUR' }]);
    const text = await print('inbox', request);
    expect(text).toContain('Refund 249.00 EUR');
    expect(text).not.toMatch(/\b777\.?00\b/);
  });

  it('is approved in one line that shows what an edit amounts to', async () => {
    const id = await refund('A-3', { amount: 24900 });

    expect(await print('approve', id, '--as', 'ana', '--edit', 'amount=100', '--unseen')).toBe(
      'Approved by ana: Refund 1.00 EUR for order A-3 (edited). Changed Amount from 249.00 EUR to 1.00 EUR.',
    );
  });

  it.runIf(HAS_TERMINAL)('is only edited in a terminal once the approver has confirmed the unit', async () => {
    const id = await refund('A-30', { amount: 24900 }, { context: {} });
    const temporal = { TEMPORAL_ADDRESS: mandate.address, TEMPORAL_NAMESPACE: mandate.namespace };
    const env = { ...bareEnvironment(cli.folder), ...temporal };
    const edit = (amount: number, answer: string) =>
      answerInTerminal(['approve', '--as', 'ana', '--edit', `amount=${amount}`, '--', id], answer, env);

    expect(await edit(60, '')).toMatch(/Change amount from 24900 to 60\?[^]*Nothing was approved/);
    expect(await edit(6000, 'y')).toContain('Refund 60.00 EUR');
  });

  it('is not approved while another field quotes the old amount, unless the approver keeps that', async () => {
    const id = await refund('A-31', { amount: 31500, note: 'We will refund 315.00 EUR.' }, { context: {} });
    const approve = (...more: string[]) =>
      cli.run(['approve', '--as', 'ana', '--edit', 'amount=6000', ...more, '--', id]);

    expect((await approve()).stderr).toContain('note still has “315.00”');
    expect((await approve('--keep-old-values')).stdout).toContain('Refund 60.00 EUR');
  });

  it('needs no confirmation of unseen facts if its context is empty', async () => {
    const id = await refund('A-9', { amount: 24900 }, { context: {} });

    expect(await print('approve', id, '--as', 'ana')).toContain('Approved by ana');
  });

  it('is rejected in one line', async () => {
    const id = await refund('A-4', { amount: 24900 });

    expect(await print('reject', id, '--as', 'ana', '--reason', 'no')).toBe(
      'Rejected by ana: Refund 249.00 EUR for order A-4',
    );
  });

  it('is listed in its session when it is denied, runs, or gets the first result', async () => {
    const attempt = randomUUID();
    const id = await refund('A-5', { amount: 4000 }, { attempt, callId: 'first' });
    await calls.report('shop', id, { attempt, outcome: 'happened', result: 'paid' });
    // Neither a replay of the first call nor a retry of the second is another duplicate.
    for (const callId of ['first', 'second', 'second']) await refund('A-5', { amount: 4000 }, { callId });
    await refund('A-5', { amount: 99900 });

    const text = await print('show', 'shop/A-5');

    expect(text.match(/duplicate, got the first result +Refund 40.00 EUR.*paid/g)).toHaveLength(1);
    expect(text).toMatch(/denied .*Refund 999.00 EUR/);
    expect(await print('show', id)).toMatch(/^call +Refund 40.00 EUR/);
    expect(await cli.json(['show', 'shop/A-5'])).toMatchObject({
      calls: [{ result: 'denied' }, { result: 'allowed' }],
    });
  });
});
