import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { stringify } from 'yaml';
import { selectProject } from '../../src/cli/project/select-project.ts';
import { announceProject } from '../../src/cli/project/selection-hint.ts';
import { UNTRUSTED_PROJECT } from '../../src/cli/project/settings.ts';
import { isTrustedProject, trustProject } from '../../src/cli/project/trusted-projects.ts';
import { findDataFolder } from '../../src/config/data-folder.ts';
import { saveHookedProjects } from '../../src/config/hooked-projects.ts';
import { HOOK_FOLDER } from '../../src/files/hook/folder.ts';
import { findGuardrailFile } from '../../src/integrations/coding-judge/detect/guardrails.ts';
import { createLocalContext } from '../../src/integrations/coding-judge/local-context.ts';
import { PROJECTS_FILE } from '../../src/integrations/coding-judge/hook/initialized.ts';
import { writeMigratedSqlite } from '../support/migrated-sqlite.ts';
import { ERASURE } from '../support/named-pipelines.ts';
import { runHosted } from './support/hosts.ts';

const KIND = `
import { writeFileSync } from 'node:fs';
writeFileSync(new URL('loaded', import.meta.url), '');
const schema = { safeParse: (data) => ({ success: true, data }) };
export const kind = { target: schema, payload: schema, undo: 'yes', summarize() {}, execute() {} };`;

let root: string;
let project: string;
let env: Record<string, string>;
let usual: string;

function createProject(folder: string): void {
  mkdirSync(folder);
  writeFileSync(join(folder, 'mandate.yaml'), 'kinds: [{ name: pay, module: ./pay.mjs }]');
  writeFileSync(join(folder, 'pay.mjs'), KIND);
  writeFileSync(join(folder, 'pipeline.yaml'), stringify(ERASURE));
}

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "ana's work "));
  project = join(root, 'shop');
  createProject(project);
  env = { HOME: root, XDG_DATA_HOME: join(root, 'share') };
  usual = findDataFolder(env);
});
afterEach(() => rmSync(root, { recursive: true }));

const run = (line: string, folder = project) => runHosted(line.split(' '), env, folder);
const select = (line: string, variables = {}) => selectProject(line.split(' '), { ...env, ...variables }, project);
const hasRunCode = () => existsSync(join(project, 'loaded'));

describe('a cloned repository', () => {
  // The missing input ends these commands after they have read the configuration, and before they start a server.
  it.each(['plan pipeline.yaml', 'run pipeline.yaml', 'start --url https://mandate.example.org'])(
    'runs no code for %s, which says how to use it',
    async (line) => {
      mkdirSync(join(project, '.mandate-data'));

      const { exitCode, stderr } = await run(line);

      expect(stderr.replaceAll(/\s+/g, ' ')).toContain(UNTRUSTED_PROJECT);
      expect({ exitCode, hasRunCode: hasRunCode() }).toEqual({ exitCode: 2, hasRunCode: false });
    },
  );

  it('is used from mandate trust until mandate trust --remove', async () => {
    await run('trust');
    expect(await run('check pipeline.yaml')).toMatchObject({ exitCode: 0, stderr: '' });
    expect(hasRunCode()).toBe(true);

    await run('trust --remove');
    expect(select('run pipeline.yaml')).toBeUndefined();
  });

  it("doesn't inherit the trust of a deleted project at its path", async () => {
    trustProject(project, env);
    rmSync(project, { recursive: true });
    // File times are only as fine as the kernel's tick.
    await sleep(50);
    mkdirSync(project);
    await sleep(50);
    writeFileSync(join(project, 'mandate.yaml'), '');

    expect(isTrustedProject(project, env)).toBe(false);
  });

  it("doesn't inherit it by being moved there, even if it's older", async () => {
    await sleep(50);
    createProject(join(root, 'clone'));
    await sleep(50);
    trustProject(project, env);
    rmSync(project, { recursive: true });
    renameSync(join(root, 'clone'), project);

    expect(isTrustedProject(project, env)).toBe(false);
  });

  it("can't be trusted by a coding agent that writes the mark", () => {
    const mark = join(usual, 'trusted-projects', 'mark');

    expect(findGuardrailFile(mark, createLocalContext(project, true))).toBeDefined();
  });
});

