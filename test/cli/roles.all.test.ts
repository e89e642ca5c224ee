import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createPersonalToken } from '../../src/activities/approval/decision-proof.ts';
import { createMandate } from '../../src/client.ts';
import { signRequest } from '../../src/client/sign-request.ts';
import { aRequest } from '../support/ask.ts';
import { aDispatch } from '../support/dispatches.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { aGate, aRunRequest } from '../support/pipelines.ts';
import { until, within } from '../support/until.ts';
import { openCli, type Cli } from './support/mandate-cli.ts';
import { withVersion } from '../support/with-version.ts';

const BY = { by: 'root', time: new Date().toISOString() };
const INPUT = aRunRequest([aGate()]);
const DISPATCH = aDispatch('https://example.org');

type Role = 'auditor' | 'person' | 'operator';

let mandate: Mandate;
let cli: Cli;
const tokens = { auditor: '', person: '', operator: '' };
let agentKey: string;
beforeAll(async () => {
  cli = await openCli();
  const config = join(cli.folder, 'mandate.json');
  await writeFile(config, JSON.stringify({ operators: [{ id: 'operator' }], auditors: [{ id: 'auditor' }] }));
  await writeFile(join(cli.folder, 'pipeline.json'), JSON.stringify(INPUT.pipeline));
  await writeFile(join(cli.folder, 'rules.yaml'), withVersion('ask: [npm publish]\n'));
  mandate = await startMandate({ roles: ['worker'], env: { MANDATE_TRUST_NAMESPACE: 'no', MANDATE_CONFIG: config } });
  for (const id of ['ana', 'ben', 'auditor', 'person', 'operator'])
    await mandate.store.principals.add({ id, kind: 'person', groups: [], email: null }, BY);
  for (const principal of ['auditor', 'person', 'operator'] as const) {
    const { token, id, publicKey } = createPersonalToken();
    const expiresAt = new Date(Date.now() + 3_600_000).toISOString();
    await mandate.store.tokens.issueToActivePerson({ id, principal, label: '', publicKey, expiresAt }, BY);
    tokens[principal] = token;
  }
  agentKey = /mdk_[\w-]+/.exec((await run('keys create bot', { MANDATE_TOKEN: tokens.operator })).stdout)?.[0] ?? '';
  await as('operator').start(INPUT, { runId: 'open' });
  await until('the run', () => mandate.store.runs.has('open'));
});
afterAll(async () => {
  await cli.remove();
  await mandate.stop();
});

const as = (role: Role) => createMandate(mandate.client, { token: tokens[role] });

function run(command: string, env: Record<string, string>): ReturnType<Cli['run']> {
  const words = command.split(' ').map((word) => (/\.(json|yaml)$/.test(word) ? join(cli.folder, word) : word));
  const where = { TEMPORAL_ADDRESS: mandate.address, TEMPORAL_NAMESPACE: mandate.namespace };
  return cli.run(words, { env: { ...where, MANDATE_DATA: mandate.folder, ...env } });
}

// In an order in which an operator's commands succeed.
const FOR_OPERATORS = [
  'run pipeline.json --detach',
  'schedule set pipeline.json --cron @yearly --name yearly',
  'schedule pause yearly',
  'schedule resume yearly',
  'schedule delete yearly',
  'standing grant --kind ledger_done --target item=one --agent bot --max-uses 1 --expires 1h --approver ana --reason r',
  'agents promote bot T3 --approver ana --reason r',
  'agents revoke other --reason r',
  'pause open',
  'resume open',
  'cancel open',
  'pause --agent other',
  'executor start',
  'limits reset',
  'apply rules.yaml',
  'people add carl',
  'people disable carl',
  'tokens create ben',
  'keys create other-bot',
  'prune',
  'stop-all --reason r',
  'start-again',
];

