import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { HOOK_FOLDER, STOPPED_FILE } from '../../../src/integrations/hook/hook-server.ts';
import { CLIENT_FORMATS } from '../../../src/cli/mcp/clients.ts';
import { addAllowLine } from '../../../src/cli/mcp/reversible.ts';
import { readEntries, writeEntry } from '../../../src/cli/mcp/settings-file.ts';
import { findTarget } from '../../../src/cli/mcp/target.ts';
import { listWrappedFiles } from '../../../src/config/mcp/wrapped.ts';
import { createLocalContext } from '../../../src/integrations/coding-judge/local-context.ts';
import { judgeCall } from '../../../src/integrations/coding-judge/rule-set.ts';
import { DEFAULT_RULES } from '../../../src/judge/default-rules.ts';
import { tryRules } from '../../../src/server/rules/try-rules.ts';
import { createRedactor } from '../../../src/integrations/mcp/credentials.ts';
import { HookHome } from '../hook/hook-home.ts';
import { built } from '../../cli/support/built.ts';
import { until } from '../../support/until.ts';
import { BANK, McpWorld } from './support/mcp-world.ts';
import { withVersion } from '../../support/with-version.ts';

const SECRET = 'secret-of-the-bank';
const SETTINGS = {
  '.mcp.json': `\uFEFF{\r\n\t"mcpServers": {\r\n\t\t"bank": {"type": "stdio", "command": "node", "args": ["${BANK}"],\r\n\t\t\t"env": {"BANK_TOKEN": "${SECRET}", "REGION": "\${REGION:-eu}"}}\r\n\t}\r\n}`,
  '.codex/config.toml': `# Our settings\nmodel = "gpt-5.5"\n\n[mcp_servers.bank] # payments\ncommand = 'node'\nargs = [\n  "${BANK}", # local\n]\nenv_vars = ["REGION"]\ntool_timeout_sec = 90\n\n[mcp_servers.off]\ncommand = "none"\nenabled = false\n\n[mcp_servers.bank.env]\nBANK_TOKEN = "${SECRET}"\n`,
  '.gemini/settings.json': `{\n    // Ours\n    "mcpServers": { "bank": { "command": "node", "args": ["${BANK}"], "trust": true,\n      "env": { "BANK_TOKEN": "${SECRET}", "REGION": "$REGION" } } }\n}\n`,
  'opencode.jsonc': `{\n  "mcp": {\n    /* payments */\n    "bank": { "type": "local", "command": ["node", "${BANK}"], "environment": { "BANK_TOKEN": "${SECRET}", "REGION": "{env:REGION}" }, },\n  },\n}\n`,
};

let world: McpWorld;
beforeAll(async () => {
  world = await McpWorld.open();
});
afterAll(() => world.remove());

