import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openCli } from '../support/mandate-cli.ts';
import type { Cli } from '../support/mandate-cli.ts';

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
  it('prints the minimum rules for each kind', async () => {
    const { exitCode, stdout, stderr } = await cli.run(['rules'], { env });

    const rows = stdout.split('\n').map((line) => line.split(/ {2,}/));
    const undone = [
      'no',
      '2 of group:owners, ana',
      'ends the request',
      '3600 s',
      '-',
      'required',
      'refused',
      'refused',
      '-',
    ];
    expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: '' });
    expect(rows.slice(1, 11)).toEqual([
      ['deploy_publish_prevalidated_artifact', ...undone],
      ['git_push', ...undone],
      ['github_comment', ...undone],
      ['github_pull_request', 'no', 'as requested', '-', '-', '-', '-', 'allowed', 'allowed', '-'],
      [
        'ledger_done',
        'yes',
        '1 of ben',
        'ends the request',
        '-',
        '-',
        '-',
        'allowed',
        'refused',
        'confidence below 0.8',
      ],
      ['notify_routing_update', 'yes', 'as requested', '-', '-', '-', '-', 'allowed', 'allowed', 'yes'],
      ['social_post', ...undone],
      ['tool_call', ...undone],
      ['webhook', ...undone],
      ['other irreversible actions', ...undone],
    ]);
  });

  it('prints them as JSON', async () => {
    const lines = await cli.json<object[]>(['rules'], env);

    expect(lines).toHaveLength(10);
    expect(lines.at(-1)).toMatchObject({ kind: '*', quorum: 2, where: ['approvals.rules.irreversible'] });
  });

  it('reports missing rules', async () => {
    const { stdout, stderr } = await cli.run(['rules']);

    expect(stdout).toMatch(/^webhook +no +1 person +- .*refused +refused +-$/m);
    expect(stderr).toContain('No approval rules are configured');
  });
});
