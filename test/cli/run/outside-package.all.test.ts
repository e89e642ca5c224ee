import { randomUUID } from 'node:crypto';
import { cp, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openCli, type Cli } from '../support/mandate-cli.ts';

let cli: Cli;
let project: string;
beforeAll(async () => {
  cli = await openCli();
  project = await mkdtemp(join(tmpdir(), 'mandate-project-'));
});
afterAll(() => Promise.all([cli.remove(), rm(project, { recursive: true })]));

describe('in a project without Mandate', () => {
  it('runs a copied example', async () => {
    await cp(new URL('../../../examples/publish', import.meta.url), project, { recursive: true });

    const ended = await cli.run(['run', join(project, 'pipeline.yaml'), '-i', `source=${project}`], {
      input: 'approve\n',
    });

    expect(ended).toMatchObject({ exitCode: 0 });
  });

  it('loads a kind that imports mandate/kinds', async () => {
    const ended = await checkWithKind(`import { defineKind } from 'mandate/kinds';
      const any = { safeParse: (data) => ({ success: true, data }) };
      export const kind = defineKind({ target: any, payload: any, undo: 'yes', summarize: String, execute: String });`);

    expect(ended).toMatchObject({ exitCode: 0 });
  });

  it('says how to install another package that a kind imports', async () => {
    const { exitCode, stderr } = await checkWithKind(`import '@acme/desk/client';`);

    expect(exitCode).toBe(2);
    expect(stderr).toContain('npm install @acme/desk');
  });
});

async function checkWithKind(code: string): ReturnType<Cli['run']> {
  const config = join(project, 'mandate.yaml');
  // A reused process loads each module only once.
  const module = `./${randomUUID()}.mjs`;
  await writeFile(join(project, module), code);
  await writeFile(config, `kinds: [{ name: ticket, module: ${module} }]`);
  return cli.run(['check', cli.file('gate.yaml')], { env: { MANDATE_CONFIG: config } });
}