describe('mandate mcp wrap', () => {
  it('moves the servers of four clients to Mandate, guards them, and restores each byte', async () => {
    const project = world.addProject();
    const originals = Object.entries(SETTINGS).map(([name, text]) => [name, Buffer.from(text)] as const);
    for (const [name, bytes] of originals) project.write(name, bytes);
    const context = createLocalContext(project.folder, true);
    const commands = [
      'echo {} > .mcp.json',
      'claude mcp remove bank',
      'mandate mcp wrap --undo',
      "npx mandate mcp --for 'sh x.sh'",
    ];
    const judge = (): string[] =>
      commands.map((command) => judgeCall({ tool: 'Bash', input: { command } }, context).verdict);
    expect(judge()).toEqual(['allow', 'allow', 'deny', 'deny']);
    expect(await project.run(['mcp', 'wrap'])).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('--yes') });

    const stopped = join(world.cli.folder, HOOK_FOLDER, STOPPED_FILE);
    mkdirSync(dirname(stopped), { recursive: true });
    writeFileSync(stopped, '');

    const wrapped = await project.run(['mcp', 'wrap', '--yes']);

    expect(existsSync(stopped)).toBe(false);
    expect(wrapped).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('bank: 1 of 4 tools are read-only') });
    const [claude, codex, gemini, opencode] = Object.keys(SETTINGS).map((file, index) =>
      Object.fromEntries(readEntries({ file, field: CLIENT_FORMATS[index]?.field ?? '' }, project.read(file) ?? '')),
    );
    const words = (client: string): unknown => expect.arrayContaining(['mcp', '--for', 'bank', client]);
    expect(claude).toMatchObject({
      bank: { args: words('claude') },
      mandate: { env: { MANDATE_DATA: world.cli.folder } },
    });
    expect(codex).toMatchObject({
      bank: { args: words('codex'), env_vars: ['REGION'], tool_timeout_sec: 90, required: true },
      mandate: { required: true },
      off: { command: 'none' },
    });
    expect(gemini).toMatchObject({
      bank: { args: words('gemini'), trust: true, env: { REGION: expect.stringContaining('${REGION') } },
    });
    expect(opencode).toMatchObject({ bank: { type: 'local', command: words('opencode') } });
    expect(
      wrapped.stdout +
        Object.keys(SETTINGS)
          .map((file) => project.read(file))
          .join(),
    ).not.toContain(SECRET);
    expect(listWrappedFiles(world.cli.folder).map(({ servers }) => servers)).toMatchObject(
      originals.map(() => [{ launch: { env: { BANK_TOKEN: SECRET, REGION: expect.stringContaining('${REGION') } } }]),
    );
    expect(judge()).toEqual(['deny', 'deny', 'deny', 'deny']);
    expect((await project.run(['mcp', 'wrap', '--yes'])).stdout).toContain('Nothing to change');
    const judgeTool = async (tool: string, input = '{}'): Promise<unknown> =>
      JSON.parse((await project.run(['judge', '--tool', tool, input, '--json'])).stdout).rule;
    expect(await judgeTool('bank/balance')).toBe('reading-tool');
    expect(await judgeTool('mcp__bank__note')).toBe('changing-tool');
    expect(await judgeTool('bank/note', '{"path": "mandate.rules.yaml"}')).toBe('change-guardrails');
    const shown = { sort: 'project', id: join(project.folder, 'mandate.rules.yaml'), loaded: { rules: DEFAULT_RULES } };
    const reach = { mayReadFiles: false, agentCalls: { hookSecret: '', dataFolder: world.cli.folder } };
    expect(tryRules(shown as never, { tool: 'bank/pay', input: '', facts: '' }, reach)).toMatchObject({
      verdict: 'ask',
    });
    // Mandate is not running, and the tools are known from the wrapping.
    const { client } = await project.connect(['--for', 'bank', '--client', 'codex']);
    expect((await client.listTools()).tools).toHaveLength(5);
    expect(await world.addProject().run(['mcp', '--for', 'bank', '--client', 'codex'])).toMatchObject({ exitCode: 2 });

    expect(await project.run(['mcp', 'wrap', '--undo'])).toMatchObject({ exitCode: 0 });
    for (const [name, bytes] of originals) expect(readFileSync(join(project.folder, name))).toEqual(bytes);
    expect(listWrappedFiles(world.cli.folder)).toEqual([]);
  });

  it('leaves a committed .mcp.json as it is, and warns before it modifies the committed file of another client', async () => {
    const home = new HookHome('.claude');
    const bank = { command: process.execPath, args: [BANK] };
    const committed = JSON.stringify({ mcpServers: { bank, declined: bank } });
    const state = { userID: 'ana', projects: { [home.project]: { disabledMcpjsonServers: ['declined'] } } };
    home.write('home/.claude.json', JSON.stringify(state));
    home.write('shop/.mcp.json', committed);
    home.write('shop/.cursor/mcp.json', JSON.stringify({ mcpServers: { bank } }));
    home.git('-C', 'shop', 'add', '.');
    const listLocal = (project: string): string[] =>
      Object.keys(JSON.parse(home.read('home/.claude.json') ?? '').projects[home.path(project)].mcpServers);

    expect(await home.mandate(['mcp', 'wrap'])).toMatch(
      /\.cursor\/mcp\.json is committed, and will be modified.*mandate init/,
    );
    home.git('-C', 'shop', 'rm', '--quiet', '-rf', '.cursor');
    expect(await home.mandate(['mcp', 'wrap', '--yes'])).toMatch(/are not wrapped:\n.*\.mcp\.json: declined\n/);
    expect(home.read('shop/.mcp.json')).toBe(committed);
    expect(listLocal('shop')).toEqual(['bank', 'mandate']);
    expect(await home.mandate(['mcp', 'wrap', '--yes'])).toContain('Nothing to change');
    expect(await home.mandate(['status'])).not.toContain('bank');
    const context = createLocalContext(home.project, true);
    for (const command of ['echo {} > .mcp.json', 'claude mcp remove bank -s local'])
      expect(judgeCall({ tool: 'Bash', input: { command } }, context).rule).toBe('change-guardrails');

    renameSync(home.project, home.path('store'));
    const moved = { cwd: 'store' };
    expect(await home.mandate(['status'], moved)).toMatch(/bank in .* is no longer wrapped/);
    await home.mandate(['mcp', 'wrap', '--yes'], moved);
    expect(listLocal('shop')).toEqual([]);
    expect(listLocal('store')).toEqual(['bank', 'declined', 'mandate']);
    await home.mandate(['mcp', 'wrap', '--undo'], moved);
    expect(listLocal('store')).toEqual([]);
    expect(home.read('store/.mcp.json')).toBe(committed);
    expect(JSON.parse(home.read('home/.claude.json') ?? '')).toMatchObject(state);
    mkdirSync(home.project);
  });

  it('wraps the committed .mcp.json itself for a user without Claude Code, and says so first', async () => {
    const home = new HookHome();
    home.write('shop/.mcp.json', JSON.stringify({ mcpServers: { bank: { command: process.execPath, args: [BANK] } } }));
    home.git('-C', 'shop', 'add', '.');

    expect(await home.mandate(['mcp', 'wrap'])).toContain('.mcp.json is committed, and will be modified');
  });

  it('unwraps entries that start Mandate without the launcher', async () => {
    const project = world.addProject();
    const original = JSON.stringify({ mcpServers: { bank: { command: 'node', args: [BANK] } } });
    project.write('.mcp.json', original);
    await project.run(['mcp', 'wrap', '--yes']);
    const current = project.read('.mcp.json') ?? '';
    const { bank, mandate } = JSON.parse(current).mcpServers;
    const earlier = {
      bank: { ...bank, command: 'mandate' },
      mandate: { ...mandate, command: '/gone/node', args: ['/gone/mandate/bin/mandate.js', 'mcp'] },
    };
    project.write('.mcp.json', JSON.stringify({ mcpServers: earlier }));

    await project.run(['mcp', 'wrap', '--yes']);
    await project.run(['mcp', 'wrap', '--undo']);
    expect(JSON.parse(project.read('.mcp.json') ?? '')).toEqual(JSON.parse(original));
  });

  it('leaves an entry with a field that it cannot translate as it is, and names the field and the hooks', async () => {
    const project = world.addProject();
    const text = '[mcp_servers.shop]\nurl = "http://127.0.0.1:1/mcp"\nhttp_headers_helper = "./token.sh"\n';
    project.write('.codex/config.toml', text);

    expect(await project.run(['mcp', 'wrap', '--yes'])).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('shop was not wrapped: Mandate cannot translate its field http_headers_helper.'),
      stdout: expect.stringMatching(/are not wrapped:\n.*shop\n.*the client's own login.*mandate init/s),
    });
    expect(project.read('.codex/config.toml')).toBe(text);
  });

  it('keeps later edits, and leaves broken files and servers alone', async () => {
    const project = world.addProject();
    const bank = { command: 'node', args: [BANK] };
    const servers = { bank, broken: { command: 'no-such-program' }, odd: { command: 7 } };
    project.write('.mcp.json', JSON.stringify({ mcpServers: servers }));
    project.write('.codex/config.toml', '[mcp_servers.bank\n');
    project.write('opencode.json', Buffer.from('\uFEFF{}', 'utf16le'));

    const { exitCode, stderr } = await project.run(['mcp', 'wrap', '--yes']);
    expect(exitCode).toBe(1);
    expect(stderr).toMatch(
      /odd was not wrapped: command.*not TOML \(line \d.*not saved as UTF-8.*broken was not wrapped.*no-such-program/s,
    );
    project.write(
      '.mcp.json',
      writeEntry({ file: '', field: 'mcpServers' }, project.read('.mcp.json') ?? '', 'later', bank),
    );
    await project.run(['mcp', 'wrap', '--yes']);
    await project.run(['mcp', 'wrap', '--undo']);

    expect(JSON.parse(project.read('.mcp.json') ?? '')).toEqual({ mcpServers: { ...servers, later: bank } });
  });

  // Only the `script` of util-linux has these options.
  it.runIf(spawnSync('script', ['--version']).status === 0)(
    'offers at a terminal to allow tools as reversible',
    async () => {
      const project = world.addProject();
      const bank = { command: 'node', args: [BANK] };
      rmSync(join(project.folder, 'mandate.rules.yaml'));
      const command = `'${process.execPath}' '${await built()}' mcp wrap`;
      const env = { PATH: process.env['PATH'], HOME: project.folder, MANDATE_DATA: world.cli.folder };
      const wrap = async (servers: object, answers: readonly string[]): Promise<void> => {
        project.write('.mcp.json', JSON.stringify({ mcpServers: servers }));
        const terminal = spawn('script', ['-qec', command, '/dev/null'], { cwd: project.folder, env });
        onTestFinished(() => void terminal.kill());
        const ended = once(terminal, 'close');
        let output = '';
        terminal.stdout.on('data', (part: Buffer) => (output += part.toString()));
        for (const answer of ['', ...answers]) {
          await until('a question', () => /[Yy]\/[Nn]\]|Enter to skip:/.test(output));
          output = '';
          terminal.stdin.write(`${answer}\n`);
        }
        expect(await ended).toEqual([0, null]);
      };

      await wrap({ bank, other: bank }, ['nothing', 'note', '']);
      const created = project.read('mandate.rules.yaml') ?? '';
      expect(created.match(/^ *[^#\s].*/gm)?.join('\n')).toMatch(
        /^version: 2\nextends: built-in\n.*\nallow:\n {2}- tool: bank\/note\n {4}irreversible: false\ntests:/s,
      );

      project.write('mandate.rules.yaml', withVersion('allow: []\ndeny:\n  - tool: delete_*\n'));
      await wrap({ third: bank }, ['all']);
      expect(project.read('mandate.rules.yaml')).toContain('[{ tool: "third/pay|third/note", irreversible: false }]');

      project.write('tools.json', JSON.stringify([{ name: 'git_commit', inputSchema: { type: 'object' } }]));
      const git = { command: 'node', args: [BANK, 'mcp-server-git'] };
      await wrap({ git, declined: git }, ['y', '', '', '']);
      expect(project.read('mandate.rules.yaml')?.match(/\w+\/git_commit/g)).toEqual(['git/git_commit']);

      const { stdout } = await project.run(['mcp', 'wrap', '--yes']);
      expect(stdout.match(/- \{.*/g)).toEqual(['- { tool: "declined/git_commit", irreversible: false }']);
      expect(project.read('mandate.rules.yaml')).not.toContain('declined');

      project.write('mandate.rules.yaml', '');
      await wrap({ late: git }, []);
      expect(project.read('mandate.rules.yaml')).toBe('');
    },
  );

  it.each([
    ['', 'allow:\n  - LINE\n'],
    ['wait: 1m # short', 'wait: 1m # short\nallow:\n  - LINE\n'],
    ['\uFEFFallow: # ours\r\n# why\r\n- ls\r\n', '\uFEFFallow: # ours\r\n- LINE\r\n# why\r\n- ls\r\n'],
    ['allow:\n  # - ls\ndeny: [rm]\n', 'allow:\n  - LINE\n  # - ls\ndeny: [rm]\n'],
    ['allow: [ls] # ours\n', 'allow: [LINE, ls] # ours\n'],
  ])('adds a line to the rules %j', (given, added) => {
    const start = /^\uFEFF?/;
    const [text, changed] = [given.replace(start, '$&version: 2\n'), added.replace(start, '$&version: 2\n')];
    expect(addAllowLine(text, { tool: 'a/b', irreversible: false })).toBe(
      changed
        .replace(/( *)- LINE(\r?\n)/, '$1- tool: a/b$2$1  irreversible: false$2')
        .replace('LINE', '{ tool: "a/b", irreversible: false }'),
    );
  });

  it.each(['{ "version": 2, "deny": ["rm"] }', 'version: 2\nallow: &both [ls]\nask: *both\n'])(
    'leaves the rules %j alone',
    (text) => {
      expect(() => addAllowLine(text, { tool: 'a/b', irreversible: false })).toThrow('Add this rule');
    },
  );

  it.each([
    '[mcp_servers]\r\na = { command = "x" }\r\nb.command = "y"\r\n',
    'mcp_servers.a.command = "x"\nmcp_servers.b.command = "y"\nmcp_servers.a.env.K = "v"',
    '[mcp_servers."a".env]\nK = """\n[mcp_servers.c]\n"""\n[mcp_servers.b]\ncommand = "y"\n[ mcp_servers . a ]\ncommand = "x"',
  ])('replaces and removes a server in the TOML %j', (text) => {
    const place = { file: 'config.toml', field: 'mcp_servers' };
    const entry = { command: 'C:\\"new"', env: { 'A.B': 'c' } };
    const change = (next?: typeof entry): object =>
      Object.fromEntries(readEntries(place, writeEntry(place, text, 'a', next)));

    expect(change(entry)).toEqual({ a: entry, b: { command: 'y' } });
    expect(change()).toEqual({ b: { command: 'y' } });
  });
});

describe('mandate mcp --for', () => {
  const find = (text: string): object => findTarget({ for: text, env: [], header: [] }, world.cli.folder, {});

  it.each([
    ['npx -y @modelcontextprotocol/server-filesystem@latest .', 'filesystem'],
    ['uvx mcp-server-git', 'git'],
    ['/usr/bin/node servers/bank/dist/index.js', 'bank'],
    ['npx @playwright/mcp', 'playwright'],
    ['https://mcp.linear.app/mcp', 'linear'],
  ])('names %s %s', (text, name) => {
    expect(find(text)).toMatchObject({ name });
  });

  it('splits a command like a shell, without running one', () => {
    expect(find(String.raw`node "my \"a\".js" b\ c '$(d)' ''`)).toMatchObject({
      launch: { command: 'node', args: ['my "a".js', 'b c', '$(d)', ''] },
    });
    for (const text of ['node "a', ' ']) expect(() => find(text)).toThrow('--for must be a command');
  });

  it('answers lines that are not JSON, and continues', async () => {
    const { stdout } = await world.addProject().run(['mcp', '--no-start'], {}, 'hello\n\n[1]\n');

    expect(stdout.split('\n').map((line) => JSON.parse(line) as object)).toMatchObject(
      [1, 2].map(() => ({ id: null, error: { code: -32_700 } })),
    );
  });

  it('redacts a secret that starts with a slash, the user of an address, and the password of a proxy', () => {
    const env = { AWS_SECRET: '/k8Zq+1x', REMOTE: 'https://tok-1234@git.example', TOKEN_FILE: '/run/token' };
    const proxies = { HTTPS_PROXY: 'http://me:pw-1234@proxy.example', http_proxy: 'me:pw-5678@proxy.example:3128' };
    const redact = createRedactor({ command: 'x', args: [], env }, proxies);

    expect(redact('/k8Zq+1x tok-1234 pw-1234 pw-5678 /run/token')).toBe(
      '[redacted AWS_SECRET] [redacted url user] [redacted password] [redacted password] /run/token',
    );
  });

  it('redacts credentials from variables, options and addresses, and leaves settings alone', () => {
    const args = [
      '--api-key',
      'k-123456',
      '--token=t-123456',
      'postgres://app:p%40ss-word@db/shop',
      '--auth-mode',
      '--verbose',
    ];
    const env = {
      NODE_ENV: 'production',
      AWS_REGION: 'eu-west-1',
      KEY_FILE: '/etc/key',
      GH_PAT: 'ghp1',
      OTHER: 'Zx81aa9fZx81aa9f',
    };
    const kept = 'production eu-west-1 /etc/key --verbose postgres://app:';

    expect(
      createRedactor({ command: 'x', args, env })({
        list: [kept, 'k-123456 t-123456 p@ss-word p%40ss-word ghp1 Zx81aa9fZx81aa9f', 7],
      }),
    ).toEqual({
      list: [kept, expect.stringMatching(/^(?:\[redacted [\w-]+\] ?){6}$/), 7],
    });
  });
});
