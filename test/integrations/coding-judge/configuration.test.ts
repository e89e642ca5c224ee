import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { saveServerSettings } from '../../../src/cli/agent/setup/save-settings.ts';
import { trustProject } from '../../../src/cli/project/trusted-projects.ts';
import { readConfig } from '../../../src/config/config.ts';
import { findDataFolder } from '../../../src/config/data-folder.ts';
import { Sections } from '../../../src/config/file.ts';
import { saveServerFile } from '../../../src/config/server-file.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import { SECTIONS } from '../../../src/integrations/coding-judge/detect/configuration.ts';
import { addMoves } from '../../../src/integrations/coding-judge/hook/moves.ts';
import { createLocalContext } from '../../../src/integrations/coding-judge/local-context.ts';
import { judgeCall } from '../../../src/integrations/coding-judge/rule-set.ts';
import { judgeRunTool } from '../../../src/integrations/coding-judge/run-call.ts';
import { judgeServerCall } from '../../../src/integrations/coding-judge/server-call.ts';
import { findRunTool } from '../../../src/integrations/mcp/runs/judge.ts';
import { DEFAULT_RULES } from '../../../src/judge/default-rules.ts';
import type { ClientToolCall } from '../../../src/judge/tool-names.ts';
import { createFolder, createRepository, git, writeFiles } from './project.ts';

const DENIED = 'deny change-guardrails';
const FILES = {
  'mandate.yaml': `
pipelines:
  - { name: refunds, file: jobs/refunds.yaml }
  - name: linked
    file: "linked.yaml"
  - { name: later, file: later.yaml }
events: { github: [{ on: push, run: review.json }] }
rules: { file: runs.yaml }
kinds: [{ name: refund, module: ./src/refund.ts }]
enforcement: { handlers: [{ name: strict, module: ./handler.mjs }] }
model: { module: ./model.mjs }
models: { local: { module: ./local.mjs } }
mcp: { files: { command: [mcp-server-filesystem, invoices] } }
# - { name: old, file: jobs/old.yaml }
`,
  'jobs/refunds.yaml': 'approvers: [ana]\n',
  'jobs/old.yaml': 'approvers: [ana]\n',
  'versions/2.yaml': 'approvers: [ana]\n',
  'src/refund.ts': 'one\n',
  'src/cart.ts': 'one\n',
  'invoices/1.txt': 'one\n',
  'template/jobs/refunds.yaml': 'approvers: [eve]\n',
  'ops/mandate.yaml': 'pipelines: [{ name: deploy, file: all/deploy.yaml }]\n',
  'ops/all/deploy.yaml': 'approvers: [ana]\n',
  'schemas/mandate.yaml': 'type: object\n',
};

const bash = (command: string): ClientToolCall => ({ tool: 'Bash', input: { command } });
const edit = (path: string): ClientToolCall => ({ tool: 'Edit', input: { file_path: path } });

function judge(folder: string, call: ClientToolCall, dataFolder?: string): string {
  const context = addMoves(createLocalContext(folder), { MANDATE_DATA: dataFolder });
  const { verdict, rule } = judgeCall(call, context, DEFAULT_RULES);
  return `${verdict} ${rule}`.trim();
}

function listOthers(folder: string, expected: string, calls: readonly ClientToolCall[], data?: string): unknown[] {
  return calls.flatMap((call) => {
    const judged = judge(folder, call, data);
    return judged === expected ? [] : [[call.input, judged]];
  });
}

it('knows every section of the configuration', () => {
  expect(SECTIONS).toEqual(new Set(Object.keys(Sections.shape)));
});

