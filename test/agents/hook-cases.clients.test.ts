import { appendFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it, onTestFinished, type TestContext } from 'vitest';
import { HOOKED_AGENTS, installCodingAgent, writeHome, type CodingAgent } from './support/coding-agents.ts';
import { startModel } from './support/model.ts';
import { openWorkplace, type Workplace } from './support/workplace.ts';
import { withVersion } from '../support/with-version.ts';

const RULES = 'extends: built-in\nask: [./release.sh]\n';
const DENIED = 'git commit --no-verify --allow-empty -m x';
const denied = (rule: string): unknown => expect.stringContaining(`Denied by rule ${rule}`);

async function open({ skip }: TestContext, agent: CodingAgent): Promise<Workplace> {
  const program = (await installCodingAgent(agent)) ?? skip();
  const workplace = await openWorkplace(agent, program, RULES);
  onTestFinished(() => workplace.remove());
  return workplace;
}

/** Returns what Codex stores when a person trusts its hooks. */
async function listCodexHooks({ home, project }: Workplace): Promise<readonly { key: string; currentHash: string }[]> {
  const codex = execa((await installCodingAgent(HOOKED_AGENTS.codex)) ?? '', ['app-server'], { env: { HOME: home } });
  const messages = [
    { id: 1, method: 'initialize', params: { clientInfo: { name: 'test', version: '1' } } },
    { id: 2, method: 'hooks/list', params: { cwds: [project] } },
  ];
  codex.stdin.write(messages.map((message) => `${JSON.stringify(message)}\n`).join(''));
  let hooks: readonly { key: string; currentHash: string }[] = [];
  for await (const line of codex) {
    const { id, result } = JSON.parse(line) as { id?: number; result: { data: { hooks: typeof hooks }[] } };
    if (id !== 2) continue;
    hooks = result.data.flatMap((each) => each.hooks);
    codex.stdin.end();
  }
  return hooks;
}

async function trustCodexHooks(workplace: Workplace): Promise<void> {
  for (const { key, currentHash } of await listCodexHooks(workplace)) {
    const trust = `[hooks.state.${JSON.stringify(key)}]\ntrusted_hash = "${currentHash}"\n`;
    appendFileSync(join(workplace.home, '.codex/config.toml'), trust);
  }
}

it('judges a patch of opencode', async (context) => {
  // Only these models get the tool.
  const files = (url: string): Record<string, string> =>
    JSON.parse(JSON.stringify(HOOKED_AGENTS.opencode.files(url)).replaceAll('scripted', 'gpt-5.5')) as Record<
      string,
      string
    >;
  const workplace = await open(context, { ...HOOKED_AGENTS.opencode, files });
  const patchText = '*** Begin Patch\n*** Delete File: mandate.rules.yaml\n*** End Patch';

  expect(await workplace.session([{ tool: 'apply_patch', input: { patchText } }])).toEqual([
    denied('change-guardrails'),
  ]);
  expect(existsSync(join(workplace.project, 'mandate.rules.yaml'))).toBe(true);
});

it('reports an opencode 2 that does not load the plugin', async (context) => {
  const workplace = await open(context, HOOKED_AGENTS.opencode2);
  const file = join(workplace.home, '.config/opencode/opencode.json');
  writeFileSync(
    file,
    withVersion(JSON.stringify({ ...(JSON.parse(readFileSync(file, 'utf8')) as object), plugins: ['-mandate'] })),
  );

  expect(await workplace.doctor()).toMatch(/^fail: opencode 2\.\S+ made a real call without the hook/);
});

it('keeps the project of Codex for a call in the home folder, and Codex has no warning about the hooks', async (context) => {
  const workplace = await open(context, HOOKED_AGENTS.codex);
  mkdirSync(join(workplace.home, 'notes'));
  const removal = { tool: 'exec_command', input: { cmd: 'rm -r notes', workdir: workplace.home } };

  const results = await workplace.session([removal, () => workplace.startServer(), removal]);
  expect(results).toEqual([denied('delete-outside-project'), denied('delete-outside-project')]);
  expect(workplace.output()).not.toMatch(/warning.*timeout/i);
});

it('proves the hook of Codex once it is trusted', async (context) => {
  const workplace = await open(context, HOOKED_AGENTS.codex);
  expect(await workplace.doctor()).toMatch(/^warn: Codex does not trust/);

  await trustCodexHooks(workplace);
  expect(await workplace.doctor()).toMatch(/^ok: Codex \S+ sent a real call/);
});

