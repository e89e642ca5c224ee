import { existsSync, readdirSync } from 'node:fs';
import { mkdtemp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { openCli, type Cli } from '../support/mandate-cli.ts';

let cli: Cli;
beforeAll(async () => {
  cli = await openCli();
});
afterAll(async () => cli.remove());

const PIPELINE = `name: review
inputs:
  files: { type: list }
  urgent: { type: boolean, default: false }
stages:
  - kind: forEach
    name: reviews
    in: inputs.files
    as: file
    concurrency: 2
    stages:
      - kind: agent
        name: read
        agent: { id: reader, adapter: command, command: [read, '{{file}}'], objective: Read it. }
        artifacts: [vote]
  - kind: condition
    name: accepted
    if: stages.read.all(r, r.outputs.vote.verdict == "approve")
    then:
      - { kind: gate, name: release, approval: { approvers: [{ id: ana }] } }
`;

it('prints the stages of a pipeline, or all its errors with suggestions', async () => {
  const file = join(cli.folder, 'review.yaml');
  await writeFile(file, PIPELINE);
  const good = await cli.run(['check', file]);
  const bad = join(cli.folder, 'bad.yaml');
  await writeFile(bad, PIPELINE.replace('inputs.files', 'inputs.fiels').replace('stages.read.all', 'stages.raed.all'));
  const refused = await cli.run(['check', bad]);
  await writeFile(bad, PIPELINE.replace('objective:', 'objectiv:'));
  const misspelt = await cli.run(['check', bad]);

  expect(good.stdout).toBe(
    [
      'review',
      '  --input files=  list, required',
      '  --input urgent=  boolean, default false',
      '  reviews (for each file in inputs.files, 2 at once)',
      '    read (agent reader)',
      '  accepted (if stages.read.all(r, r.outputs.vote.verdict == "approve"))',
      '    then:',
      '      release (gate: needs approval from ana)',
    ].join('\n'),
  );
  expect(refused).toMatchObject({ exitCode: 2, stdout: '' });
  expect(refused.stderr.split('\n')).toEqual([
    `mandate: ${bad}:8:5: stages[0].in: inputs.fiels is not defined; did you mean inputs.files?`,
    `mandate: ${bad}:18:5: stages[1].if: stages.raed is not defined; did you mean stages.read?`,
  ]);
  expect(misspelt.stderr).toContain('stages[0].stages[0].agent.objectiv: unknown field; did you mean objective?');
});

it('reports an action that approval rules do not allow without approval', async () => {
  const agent = 'kind: agent, name: tell, agent: { id: teller, command: [tell], objective: Tell. }';
  const file = join(cli.folder, 'unasked.yaml');
  await writeFile(file, `name: tell\nstages:\n  - { ${agent}, actions: [{ kind: webhook, approval: none }] }\n`);
  const rules = join(cli.folder, 'rules.yaml');
  await writeFile(rules, 'approvals: { rules: { irreversible: { allowNone: true } } }');

  expect(await cli.run(['check', file])).toMatchObject({
    exitCode: 2,
    stderr: expect.stringMatching(/:3:\d+: stages\[0\]\.actions\[0\]\.approval: must ask 1 person, .* mandate rules$/),
  });
  expect(await cli.run(['check', file], { env: { MANDATE_CONFIG: rules } })).toMatchObject({ exitCode: 0 });
});

it("fails if the project's rules are invalid, because each action would be refused", async () => {
  const project = await mkdtemp(join(cli.folder, 'project-'));
  const [file, rules] = [join(project, 'pipeline.yaml'), join(project, 'mandate.rules.yaml')];
  const env = { MANDATE_CONFIG: join(project, 'mandate.yaml') };
  await writeFile(
    env.MANDATE_CONFIG,
    'kinds: [{ name: close, activity: close, taskQueue: desk, args: [ticket] }]\nworkflows: [{ name: closer, taskQueue: desk }]',
  );
  await writeFile(file, 'name: close\nworkflow: closer\nobjective: Close.\nactions: [close]\napprovers: [ana]\n');

  await writeFile(rules, 'version: 2\ndenny: [{ tool: close }]');
  expect(await cli.run(['check', file], { env })).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining('denny'),
  });
  await writeFile(rules, 'version: 2\ndeny: [{ tool: close }]');
  expect(await cli.run(['check', file], { env })).toMatchObject({ exitCode: 0 });
});

