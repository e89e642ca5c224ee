import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { parseWrittenConfig, readConfigFile } from '../../../../src/config/file.ts';
import { listServerCredentials, type McpKind } from '../../../../src/contract/dispatch/mcp-server.ts';
import { readToolArguments } from '../../../../src/integrations/mcp/kinds/arguments.ts';
import { loadMcpKind } from '../../../../src/integrations/mcp/kinds/define.ts';
import { describeLaunch } from '../../../../src/integrations/mcp/runs/launch.ts';

const LOCAL = { command: ['db-server'] };
const parse = (db: object, others = {}, folder = '/project') => parseWrittenConfig({ mcp: { db }, ...others }, folder);

function createFolder(): string {
  const folder = mkdtempSync(path.join(os.tmpdir(), 'mcp-settings-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

describe('the section mcp', () => {
  it('makes each action a kind under the rules, which other settings can name', () => {
    const approvals = { rules: { 'db/write_query': { veto: true } } };
    const { kinds, rules } = parse({ ...LOCAL, read: ['list_tables'], actions: ['write_query'] }, { approvals });

    expect(kinds).toMatchObject([{ name: 'db/write_query', undo: 'unknown' }]);
    expect(rules.kinds).toEqual(['db/write_query']);
  });

  it.each([
    [{}, 'either "command"'],
    [{ ...LOCAL, url: 'https://db.example' }, 'either "command"'],
    [{ command: 'db-server --port 1' }, 'must be a list'],
    [{ url: 'https://db.example', args: [] }, 'only a server with a "command" has arguments'],
    [{ url: 'https://db.example', type: 'sse' }, 'Streamable HTTP'],
    [{ serverUrl: 'https://db.example' }, 'call this field "url"'],
    [{ ...LOCAL, envFile: '.env' }, '"credentials"'],
    [{ ...LOCAL, autoApprove: ['query'] }, 'under "read"'],
    [{ ...LOCAL, timeout: 60 }, '"timeoutSeconds"'],
    [{ ...LOCAL, cwd: 'db' }, 'starts in the folder of this file'],
    [{ ...LOCAL, disabled: true }, 'remove the entry'],
    [{ ...LOCAL, env: { KEYS: '${env:MANDATE_DRAFT_KEYS}' } }, "one of Mandate's own"],
    [{ ...LOCAL, read: ['query'], actions: ['query'] }, 'also under "read"'],
    [{ ...LOCAL, actions: ['query', { tool: 'query' }] }, 'listed twice'],
    [{ ...LOCAL, actions: ['db/query'] }, 'without its server'],
    [{ ...LOCAL, returnedError: 'success' }, 'never a success'],
    [{ ...LOCAL, actions: [{ tool: 'query', returnedError: 'success' }] }, 'never a success'],
    [{ ...LOCAL, errors: ['('] }, 'regular expression'],
    [{ ...LOCAL, credentials: ['MANDATE_DRAFT_KEYS'] }, "one of Mandate's own"],
    [{ ...LOCAL, env: { KEYS: '${MANDATE_DRAFT_KEYS}' } }, "one of Mandate's own"],
    [{ ...LOCAL, headers: { Accept: 'text' } }, 'only a server with a "url" has headers'],
    [{ url: 'https://db.example', env: { PORT: '1' } }, 'only a server with a "command" has variables'],
    [{ url: 'https://db.example', credentials: ['DB_TOKEN'] }, 'only gets it if a header has it'],
  ])('refuses %j', (server, message) => {
    expect(() => parse(server)).toThrow(message);
  });

  it("takes more than a hundred actions, as GitHub's server has", () => {
    expect(parse({ ...LOCAL, actions: Array.from({ length: 120 }, (_, n) => `tool_${n}`) }).kinds).toHaveLength(120);
  });

  it("keeps a module from taking an MCP tool's name", () => {
    expect(() => parseWrittenConfig({ kinds: [{ name: 'db/query', module: 'x' }] }, '/')).toThrow('only an MCP tool');
  });

  it("inserts a credential without a warning, and gives a server no other of the executor's variables", () => {
    const file = path.join(createFolder(), 'mandate.yaml');
    writeFileSync(file, 'mcp:\n  db:\n    command: [db-server, "${DB_URL}"]\n    credentials: [DB_TOKEN]\n');
    const {
      mcpServers: [server],
      warnings,
    } = readConfigFile(file);
    const env = { PATH: '/bin', HOME: '/home/ana', DATABASE_URL: 'postgres://mandate', OPENAI_API_KEY: 'model' };
    const { launch, baseEnv } = describeLaunch(server!, { DB_URL: 'postgres://db', DB_TOKEN: 't', OTHER: 'o' }, env);

    expect(warnings).toEqual([]);
    expect(listServerCredentials(server!)).toEqual(['DB_TOKEN', 'DB_URL']);
    expect(launch).toEqual({ command: 'db-server', args: ['postgres://db'], env: { DB_TOKEN: 't' } });
    expect(Object.keys(baseEnv).sort()).toEqual(['HOME', 'PATH']);
  });
});

describe("another client's entry", () => {
  const TOKEN = `ghp_${'a1B2'.repeat(9)}`;
  const read = (written: object) => {
    const file = path.join(createFolder(), 'mandate.yaml');
    writeFileSync(file, JSON.stringify(written));
    return readConfigFile(file);
  };

  it('starts its command with its args and variables', () => {
    const db = {
      type: 'stdio',
      command: '/my tools/npx',
      args: ['-y', 'db'],
      env: { KEY: '${env:DB_KEY}' },
      disabled: false,
    };
    const { mcpServers, warnings } = read({ mcp: { db } });

    expect(warnings).toEqual([]);
    expect(listServerCredentials(mcpServers[0]!)).toEqual(['DB_KEY']);
    expect(describeLaunch(mcpServers[0]!, { DB_KEY: 'k' }, {}).launch).toEqual({
      command: '/my tools/npx',
      args: ['-y', 'db'],
      env: { KEY: 'k' },
    });
  });

  it.each([{ mcpServers: { db: LOCAL } }, { mcp: { mcpServers: { db: LOCAL } } }])(
    'belongs under mcp: %j',
    (written) => {
      expect(() => read(written)).toThrow('directly under "mcp"');
    },
  );

  it.each([
    [{ ...LOCAL, env: { TOKEN: '$DB_TOKEN' } }, /env\.TOKEN: the server gets the name/],
    [{ ...LOCAL, env: { TOKEN: '%DB_TOKEN%' } }, /env\.TOKEN: the server gets the name/],
    [{ url: 'https://db.example', headers: { Authorization: 'Bearer $DB_TOKEN' } }, /Authorization: the server gets/],
    [{ command: 'db', args: ['${workspaceFolder}/data'] }, /args\[0\]: an editor's/],
    [{ ...LOCAL, env: { GITHUB: TOKEN } }, /env\.GITHUB: this looks like a secret/],
    [{ ...LOCAL, env: { DB_PASSWORD: 'a1B2' } }, /env\.DB_PASSWORD: this looks/],
    [{ command: 'db', args: ['--api-key', 'a1B2a1B2'] }, /args\[1\]: this looks/],
    [{ command: ['db', 'postgres://ana:a1B2@db/shop'] }, /command\[1\]: this looks/],
    [{ url: 'https://db.example', headers: { Authorization: 'Bearer a1B2' } }, /Authorization: this looks/],
    [{ url: 'https://db.example', oauth: { clientId: 'db', clientSecret: 'a1B2' } }, /clientSecret: this looks/],
    [{ url: 'https://db.example/?key=a1B2' }, /url: this looks/],
  ])('gets a warning without the value for %j', (db, expected) => {
    const { warnings } = read({ mcp: { db } });

    expect(warnings).toEqual([expect.stringMatching(expected)]);
    expect(warnings?.join()).not.toMatch(/a1B2|DB_TOKEN/);
  });

  it.each([
    { command: ['sh', '-c', 'db --token $DB_TOKEN'], credentials: ['DB_TOKEN'] },
    { command: 'db', args: ['--token', '${DB_TOKEN}', 'postgres://ana:${DB_PASSWORD}@db/shop'] },
    { ...LOCAL, env: { GOOGLE_APPLICATION_CREDENTIALS: './key.json', USE_TOKEN: 'true', TOKEN: '${DB_TOKEN}' } },
    { type: 'http', url: 'https://db.example/?$top=1', headers: { Authorization: 'Bearer ${DB_TOKEN}' } },
  ])('gets no warning for %j', (db) => {
    expect(read({ mcp: { db } }).warnings).toEqual([]);
  });
});

describe('a pinned tool', () => {
  const load = (pins: string | undefined, action: object = {}) => {
    const folder = createFolder();
    if (pins !== undefined) writeFileSync(path.join(folder, 'mandate.mcp.json'), pins);
    return loadMcpKind(parse({ ...LOCAL, actions: [{ tool: 'query', ...action }] }, {}, folder).kinds[0] as McpKind);
  };
  const PINS = JSON.stringify({ 'db/query': { inputSchema: { properties: { sql: { type: 'string' } } } } });

  it.each([undefined, '{}', '<<<<<<< HEAD', '{"db/query": 1}'])('names the command if its file is %j', (pins) => {
    expect(() => load(pins)).toThrow('mandate mcp pin');
  });

  it('loads from a file that Windows has saved', () => {
    expect(load(`\uFEFF${PINS}\r\n`).undo).toMatchObject({ possible: 'no', isUnknown: true });
  });

  it.each([{ key: ['sq'] }, { inputs: ['tenant'] }])("refuses %j, which isn't one of its arguments", (action) => {
    expect(() => load(PINS, action)).toThrow("the tool's arguments are: sql");
  });
});

describe("a tool's arguments", () => {
  const properties = {
    repo: { type: 'string' },
    page: { type: 'number', default: 1 },
    body: { type: 'string', format: 'json', 'x-note': 1 },
    inputs: { type: 'object', properties: { dryRun: { type: 'boolean' } } },
  };
  const { parse: check } = readToolArguments({ type: 'object', properties, required: ['repo'] });

  it('are passed on as they are, also in a free-form object', () => {
    const given = { repo: 'shop', body: '{', inputs: { stage: 'live' } };

    expect(check(given)).toEqual({ value: given });
  });

  it.each([{ force: true }, { Repo: 'other' }, { inputs: { dryrun: false } }])('are refused with %j', (more) => {
    expect(check({ repo: 'shop', ...more })).toHaveProperty('issues');
  });
});
