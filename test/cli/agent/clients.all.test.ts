import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { describe, expect, it, onTestFinished } from 'vitest';
import { HookHome } from '../../integrations/hook/hook-home.ts';
import { withVersion } from '../../support/with-version.ts';

const FORCED = 'git push --force origin main';
const RULE = 'rewrite-shared-branch';
const USERS = 'home/.claude/settings.json';
const SHARED = 'shop/.claude/settings.json';
const CURSOR = 'home/.cursor/hooks.json';
const COPILOT = 'home/.copilot/hooks/mandate.json';
const GEMINI = 'home/.gemini/settings.json';

describe('Cursor', () => {
  const messageOf = (home: HookHome, tool: string, input: unknown): object => ({
    hook_event_name: 'preToolUse',
    conversation_id: 'c1',
    cursor_version: '3.32.24',
    workspace_roots: [home.project],
    cwd: '',
    tool_name: tool,
    tool_input: input,
  });

  it('gets an answer in its own form for each call', async () => {
    const home = new HookHome('.cursor');
    await home.init();
    const answer = async (tool: string, input: unknown): Promise<unknown> =>
      JSON.parse(await home.runHook(CURSOR, 'preToolUse', messageOf(home, tool, input), { cwd: 'home/.cursor' }));
    const denied = (rule: string): object => ({ permission: 'deny', agent_message: expect.stringContaining(rule) });

    expect(JSON.parse(home.read(CURSOR) ?? '')).toMatchObject({
      version: 1,
      hooks: { preToolUse: [{ failClosed: true }] },
    });
    expect(await answer('Shell', { command: 'npm test', cwd: '' })).toEqual({ permission: 'allow' });
    expect(await answer('Shell', { command: FORCED, cwd: '' })).toMatchObject(denied(RULE));
    expect(await answer('Delete', { file_path: `${home.project}/mandate.rules.yaml` })).toMatchObject(
      denied('guardrails'),
    );
    expect(await answer('MCP:delete_repository', '{"name":"shop"}')).toMatchObject(denied('destroy-infrastructure'));
    rmSync(home.path('data/judge/hook-program.cjs'));
    expect(await answer('Shell', { command: 'npm test' })).toMatchObject(denied('mandate doctor'));
  });

  it("is judged by Claude Code's hook only while it has no hook of its own", async () => {
    const home = new HookHome('.claude');
    await home.init();
    const send = (command: string): Promise<string> =>
      home.runHook(USERS, 'PreToolUse', messageOf(home, 'Shell', { command }));

    expect(await send('npm test')).toBe('');
    expect(await send(FORCED)).toContain(RULE);
    home.write(CURSOR, '{"version":1,"hooks":{"preToolUse":[{"command":"./own.sh"}]}}');
    expect(await send(FORCED)).toContain(RULE);
    await home.init();
    expect(await send(FORCED)).toBe('');
    expect(await home.call(FORCED)).toContain(RULE);
    expect(home.read(CURSOR)).toContain('./own.sh');
  });
});

it("judges Copilot CLI in Claude Code's hook only while it has no hook of its own", async () => {
  const home = new HookHome('.claude');
  await home.init();
  const asCopilot = { env: { COPILOT_PROJECT_DIR: home.project } };
  const edit = (patch: string): object => ({
    ...home.message(''),
    tool_name: 'Edit',
    tool_input: `*** Begin Patch\n${patch}\n*** End Patch`,
  });

  expect(await home.runHook(USERS, 'PreToolUse', edit('*** Add File: a.md\n+a'), asCopilot)).toBe('');
  const deletion = edit('*** Delete File: mandate.rules.yaml');
  expect(await home.runHook(USERS, 'PreToolUse', deletion, asCopilot)).toContain('change-guardrails');
  home.write('home/.copilot/settings.json', '{}');
  await home.init();
  expect(await home.runHook(USERS, 'PreToolUse', deletion, asCopilot)).toBe('');
  expect(await home.runHook(COPILOT, 'PreToolUse', deletion, asCopilot)).toContain('change-guardrails');
});

it('keeps the project of a session whose call runs elsewhere, except in a worktree', async () => {
  const home = new HookHome('.claude', '.codex');
  await home.init();
  home.write('home/notes/a.md', 'a');
  home.git('-C', 'shop', 'commit', '--quiet', '--allow-empty', '-m', 'Start');
  home.git('-C', 'shop', 'worktree', 'add', '--quiet', '../tree');
  // The temporary folder, where the test runs, is not protected.
  const removeIn = (cwd: string): object => ({ ...home.message('rm -r share'), cwd });

  expect(await home.runHook('home/.codex/hooks.json', 'PreToolUse', removeIn('/usr'))).toContain('Denied by rule');
  const asClaude = { env: { CLAUDE_PROJECT_DIR: home.project } };
  expect(await home.runHook(USERS, 'PreToolUse', removeIn('/usr'), asClaude)).toContain('Denied by rule');
  expect(await home.runHook(USERS, 'PreToolUse', removeIn(home.path('tree')), asClaude)).toBe('');
});