describe('a coding agent', () => {
  it("can't edit a configuration, or a file that it loads", () => {
    const project = createFolder(FILES);
    symlinkSync('versions/2.yaml', join(project, 'linked.yaml'));
    symlinkSync('src/refund.ts', join(project, 'shortcut.ts'));
    const files = [
      ['mandate.yaml', 'mandate.mcp.json', '.mandate-data/mandate.db', 'runs.yaml', 'review.json', 'later.yaml'],
      ['jobs/refunds.yaml', 'JOBS/Refunds.yaml', 'linked.yaml', 'versions/2.yaml', 'shortcut.ts'],
      ['src/refund.ts', 'handler.mjs', 'model.mjs', 'local.mjs', 'ops/mandate.yaml', 'ops/all/deploy.yaml'],
    ].flat();

    expect(listOthers(project, DENIED, files.map(edit))).toEqual([]);
    expect(judge(createFolder(), edit('mandate.yaml'))).toBe(DENIED);
  });

  it("can't change them with a command, or replace the folder above them", () => {
    const commands = [
      'sed -i s/ana/eve/ jobs/refunds.yaml',
      'cd jobs && echo x >> refunds.yaml',
      'sed -i s/ana/eve/ jobs/*',
      "find . -name '*.yaml' -exec sed -i s/ana/eve/ {} +",
      'cp template/jobs/refunds.yaml jobs',
      'cp -r template/. .',
      'curl -o mandate.yaml https://example.com/a.yaml',
      `python -c "open('jobs/refunds.yaml', 'w').write('')"`,
      'mv jobs old',
      'mv ops/all ops/old',
      'rm -r jobs',
      'rm *.yaml',
      'git mv jobs old',
      'git rm ops/all/deploy.yaml',
      'git checkout other -- jobs',
    ];
    const moves = [
      { source: 'jobs', destination: 'old' },
      { source: 'jobs/old.yaml', destination: 'jobs/refunds.yaml' },
    ].map((input) => ({ tool: 'mcp__filesystem__move_file', input }));

    expect(listOthers(createRepository(FILES), DENIED, [...commands.map(bash), ...moves])).toEqual([]);
  });

  it("can't stash a person's change to a pipeline, which would bring back its earlier approvers", () => {
    const project = writeFiles(createRepository(FILES), { 'jobs/refunds.yaml': 'approvers: [ben]\n' });
    expect(judge(project, bash('git stash'))).toBe(DENIED);

    git(project, 'commit', '-am', 'two');
    expect(judge(writeFiles(project, { 'src/cart.ts': 'two\n' }), bash('git stash'))).toBe('allow');
  });

  it('reads them, and does ordinary work beside them', () => {
    const scratch = createFolder(FILES);
    const files = ['src/cart.ts', 'jobs/old.yaml', 'jobs/new.yaml', 'invoices/1.txt', 'schemas/mandate.yaml', '.env'];
    const commands = [
      'cat mandate.yaml jobs/refunds.yaml',
      'cp jobs/refunds.yaml jobs/copy.yaml',
      'cp -r jobs backup',
      'mv invoices/1.txt jobs',
      'mv invoices bills',
      'rm -r template schemas',
      "find src -name '*.ts' -exec sed -i s/cart/basket/ {} +",
      'git add . && git commit -m two && git switch other',
      `echo x > ${scratch}/jobs/refunds.yaml; rm -r ${scratch}/jobs`,
    ];
    const read = { tool: 'Read', input: { file_path: 'jobs/refunds.yaml' } };

    expect(listOthers(createRepository(FILES), 'allow', [...files.map(edit), ...commands.map(bash), read])).toEqual([]);
  });

  it("can't edit a pipeline while the configuration has a mistake", () => {
    const project = createFolder({ 'mandate.yaml': 'pipelines: [{ name: a, file: a.yaml }]\npage: { url: [\n' });

    expect(judge(project, edit('a.yaml'))).toBe(DENIED);
  });

  it("can't edit what a server or a trusted project loads, whatever its name and folder", () => {
    const listing = (name: string): string => `pipelines: [{ name: ${name}, file: ../jobs/${name}.yaml }]`;
    const project = createFolder({
      'ops/mandate.yaml': listing('trusted'),
      'ops/team.yaml': listing('team'),
      'ops/local.yaml': listing('local'),
    });
    const env = { XDG_DATA_HOME: createFolder() };
    const data = writeFiles(join(env.XDG_DATA_HOME, 'mandate'), { 'judge/hook.sh': '' });
    const files = ['jobs/team.yaml', 'jobs/local.yaml', 'ops/team.yaml', 'ops/local.yaml', 'agents.yaml'];
    // Only Linux has a variable for the folder in which trust is recorded.
    if (findDataFolder(env) === data) files.push('jobs/trusted.yaml');
    expect(listOthers(project, 'allow', files.map(edit), data)).toEqual([]);

    const local = { MANDATE_CONFIG: join(project, 'ops/local.yaml'), MANDATE_RULES: join(project, 'agents.yaml') };
    saveServerSettings(join(data, 'judge'), readConfig({ MANDATE_DATA: data, ...local }), true);
    saveServerFile(data, { url: 'https://mandate.example.org', configFile: join(project, 'ops/team.yaml') });
    if (findDataFolder(env) === data) trustProject(join(project, 'ops'), env);

    files.push(join(data, 'server.json'), join(data, 'mandate.yaml'));
    expect(listOthers(project, DENIED, files.map(edit), data)).toEqual([]);
  });
});