describe('an auditor who was an approver', () => {
  it.each(['take-back', 'ask-again'])('is refused by mandate %s', async (command) => {
    const { exitCode, stdout } = await run(`${command} 0123456789abcdef`, { MANDATE_TOKEN: tokens.auditor });

    expect({ exitCode, stdout }).toEqual({ exitCode: 3, stdout: expect.stringContaining('read-only') });
  });
});

describe('a plain client', () => {
  it.each([
    ['governedRun', 'plain', INPUT, 'auditor'],
    ['governedRun', 'plain-2', INPUT, 'person'],
    ['approval', 'approval/plain', aRequest(), 'auditor'],
    ['approval', 'approval/plain-2', aRequest({ run: 'open' }), 'person'],
    ['action', `action/${DISPATCH.draftId}`, DISPATCH, 'person'],
  ] as const)('cannot start %s as %s with a proof of too few rights', async (type, workflowId, input, role) => {
    const args = [signRequest(tokens[role], workflowId, input)];

    const result = mandate.client.workflow.execute(type, { taskQueue: 'mandate', workflowId, args });

    await expect(within('the refusal', result)).rejects.toMatchObject({ cause: { type: 'NotAllowed' } });
  });

  it('cannot name an auditor as the requester of a run, which operators are told', async () => {
    const args = [{ ...INPUT, requester: 'auditor' }];

    const result = mandate.client.workflow.execute('governedRun', { taskQueue: 'mandate', workflowId: 'named', args });

    await expect(within('the refusal', result)).rejects.toMatchObject({ cause: { type: 'NotAllowed' } });
    const entries = await mandate.store.ledger.listEntries({ run: 'operators', type: 'message.refused' });
    expect(entries.at(-1)?.body).toMatchObject({ reason: expect.stringContaining('Run named: ') });
  });
});

it('lets a person ask for a decision', async () => {
  const { requestId } = await as('person').ask(aRequest());

  expect(await as('person').request(requestId)).toMatchObject({ status: 'pending', requester: 'person' });
});

it('has a worker refuse the change of a schedule on a machine without the database', async () => {
  const elsewhere = { MANDATE_DATA: join(cli.folder, 'none') };

  for (const env of [{ MANDATE_TOKEN: tokens.auditor }, { MANDATE_AGENT_KEY: agentKey }])
    expect(await run('schedule delete yearly', { ...elsewhere, ...env })).toMatchObject({ exitCode: 3 });
});

it.each([
  'revoke open',
  'redirect open --objective other',
  'executor stop',
  'standing withdraw 0123456789abcdef --reason r',
  'people change ana --group owners',
  'people link ana ana --github',
  'people phone ana --remove',
  'tokens revoke 0123456789abcdef',
  'keys revoke 0123456789abcdef',
  'restored --accept',
])('refuses an auditor and a person: mandate %s', async (command) => {
  for (const MANDATE_TOKEN of [tokens.auditor, tokens.person])
    expect(await run(command, { MANDATE_TOKEN })).toMatchObject({ exitCode: 3 });
});

it.each(FOR_OPERATORS)('lets only operators run: mandate %s', async (command) => {
  const auditor = await run(command, { MANDATE_TOKEN: tokens.auditor });
  const person = await run(command, { MANDATE_TOKEN: tokens.person });
  // Anyone who reaches Temporal can start a run, with an unproven requester.
  const agent = command.startsWith('run ') ? undefined : await run(command, { MANDATE_AGENT_KEY: agentKey });
  const operator = await run(command, { MANDATE_TOKEN: tokens.operator });

  expect(auditor.exitCode).toBe(3);
  expect(auditor.stdout + auditor.stderr).toEqual(expect.stringContaining('read-only'));
  expect(person.exitCode).toBe(3);
  expect(person.stdout + person.stderr).toEqual(expect.stringContaining('Only operators'));
  expect(agent?.exitCode).not.toBe(0);
  expect(operator).toMatchObject({ exitCode: 0 });
});