describe('a trusted project', () => {
  beforeEach(() => trustProject(project, env));

  it('gives a command its configuration and its data together', () => {
    const own = { MANDATE_CONFIG: join(project, 'mandate.yaml'), MANDATE_DATA: join(project, '.mandate-data') };

    expect(select('logs')).toEqual(own);
    expect(select('open', { MANDATE_DATA: own.MANDATE_DATA })).toEqual(own);
  });

  it.each(['MANDATE_CONFIG', 'MANDATE_DATA', 'MANDATE_URL', 'TEMPORAL_ADDRESS', 'DATABASE_URL'])(
    'gives way to %s',
    (name) => expect(select('run pipeline.yaml', { [name]: 'other' })).toBeUndefined(),
  );

  it.each(['hook data claude', 'init', 'do task', 'judge', 'mcp wrap', 'mcp -- server', 'keys create bot', 'worker'])(
    "isn't used by %s",
    (line) => expect(select(line)).toBeUndefined(),
  );

  it('only takes the commands about pipelines where coding agents work', () => {
    mkdirSync(join(usual, HOOK_FOLDER));
    saveHookedProjects(join(usual, HOOK_FOLDER), [root]);

    const lines = ['run pipeline.yaml', 'stop-all', 'approve 1', 'check', 'doctor'];
    expect(lines.filter((line) => select(line) !== undefined)).toEqual(['run pipeline.yaml']);
  });

  it("leaves stop-all to the shared server where only a project's own hooks are installed", () => {
    mkdirSync(join(usual, HOOK_FOLDER));
    writeFileSync(join(usual, HOOK_FOLDER, PROJECTS_FILE), JSON.stringify([root]));

    expect(select('stop-all')).toBeUndefined();
  });

  it("gives way to the team's server that runs it, but not to another project's", () => {
    const serve = (configFile: string) =>
      writeFileSync(join(usual, 'server.json'), JSON.stringify({ url: 'https://mandate.example.org', configFile }));

    serve(join(project, 'mandate.yaml'));
    expect(select('run pipeline.yaml')).toBeUndefined();
    serve(join(root, 'other.yaml'));
    expect(select('run pipeline.yaml')).toBeDefined();
  });

  it('says that it is used if the user has a shared server too', async () => {
    mkdirSync(join(project, '.mandate-data'));
    await writeMigratedSqlite(join(project, '.mandate-data', 'mandate.db'));
    expect((await run('runs')).stderr).not.toContain('Using');

    await writeMigratedSqlite(join(usual, 'mandate.db'));

    expect((await run('runs')).stderr.match(/Using this folder's project/g)).toHaveLength(1);
  });

  it.each(['approve 1', 'start-again', 'executor stop', 'tokens revoke 1', 'backup copy'])('says so for %s', (line) => {
    writeFileSync(join(usual, 'mandate.db'), '');

    expect(announceProject(line.split(' '), env)).toContain("Using this folder's project");
  });

  it("says that it isn't used in a subfolder", async () => {
    mkdirSync(join(project, 'notes'));

    expect((await run('paused', join(project, 'notes'))).stderr).toMatch(/^Not using the project in .*shop\./);
  });

  it("says that it is used for another project's pipeline", async () => {
    createProject(join(root, 'other'));

    expect((await run('run ../other/pipeline.yaml')).stderr).toContain(join(root, 'other', 'mandate.yaml'));
    expect(existsSync(join(root, 'other', 'loaded'))).toBe(false);
  });

  it("says that it isn't used while the shell selects another project", async () => {
    createProject(join(root, 'other'));
    env['MANDATE_CONFIG'] = join(root, 'other', 'mandate.yaml');

    expect((await run('run pipeline.yaml')).stderr).toMatch(/^The project in this folder isn't selected/);
  });
});