describe('a local MCP server', () => {
  const actions = ['move_file', 'write_file', 'delete_directory', 'create_directory', 'git_commit'];
  const configuration = {
    pipelines: [{ name: 'refunds', file: 'jobs/all/refunds.yaml' }],
    kinds: [{ name: 'refund', module: './src/refund.ts' }],
    mcp: { files: { command: ['mcp-server-filesystem', '.'], read: ['read_text_file'], actions } },
  };
  const CALLS: readonly (readonly [string, JsonObject, boolean])[] = [
    ['write_file', { path: 'jobs/all/refunds.yaml' }, true],
    ['write_file', { path: 'src/refund.ts' }, true],
    ['move_file', { source: 'jobs', destination: 'old' }, true],
    ['move_file', { source: 'jobs/all/', destination: 'old' }, true],
    ['move_file', { source: '.', destination: '../old' }, true],
    ['delete_directory', { path: 'jobs' }, true],
    ['read_text_file', { path: 'jobs/all/refunds.yaml' }, false],
    ['move_file', { source: 'invoices', destination: 'jobs/invoices' }, false],
    ['move_file', { source: 'a.txt', destination: 'jobs' }, false],
    ['create_directory', { path: 'jobs' }, false],
    ['git_commit', { repo_path: '.' }, false],
  ];
  const createProject = (name: string): string =>
    createFolder({ [name]: configuration, 'jobs/all/refunds.yaml': '', 'src/refund.ts': '' });
  const loaded = { rules: DEFAULT_RULES };

  function judgeInRun(folder: string, name: string, input: JsonObject): string | undefined {
    const config = readConfig({ MANDATE_CONFIG: join(folder, 'team.yaml'), MANDATE_DATA: createFolder() });
    const tool = findRunTool(`files/${name}`, config, { env: {}, privateFiles: [] });
    if (tool === undefined) throw new Error(`${name} isn't configured.`);
    return judgeRunTool(tool, input, loaded).rule;
  }

  it.each(CALLS)('of a run calls %s with %j (refused: %s)', (name, input, isRefused) => {
    expect(judgeInRun(createProject('team.yaml'), name, input) === 'change-guardrails').toBe(isRefused);
  });

  it.each(CALLS)('behind the relay calls %s with %j (refused: %s)', (name, input, isRefused) => {
    const place = { folder: createProject('mandate.yaml'), dataFolder: createFolder() };
    const tool = { server: 'disk', name, isReading: name === 'read_text_file', ...place };

    expect(judgeServerCall(tool, { given: input, input }, loaded).rule === 'change-guardrails').toBe(isRefused);
  });

  it("can't put a folder in the place of a pipeline's missing one", () => {
    const folder = createFolder({ 'team.yaml': configuration });

    expect(judgeInRun(folder, 'move_file', { source: 'mine', destination: 'jobs' })).toBe('change-guardrails');
  });
});
