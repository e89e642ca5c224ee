import { afterAll, afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { stringify } from 'yaml';
import { createMandate } from '../../../src/client.ts';
import { cancelStandingRequest } from '../../../src/client/standing-approval.ts';
import { startPageServer, type PageServer } from '../../../src/server/server.ts';
import { describeOnPostgresql } from '../../support/databases.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { createPipelineFolder, ERASURE, type PipelineFolder } from '../../support/named-pipelines.ts';
import { aCondition, aGate, SHORT_PIPELINE } from '../../support/pipelines.ts';
import { tokenFor } from '../../support/tokens.ts';
import { openCli } from '../support/mandate-cli.ts';

const cli = await openCli();
afterAll(() => cli.remove());

const OPERATORS = [{ id: 'olga' }];
const CONFIG = {
  operators: OPERATORS,
  pipelines: [{ name: 'erasure', file: 'flows/erasure.yaml', starters: [{ id: 'sam' }] }],
};
// As an editor on Windows saves it.
const FILES = {
  'mandate.yaml': CONFIG,
  'flows/erasure.yaml': `\uFEFF${stringify(ERASURE).replaceAll('\n', '\r\n')}`,
};

describeOnPostgresql("a laptop, and a web server without the worker's files", (fresh) => {
  let folder: PipelineFolder;
  let mandate: Mandate;
  let server: PageServer;
  const tokens: Record<string, string> = {};
  const laptop = (person: string) => ({
    MANDATE_URL: `http://127.0.0.1:${server.port}`,
    MANDATE_TOKEN: tokens[person]!,
  });

  beforeEach(async () => {
    folder = await createPipelineFolder(FILES);
    const database = await fresh();
    const { url } = database.location as { url: string };
    const env = { MANDATE_CONFIG: folder.config, MANDATE_TRUST_NAMESPACE: 'no', DATABASE_URL: url };
    mandate = await startMandate({ env, roles: ['worker'] });
    await folder.write({ 'flows/erasure.yaml': '' });
    const { client } = mandate;
    const store = await database.open();
    const cancelStandingApproval = (id: string) => cancelStandingRequest(client, id);
    const options = { store, mandate: createMandate(client), cancelStandingApproval, operators: OPERATORS };
    server = await startPageServer(options, '127.0.0.1', 0);
    for (const person of ['sam', 'ana', 'olga']) tokens[person] = await tokenFor(store, person);
  });
  afterEach(async () => {
    await server.close();
    await mandate.stop();
    await folder.remove();
  });

  it('runs a pipeline by name for a starter only', async () => {
    const args = ['run', 'erasure', '--input', 'customer=0', '--json'];

    const ended = await cli.run(args, { env: laptop('sam') });
    const refused = await cli.run(args, { env: laptop('ana') });

    expect(ended).toMatchObject({ exitCode: 0 });
    expect(JSON.parse(ended.stdout.trim().split('\n').at(-1)!)).toMatchObject({
      runId: expect.stringMatching(/^erasure-/),
      requester: 'sam',
      inputs: { customer: 0 },
    });
    expect(refused.exitCode).toBe(2);
  });

  it('prefers a file of that name, but not a folder', async () => {
    await folder.write({
      'a/erasure': { name: 'local', stages: [aCondition('false', [aGate()])] },
      'b/erasure/notes.txt': '',
    });
    const run = (cwd: string, ...args: string[]) =>
      cli.start(['run', 'erasure', '--json', ...args], laptop('olga'), folder.locate(cwd)).ended();

    expect((await run('a')).stdout).toContain('"pipeline":"local"');
    expect((await run('b', '-i', 'customer=0')).stdout).toContain('"pipeline":"erasure"');
  });

  it('schedules a pipeline by name', async () => {
    const args = ['schedule', 'erasure', '--cron', '0 2 1 1 *', '--time-zone', 'UTC', '-i', 'customer=0'];

    const made = await cli.json(args, laptop('olga'));
    await cli.run(['schedule', 'delete', 'erasure'], { env: laptop('olga') });

    expect(made).toMatchObject({ name: 'erasure', pipeline: 'erasure' });
  });

  it("signs a starter's input for any Temporal client", async () => {
    const input = '{"pipeline": "erasure", "inputs": {"customer": 0}}';
    const prove = (id: string) => cli.run(['prove', 'start', id, '-'], { input, env: laptop('sam') });
    const workflowId = `erasure-${server.port}`;

    const args = [JSON.parse((await prove(workflowId)).stdout)];
    const report = await mandate.client.workflow.execute('governedRun', { taskQueue: 'mandate', workflowId, args });

    expect(report).toMatchObject({ status: 'completed', requester: 'sam' });
    expect((await prove('order-17')).exitCode).toBe(2);
  });
});

it('runs a pipeline by name without a server, and says what is wrong with other names', async () => {
  const pipelines = [...CONFIG.pipelines, { name: 'broken', file: 'missing.yaml' }];
  const folder = await createPipelineFolder({ ...FILES, 'mandate.yaml': { ...CONFIG, pipelines } });
  onTestFinished(() => folder.remove());
  const env = { MANDATE_CONFIG: folder.config, MANDATE_DATA: folder.locate('data') };
  const run = (name: string) => cli.start(['run', name, '-i', 'customer=0', '--as', 'sam'], env).ended();

  expect(await run('erasure')).toMatchObject({ exitCode: 0 });
  expect(await run('erasur')).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('Available: erasure.') });
  expect(await run('broken')).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('is disabled') });
});