it('warns about an agent that is not restarted while people decide', async () => {
  const agent = (more: string) =>
    `name: tell\nstages:\n  - kind: agent\n    name: tell\n    agent: { id: teller, command: [tell], objective: Tell.${more} }\n` +
    '    actions: [{ kind: webhook, approval: { approvers: [{ id: ana }] } }]\n';
  const file = join(cli.folder, 'waits.yaml');
  await writeFile(file, agent(''));
  const remarked = await cli.run(['check', file]);
  await writeFile(file, agent(', repeatable: true'));

  expect(remarked).toMatchObject({
    exitCode: 0,
    stderr: expect.stringMatching(/^tell: agent teller is never restarted.* repeatable: true/),
  });
  expect(await cli.run(['check', file])).toMatchObject({ exitCode: 0, stderr: '' });
  await writeFile(file, agent('').replace('command: [tell]', 'adapter: claude'));
  expect(await cli.run(['check', file])).toMatchObject({ exitCode: 0, stderr: '' });
});

it('warns if ttlSeconds defeats onTimeout', async () => {
  const file = join(cli.folder, 'expires.yaml');
  const agent = { id: 'teller', command: ['tell'], objective: 'Tell.', repeatable: true };
  const actions = [
    { kind: 'webhook', approval: { approvers: [{ id: 'ana' }], onTimeout: 'suspend' }, ttlSeconds: '1d' },
  ];
  await writeFile(file, JSON.stringify({ name: 'tell', stages: [{ kind: 'agent', name: 'tell', agent, actions }] }));

  expect(await cli.run(['check', file])).toMatchObject({
    exitCode: 0,
    stderr: expect.stringMatching(/^tell: webhook expires .* remove ttlSeconds/),
  });
});

it("warns if a kind's name is too long for a model's tool", async () => {
  const [file, config] = [join(cli.folder, 'long.yaml'), join(cli.folder, 'long-config.yaml')];
  const names = ['a'.repeat(64), 'b'.repeat(65)];
  const module = join(EXAMPLES, 'workflow/src/actions/post-status.ts');
  const workflows = [{ name: 'oncall', taskQueue: 'oncall' }];
  await writeFile(config, JSON.stringify({ workflows, kinds: names.map((name) => ({ name, module })) }));
  const agent = { id: 'teller', workflow: 'oncall', objective: 'Tell.' };
  const actions = names.map((kind) => ({ kind, approval: 'none' }));
  await writeFile(file, JSON.stringify({ name: 'tell', stages: [{ kind: 'agent', name: 'tell', agent, actions }] }));

  expect(await cli.run(['check', file], { env: { MANDATE_CONFIG: config } })).toMatchObject({
    exitCode: 0,
    stderr: expect.stringMatching(/^tell: the name b{65} is longer than 64 characters.*$/),
  });
});

const EXAMPLES = fileURLToPath(new URL('../../../examples', import.meta.url));
const templates = readdirSync(EXAMPLES).filter((name) => existsSync(join(EXAMPLES, name, 'pipeline.yaml')));

it.each(templates)('accepts the template %s', async (folder) => {
  const config = join(EXAMPLES, folder, 'mandate.yaml');
  const env = existsSync(config) ? { MANDATE_CONFIG: config } : {};
  const name = { workflow: 'oncall', 'mcp-run': 'invoices' }[folder] ?? folder;

  const { exitCode, stdout, stderr } = await cli.run(['check', join(EXAMPLES, folder, 'pipeline.yaml')], { env });

  expect({ exitCode, stderr, name: stdout.split('\n')[0] }).toEqual({ exitCode: 0, stderr: '', name });
});

it('says what the approval settings mean in a stage with an exact plan', async () => {
  const approvers = [{ id: 'ana' }];
  const stage = {
    kind: 'agent',
    name: 'work',
    agent: { id: 'closer', workflow: 'closer', objective: 'Close it.' },
    plan: { agent: true, exact: true, approval: { approvers } },
    actions: [
      { kind: 'webhook', approval: 'none', ttlSeconds: 600 },
      { kind: 'ledger_done', approval: { approvers, onTimeout: 'approve' } },
    ],
  };
  const [file, config] = [join(cli.folder, 'exact.json'), join(cli.folder, 'workflows.json')];
  await writeFile(file, JSON.stringify({ name: 'exact', items: ['one'], stages: [stage] }));
  await writeFile(config, JSON.stringify({ workflows: [{ name: 'closer', taskQueue: 'ops' }] }));

  const { stdout, stderr } = await cli.run(['check', file], { env: { MANDATE_CONFIG: config } });

  expect(stderr).toContain('"onTimeout: approve" for ledger_done acts as "reject"');
  expect(stdout).toContain('makes an exact plan');
  expect(stdout).toContain(
    "webhook, needs approval from the plan's approvers, asks again once the plan's approval is 600 seconds old",
  );
});
