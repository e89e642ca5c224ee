import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { findSelectionHint } from '../../src/cli/project/selection-hint.ts';
import { writeMigratedSqlite } from '../support/migrated-sqlite.ts';
import { built } from './support/built.ts';
import { runHosted } from './support/hosts.ts';

const KIND = `
import { writeFileSync } from 'node:fs';
writeFileSync('loaded', '');
const schema = { safeParse: (data) => ({ success: true, data }) };
export const kind = { target: schema, payload: schema, undo: 'yes', summarize() {}, execute() {} };`;

let project: string;
let env: { readonly MANDATE_DATA: string };

beforeEach(() => {
  project = mkdtempSync(join(tmpdir(), "ana's project "));
  cpSync(new URL('../../examples/payables', import.meta.url), project, { recursive: true });
  writeFileSync(join(project, 'pay-invoice.mjs'), KIND);
  env = { MANDATE_DATA: join(project, 'usual') };
  mkdirSync(env.MANDATE_DATA);
  mkdirSync(join(project, '.mandate-data'), { recursive: true });
});
afterEach(() => rmSync(project, { recursive: true }));

const findHint = (line: string, hasFailed: boolean, variables = {}) =>
  findSelectionHint({ words: line.split(' '), hasFailed }, { ...env, ...variables }, project);

it("checks a pipeline with the folder's configuration, and only loads its code once that is selected", async () => {
  const { exitCode, stderr } = await runHosted(['check', 'pipeline.yaml'], env, project);
  expect(exitCode).toBe(0);
  expect(stderr).toMatch(/pay_invoice\s+weren't\s+checked/);
  expect(existsSync(join(project, 'loaded'))).toBe(false);

  const script = `${findHint('show nothing', true)?.split('\n').at(-1)}; "$0" check pipeline.yaml`;
  const again = await execa('sh', ['-c', script, await built()], { cwd: project, env });

  expect(again.stderr).not.toContain("weren't");
  expect(existsSync(join(project, 'loaded'))).toBe(true);
});

describe('in the mcp template', () => {
  const run = (line: string) => runHosted(line.split(' '), env, project);
  beforeEach(() => {
    for (const file of ['mandate.yaml', 'mandate.mcp.json', 'mandate.rules.yaml', 'pipeline.yaml'])
      cpSync(new URL(`../../examples/mcp-run/${file}`, import.meta.url), join(project, file));
  });

  it('check accepts the pipeline', async () => {
    expect(await run('check pipeline.yaml')).toMatchObject({ exitCode: 0, stderr: '' });
  });

  it('classify knows the tools', async () => {
    const action = { kind: 'files/create_directory', target: {}, payload: { path: 'acme' } };
    writeFileSync(join(project, 'action.json'), JSON.stringify(action));

    expect(await run('classify --action action.json')).toMatchObject({ exitCode: 0 });
  });

  it('check warns if the reads bring a stage above 128 tools', async () => {
    const read = Array.from({ length: 127 }, (_, n) => `read_${n}`);
    const actions = ['move_file', 'create_directory'];
    const pins = [...read, ...actions].map((tool) => [`files/${tool}`, { inputSchema: { type: 'object' } }]);
    const config = {
      model: { module: './scripted-model.mjs' },
      mcp: { files: { command: 'x', read, actions } },
    };
    writeFileSync(join(project, 'mandate.yaml'), JSON.stringify(config));
    writeFileSync(join(project, 'mandate.mcp.json'), JSON.stringify(Object.fromEntries(pins)));

    expect(await run('check pipeline.yaml')).toMatchObject({
      exitCode: 0,
      stderr: expect.stringMatching(/129 tools.*124/s),
    });
  });
});

it.each(['runs', 'inbox', 'status'])('prints the line when %s finds nothing on the usual server', async (command) => {
  await writeMigratedSqlite(join(env.MANDATE_DATA, 'mandate.db'));

  const { stderr } = await execa(await built(), [command], { cwd: project, env });

  expect(stderr).toMatch(/export MANDATE_DATA=.*\.mandate-data' MANDATE_CONFIG=/);
});

it('unsets the variables that would still select another server', () => {
  const others = { TEMPORAL_ADDRESS: '?', DATABASE_URL: '?' };

  expect(findHint('runs', true, others)).toContain('unset TEMPORAL_ADDRESS DATABASE_URL; export');
});

it('keeps the data folder if the project has never had its own server', () => {
  rmSync(join(project, '.mandate-data'), { recursive: true });

  expect(findHint('run pipeline.yaml', true)).toContain('export MANDATE_CONFIG=');
  expect(findHint('runs', false)).toBeUndefined();
});

it('says nothing once the project is selected', () => {
  const selected = { MANDATE_DATA: join(project, '.mandate-data'), MANDATE_CONFIG: 'mandate.yaml' };

  expect(findHint('show nothing', true, selected)).toBeUndefined();
});

it.each(['dev --project', 'check pipeline.yaml', 'run pipeline.yaml --json'])(
  'adds nothing to a failure of %s',
  (line) => {
    expect(findHint(line, true)).toBeUndefined();
  },
);

it("says nothing to someone who works with a team's server", () => {
  expect(findHint('runs', false, { MANDATE_URL: 'https://mandate.example.org' })).toBeUndefined();
  writeFileSync(join(env.MANDATE_DATA, 'server.json'), '{}');
  expect(findHint('show nothing', true)).toBeUndefined();
});