describe('check and doctor', () => {
  it('report what is wrong with the listed pipelines', async () => {
    const unwatched = { ...SHORT_PIPELINE, actions: ['ledger_done'], runIfAllowed: true };
    const starters = [{ id: 'sam' }, { id: 'typo' }, { group: 'empty' }];
    const folder = await createPipelineFolder({
      'mandate.yaml': {
        workflows: [{ name: 'clerk', taskQueue: 'clerk' }],
        kinds: [{ name: 'pay_invoice', activity: 'pay', taskQueue: 'clerk' }],
        rules: { kinds: 'all' },
        pipelines: [
          { name: 'erasure', file: 'erasure.yaml', starters },
          ...['twice', 'twice', 'missing', 'renamed', 'free', 'fixed', 'clerk', 'bounded', 'ticket', 'coding'].map(
            (name) => ({
              name,
              file: `${name}.yaml`,
              starters: [{ id: 'sam' }],
            }),
          ),
        ],
      },
      'erasure.yaml': ERASURE,
      'twice.yaml': { ...ERASURE, name: 'twice' },
      'renamed.yaml': ERASURE,
      'free.yaml': { ...ERASURE, name: 'free', stages: [aGate({ approvers: [{ id: '{{inputs.note}}' }] })] },
      'clerk.yaml': { ...unwatched, actions: ['pay_invoice'], inputs: ERASURE.inputs },
      'ticket.yaml': { ...unwatched, actions: ['pay_invoice'], name: 'ticket', objective: 'Pay {{run.id}}.' },
      'coding.yaml': {
        name: 'coding',
        stages: [{ kind: 'agent', name: 'fix', agent: { id: 'coder', adapter: 'claude', objective: 'Fix it.' } }],
      },
      'bounded.yaml': { ...unwatched, actions: ['pay_invoice'], name: 'bounded', inputs: { n: { type: 'number' } } },
    });
    onTestFinished(() => folder.remove());
    const settings = { MANDATE_CONFIG: folder.config, MANDATE_TRUST_NAMESPACE: 'no' };
    const mandate = await startMandate({ env: settings, roles: ['worker'] });
    onTestFinished(() => mandate.stop());
    const sam = { id: 'sam', kind: 'person' as const, groups: [], email: null };
    await mandate.store.principals.add(sam, { by: 'root', time: new Date().toISOString() });
    // A running worker would pick up the file.
    await mandate.rest();
    await folder.write({ 'fixed.yaml': { ...ERASURE, name: 'fixed' } });
    const { address, namespace } = mandate;
    const env = { ...settings, MANDATE_DATA: mandate.folder, TEMPORAL_ADDRESS: address, TEMPORAL_NAMESPACE: namespace };

    const findings = await cli.json<{ check: string; detail: string }[]>(['doctor'], env);
    const checked = await cli.run(['check', folder.locate('erasure.yaml')], { env });

    const expected = [
      /the pipeline twice.*more than once/,
      /the pipeline missing.*file not found/,
      /the pipeline renamed.*renamed\.yaml:1/,
      /the pipeline free.*inputs\.note/,
      /the pipeline coding.*stages\[0\]\.agent.*overseer/,
      /erasure include typo/,
      /erasure include the group empty/,
      /fixed is valid here/,
      /clerk has runIfAllowed and takes free text \(note\)/,
      /ticket has runIfAllowed and takes free text \(run\.id\)/,
    ];
    expect(findings.filter(({ check }) => check === 'pipelines').map(({ detail }) => detail)).toEqual(
      expected.map((pattern) => expect.stringMatching(pattern)),
    );
    for (const pattern of expected) expect(checked.stderr).toMatch(pattern);
    expect(checked.exitCode).toBe(0);
  });
});

it.each(['workflow', 'mcp-run'])('finds nothing wrong with the pipeline that the template %s lists', async (name) => {
  const env = { MANDATE_CONFIG: `examples/${name}/mandate.yaml` };

  const findings = await cli.json<{ check: string }[]>(['doctor'], env);

  expect(findings.filter(({ check }) => check === 'pipelines')).toMatchObject([{ status: 'ok' }]);
});

it("warns of a pipeline's unknown channel, and of a route to one that a pipeline owns", async () => {
  const folder = await createPipelineFolder({
    'mandate.yaml': {
      alerts: ['finance', 'log'],
      pipelines: [
        { name: 'erasure', file: 'erasure.yaml', notify: ['finance', 'log'] },
        { name: 'typo', file: 'typo.yaml', notify: ['finanse'] },
      ],
    },
    'erasure.yaml': ERASURE,
    'typo.yaml': { ...ERASURE, name: 'typo' },
  });
  onTestFinished(() => folder.remove());
  const env = { MANDATE_CONFIG: folder.config, MANDATE_NOTIFY_WEBHOOKS: 'finance slack+https://chat.invalid/in' };

  const findings = await cli.json<{ check: string; detail: string }[]>(['doctor'], env);
  const checked = await cli.run(['check', folder.locate('erasure.yaml')], { env });

  const expected = [/the pipeline typo.*finanse is not configured/, /finance belongs to the pipeline erasure/];
  expect(findings.filter(({ check }) => check === 'pipelines').map(({ detail }) => detail)).toEqual(
    expected.map((pattern) => expect.stringMatching(pattern)),
  );
  for (const pattern of expected) expect(checked.stderr).toMatch(pattern);
});