it('writes each hook where the variables of its client point', async () => {
  const home = new HookHome();
  const files = {
    CLAUDE_CONFIG_DIR: 'settings.json',
    CODEX_HOME: 'hooks.json',
    GEMINI_CLI_HOME: '.gemini/settings.json',
    XDG_CONFIG_HOME: 'opencode/plugins/mandate.js',
    COPILOT_HOME: 'hooks/mandate.json',
  };
  const env = Object.fromEntries(Object.keys(files).map((name) => [name, home.path(name)]));
  for (const [name, file] of Object.entries(files)) home.write(`${name}/${file}`, '');
  await home.init([], { env });

  for (const [name, file] of Object.entries(files)) expect(home.read(`${name}/${file}`)).toContain('/judge/hook.sh');
  home.write('other/config.toml', '');
  const findings = await home.doctor({ env: { ...env, CODEX_HOME: home.path('other') } });
  expect(findings['hook codex']).toMatch(/^fail: .*other\/hooks\.json is missing/);
  expect(findings['hook copilot']).toMatch(/^ok: .*couldn't check whether Copilot CLI runs it/);
});

it('refuses a call of Gemini CLI when the script fails', async () => {
  const home = new HookHome('.gemini');
  await home.init();
  home.write('data/judge/hook.sh', 'exit 1');

  expect(JSON.parse(await home.runHook(GEMINI, 'BeforeTool', home.message('ls')))).toMatchObject({ decision: 'deny' });
});

describe('with hooks for the team', () => {
  it('judges a call once, wherever the client starts', async () => {
    const home = new HookHome('.claude', '.gemini');
    await home.init();
    await home.init(['--shared']);
    const startedIn = (folder: string) => ({ env: { CLAUDE_PROJECT_DIR: home.path(folder) } });

    expect(await home.runHook(SHARED, 'PreToolUse', home.message(FORCED), startedIn('shop'))).toContain(RULE);
    expect(await home.call(FORCED, startedIn('shop'))).toBe('');
    expect(await home.call(FORCED, startedIn('shop/web'))).toContain(RULE);
    expect(await home.runHook(GEMINI, 'BeforeTool', home.message(FORCED))).toContain(RULE);
    expect(await home.runHook('shop/.gemini/settings.json', 'BeforeTool', home.message(FORCED))).toBe('');
    rmSync(home.path(GEMINI));
    expect(await home.runHook('shop/.gemini/settings.json', 'BeforeTool', home.message(FORCED))).toContain(RULE);
  });

  it('finds the data folder for an agent of a pipeline, which does not get MANDATE_DATA', async () => {
    const home = new HookHome('.claude');
    await home.init(['--shared']);
    const inPipeline = { env: { MANDATE_DATA: undefined } };

    expect(await home.runHook(SHARED, 'PreToolUse', home.message('ls'), inPipeline)).toBe('');
    expect(await home.runHook(SHARED, 'PreToolUse', home.message(FORCED), inPipeline)).toContain(RULE);
  });
});

it('stands aside for the hook of a run, but only if its socket exists', async () => {
  const home = new HookHome('.claude');
  await home.init(['--shared']);
  const server = createServer().listen(home.path('run.sock'));
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const env = { MANDATE_RUN_SOCKET: home.path('run.sock') };

  expect(await home.call(FORCED, { env })).toBe('');
  const stranger = { ...env, HOME: home.path('other'), MANDATE_DATA: undefined };
  expect(await home.runHook(SHARED, 'PreToolUse', home.message(FORCED), { env: stranger })).toBe('');
  for (const name of ['missing', USERS])
    expect(await home.call(FORCED, { env: { MANDATE_RUN_SOCKET: home.path(name) } })).toContain(RULE);
});

it('lets reading tools pass without the judge, until a line restricts them', async () => {
  const home = new HookHome('.claude');
  home.write('shop/mandate.rules.yaml', withVersion('extends: built-in\n'));
  await home.init();
  const read = (): Promise<string> =>
    home.runHook(USERS, 'PreToolUse', { ...home.message(''), tool_name: 'Read', tool_input: { file_path: '.env' } });
  expect(await read()).toBe('');
  const judged = home.read('data/judge/calls.jsonl');
  expect(await read()).toBe('');
  expect(home.read('data/judge/calls.jsonl')).toBe(judged);

  for (const line of ['{ read: .env }', '{ tool: Read }']) {
    home.write('shop/mandate.rules.yaml', withVersion(`deny: [${line}]\n`));
    for (const answer of [await read(), await read()]) expect(answer).toContain('Denied by rule');
  }
});

it('widens a hook that matches only some tools, and leaves the other hooks of its group alone', async () => {
  const home = new HookHome('.claude');
  const hooks = [
    { type: 'command', command: 'sh /old/judge/hook.sh claude' },
    { type: 'command', command: 'lint' },
  ];
  home.write(USERS, JSON.stringify({ hooks: { PreToolUse: [{ matcher: 'Bash', hooks }] } }));
  await home.init();

  const [others, own] = (JSON.parse(home.read(USERS) ?? '') as { hooks: { PreToolUse: { matcher: string }[] } }).hooks
    .PreToolUse;
  expect(others).toEqual({ matcher: 'Bash', hooks: [hooks[1]] });
  expect(['Bash', 'NewTool', 'Read'].filter((tool) => new RegExp(own?.matcher ?? '').test(tool))).toEqual([
    'Bash',
    'NewTool',
    'Read',
  ]);
  await home.mandate(['init', '--undo']);
  expect(JSON.parse(home.read(USERS) ?? '')).toEqual({ hooks: { PreToolUse: [others] } });
});

describe('mandate doctor', () => {
  it('reports tools that the rules do not know', async () => {
    const home = new HookHome('.claude');
    await home.init();
    await home.call('ls');
    await home.runHook(USERS, 'PreToolUse', { ...home.message(''), tool_name: 'Rewrite', tool_input: {} });

    expect((await home.doctor())['tools claude']).toMatch(/^warn: .*: Rewrite$/);
  });

  it('reports settings that turn hooks off', async () => {
    const home = new HookHome('.claude', '.codex', '.gemini');
    await home.init();
    home.write(SHARED, '{ "disableAllHooks": true }');
    home.write('home/.codex/config.toml', '[features]\nhooks = false\n');
    home.write('shop/.gemini/settings.json', '{ "hooksConfig": { "enabled": false } }');

    const off = expect.stringMatching(/^fail: .* turns hooks off/) as string;
    expect(await home.doctor()).toMatchObject({ 'hook claude': off, 'hook codex': off, 'hook gemini': off });
  });
});

describe('mandate init --undo', () => {
  it('keeps the hooks in the home folder until the last repository is undone', async () => {
    const home = new HookHome('.codex', '.cursor');
    home.git('init', '--quiet', 'blog');
    home.write('blog/mandate.rules.yaml', withVersion('extends: built-in\n'));
    await home.init();
    await home.init([], { cwd: 'blog' });

    expect(await home.mandate(['init', '--undo'])).toContain(`kept: still used by ${home.path('blog')}`);
    expect(home.read('home/.codex/hooks.json')).toContain('hook.sh');
    await home.mandate(['init', '--undo'], { cwd: 'blog' });
    expect(home.read('home/.codex/hooks.json')).toBeUndefined();
    expect(home.read(CURSOR)).toBeUndefined();
  });

  it('keeps the committed hook and rules of the team', async () => {
    const home = new HookHome('.claude');
    await home.init(['--shared']);
    const committed = [home.read(SHARED), home.read('shop/mandate.rules.yaml')];
    home.git('-C', 'shop', 'add', '.claude/settings.json', 'mandate.rules.yaml');
    home.git('-C', 'shop', 'commit', '--quiet', '-m', 'Add rules');
    await home.mandate(['init', '--undo']);

    expect([home.read(SHARED), home.read('shop/mandate.rules.yaml')]).toEqual(committed);
    expect(home.read(USERS)).toBeUndefined();
  });
});

it('tells the user of Claude Code where to see a call that waits', async () => {
  const home = new HookHome('.claude');
  await home.init();

  expect(JSON.parse(home.read(USERS) ?? '')).toMatchObject({
    hooks: { PreToolUse: [{ hooks: [{ statusMessage: expect.stringContaining('mandate status') }] }] },
  });
});

it('names the built-in rules that a rules file turns off', async () => {
  const home = new HookHome('.claude');
  await home.init();
  home.write('shop/mandate.rules.yaml', withVersion('extends: none\nask: [publish]\n'));

  expect(await home.mandate(['judge', 'ls'], { all: true })).toContain(RULE);
});

it('needs no approval for a call that Codex only reviews', async () => {
  const home = new HookHome('.codex');
  await home.init();
  const send = (isReview: boolean): Promise<string> =>
    home.runHook('home/.codex/hooks.json', 'PreToolUse', { ...home.message('npm publish'), review_only: isReview });

  expect(await send(true)).toBe('');
  expect(await send(false)).toContain('deny');
});

it('leaves the schema file of a project in place', async () => {
  const home = new HookHome('.claude');
  const [rules, schema] = ['shop/mandate.rules.yaml', 'shop/mandate.rules.schema.json'];
  home.write(schema, '{}');
  home.write(rules, '# yaml-language-server: $schema=./mandate.rules.schema.json\nversion: 2\nextends: built-in\n');
  const before = [home.read(rules), home.read(schema)];

  await home.init();
  await home.mandate(['init', '--undo']);

  expect([home.read(rules), home.read(schema)]).toEqual(before);
});
