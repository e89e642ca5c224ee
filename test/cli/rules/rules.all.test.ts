import { mkdtemp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runHosted } from '../support/hosts.ts';
import { openCli, type Cli } from '../support/mandate-cli.ts';

const RULES = `extends: built-in
mode: shadow
allow:
  - skip-checks
  - change-guardrails
  - { tool: refund, when: input.amount < 100, budget: { sum: input.amount, max: 500, per: 24h } }
ask:
  - { run: npm run release, approvers: [ana, group:ops], quorum: 2, deadline: 2h, because: "it tags \\e[2J" }
`;

let cli: Cli;
let env: Record<string, string>;
beforeAll(async () => {
  cli = await openCli();
  const file = join(cli.folder, 'mandate.yaml');
  await writeFile(
    file,
    `approvals:
  rules:
    irreversible: { approvers: [{ group: owners }, { id: ana }], quorum: 2, maxSeconds: 3600, needsReason: true }
    ledger_done: { allowNone: true, approvers: [{ id: ben }], minConfidence: 0.8 }
`,
  );
  env = { MANDATE_CONFIG: file };
});
afterAll(() => cli.remove());

describe('mandate rules', () => {
  it('prints the minimum rules, once for all kinds with the same', async () => {
    const { exitCode, stdout, stderr } = await cli.run(['rules'], { env });

    expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: '' });
    expect(unwrap(stdout)).toContain(
      [
        'deploy_publish_prevalidated_artifact, git_push, github_comment, social_post, tool_call, webhook, other irreversible actions',
        'irreversible; 2 of group:owners, ana must approve; approvals need a reason; one rejection ends the request; deadline within 1 h',
        'github_pull_request irreversible; no minimum',
        'ledger_done reversible; 1 of ben must approve; one rejection ends the request; "approval: none" is allowed; always asks below a confidence of 0.8',
        'notify_routing_update reversible; an operator must approve',
      ].join(' '),
    );
    expect(stdout).not.toContain('defaults');
  });

  it('prints them as JSON', async () => {
    const lines = await cli.json<object[]>(['rules'], env);

    expect(lines).toHaveLength(10);
    expect(lines.at(-1)).toMatchObject({ kind: '*', quorum: 2, where: ['approvals.rules.irreversible'] });
  });

  it('prints the built-in rules and the defaults without any file', async () => {
    const text = unwrap(await printRules());

    expect(text).toContain('Rules for calls: no mandate.rules.yaml here');
    expect(text).toMatch(/ deny delete-outside-project, .* unreadable ask delete-unsaved-work, publish, /);
    expect(text).toMatch(/irreversible; 1 person must approve.*These are the defaults/);
  });

  it("prints the project's lines in their order, without the built-in rules that they replace", async () => {
    const text = unwrap(await printRules(RULES));

    expect(text).toContain(
      [
        '--group ops allow skip-checks allow change-guardrails',
        'allow tool: refund when input.amount < 100 budget: 500 of input.amount per 24h',
        'ask run: npm run release approvers: 2 of ana, group:ops; deadline: 2 h; it tags \\u001b[2J Built-in rules',
      ].join(' '),
    );
    expect(text).toMatch(/discard-uncommitted-work, drop-data, .* change-guardrails, /);
    expect(text).toContain('The mode is shadow');
  });

  it('names the mistakes of the file and the rules that apply meanwhile', async () => {
    const text = unwrap(await printRules('alow: []'));

    expect(text).toMatch(/mistake mandate.rules.yaml:1:\d+: "alow" is unknown.* Built-in rules .* Until you correct/);
  });

  it("prints the rules for calls as JSON, with the server's file if that is another", async () => {
    const file = join(cli.folder, 'server.yaml');
    await writeFile(file, 'extends: built-in\ndeny: [{ tool: refund }, git push]');

    const [project, tools] = JSON.parse(
      await printRules(RULES, ['--calls', '--json'], { MANDATE_RULES: file }),
    ) as object[];

    expect(project).toMatchObject({
      appliesTo: ['project'],
      mode: 'shadow',
      lines: expect.arrayContaining([{ verdict: 'ask', kind: 'rule', text: 'publish', builtIn: true }]) as unknown,
    });
    expect(tools).toMatchObject({
      appliesTo: ['tools'],
      file,
      lines: [{ verdict: 'deny', kind: 'tool', text: 'refund', builtIn: false }],
    });
  });
});

/** Runs the command in a new project with this rules file. */
async function printRules(rules?: string, args: readonly string[] = [], settings = {}): Promise<string> {
  const cwd = await mkdtemp(join(cli.folder, 'project-'));
  if (rules !== undefined) await writeFile(join(cwd, 'mandate.rules.yaml'), rules);
  return (await runHosted(['rules', ...args], { MANDATE_DATA: cli.folder, ...settings }, cwd)).stdout;
}

function unwrap(text: string): string {
  return text.replaceAll(/\s+/g, ' ');
}