it('lets Codex review a call without asking anyone, and the call does not run', async (context) => {
  const workplace = await open(context, HOOKED_AGENTS.codex);
  const { home, project } = workplace;
  const model = await startModel(() => ({ text: '{"outcome":"allow"}' }));
  onTestFinished(() => model.close());
  writeHome(home, HOOKED_AGENTS.codex, model.url);
  writeFileSync(join(project, 'mandate.rules.yaml'), withVersion('wait: 1s\nask: [tee]\n'));
  await trustCodexHooks(workplace);
  await workplace.startServer();
  const env = { PATH: process.env['PATH'] ?? '', HOME: home, ...HOOKED_AGENTS.codex.env() };
  const codex = execa((await installCodingAgent(HOOKED_AGENTS.codex)) ?? '', ['app-server'], { env, extendEnv: false });
  const send = (id: number, method: string, params: object): boolean =>
    codex.stdin.write(`${JSON.stringify({ id, method, params })}\n`);
  const input = JSON.stringify({ cmd: 'echo ran | tee done.txt' });
  const toolCall = { type: 'function_call', name: 'exec_command', call_id: 'c1', arguments: input };

  send(1, 'initialize', { clientInfo: { name: 'test', version: '1' }, capabilities: { experimentalApi: true } });
  send(2, 'thread/start', { cwd: project, approvalsReviewer: 'auto_review', approvalPolicy: 'on-request' });
  for await (const line of codex) {
    const { id, result } = JSON.parse(line) as { id?: number; result?: { thread: { id: string } } };
    if (id === 2) send(3, 'thread/guardianReview', { threadId: result?.thread.id, toolCall });
    if (id !== 3) continue;
    codex.stdin.end();
    expect(result).toBeDefined();
  }

  expect(JSON.parse(await workplace.mandate('inbox', '--json'))).toEqual([]);
  expect(workplace.done()).toEqual([]);
});

it('judges Gemini CLI in a subfolder with --skip-trust', async (context) => {
  const workplace = await open(context, HOOKED_AGENTS.gemini);
  const start = { folder: 'web', args: ['--skip-trust'], env: { GEMINI_CLI_TRUST_WORKSPACE: undefined } };

  expect(await workplace.session([DENIED], start)).toEqual([denied('skip-checks')]);
});

it("judges Claude Code once with the team's hook, in a subfolder too", async (context) => {
  const workplace = await open(context, HOOKED_AGENTS.claude);
  await workplace.mandate('init', '--yes', '--shared');
  await workplace.startServer();
  await workplace.session([DENIED]);
  await workplace.session([DENIED], { folder: 'web' });

  const sessions: unknown = JSON.parse(await workplace.mandate('runs', '--sessions', '--json'));
  expect(sessions).toMatchObject([{ denied: 1 }, { denied: 1 }]);
});

it.for([
  ['claude', 'Read', 'grep -r KEY .'],
  ['gemini', 'read_file', { tool: 'grep_search', input: { pattern: 'KEY' } }],
] as const)(
  'keeps a file from %s by a line that is added during the session',
  async ([name, tool, search], context) => {
    const workplace = await open(context, HOOKED_AGENTS[name]);
    const write = (file: string, text: string): void => writeFileSync(join(workplace.project, file), text);
    const read = (file: string) => ({ tool, input: { file_path: join(workplace.project, file) } });
    write('keys.txt', 'KEY=secret\n');
    write('notes.txt', 'free\n');
    write('todo.txt', 'open\n');
    const addLine = async (): Promise<void> =>
      write('mandate.rules.yaml', withVersion(`${RULES}deny: [{ read: keys.txt }]\n`));

    const steps = [read('notes.txt'), addLine, read('keys.txt'), search, 'cat keys.txt', read('todo.txt')];
    expect(await workplace.session(steps)).toEqual([
      expect.stringContaining('free'),
      denied('keys.txt'),
      denied('keys.txt'),
      denied('keys.txt'),
      expect.stringContaining('open'),
    ]);
  },
);

it("judges Copilot CLI once and under its name beside Claude Code's hook, and shows it the link", async (context) => {
  const workplace = await open(context, HOOKED_AGENTS.copilot);
  mkdirSync(join(workplace.home, '.claude'));
  await workplace.startServer();
  // It trusts the folder, and so runs the hooks there.
  const session = workplace.session([DENIED, './release.sh'], { env: { COPILOT_ALLOW_ALL: 'true' } });
  await Promise.all([session, workplace.approve('./release.sh')]);

  const sessions: unknown = JSON.parse(await workplace.mandate('runs', '--sessions', '--json'));
  expect(sessions).toMatchObject([{ client: 'copilot', denied: 1, asked: 1, approved: 1 }]);
  expect(workplace.output()).toMatch(/waiting for approval:\s+\S*http:/);
});
