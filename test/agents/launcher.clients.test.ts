import { execFileSync, spawn } from 'node:child_process';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it, onTestFinished, type TestContext } from 'vitest';
import { listCodexHooks } from '../../src/integrations/adapters/codex/list-hooks.ts';
import { isProcessAlive } from '../../src/dev/is-alive.ts';
import { readOptionalText } from '../../src/files/read-file.ts';
import { BANK } from '../integrations/mcp/support/mcp-world.ts';
import { until } from '../support/until.ts';
import { CODING_AGENTS, installCodingAgent, writeHome, type CodingAgent } from './support/coding-agents.ts';
import { startModel } from './support/model.ts';
import { openWorkplace } from './support/workplace.ts';

async function open({ skip }: TestContext, agent: CodingAgent, rules: string) {
  const program = (await installCodingAgent(agent)) ?? skip();
  const workplace = await openWorkplace(agent, program, rules);
  onTestFinished(() => workplace.remove());
  return { workplace, program };
}

// Only the `script` of util-linux has these options.
it.runIf(process.platform === 'linux').for([
  ['with its daemon', ''],
  ['without it', '--dangerously-bypass-approvals-and-sandbox --dangerously-bypass-hook-trust'],
])('lets Codex in a terminal end its turn while a request is open, %s', async ([, option], context) => {
  const agent = CODING_AGENTS.codex;
  const { workplace, program } = await open(context, agent, 'wait: 1s\nask: [./release.sh]\n');
  const { home, project } = workplace;
  await workplace.startServer();
  const times: number[] = [];
  const model = await startModel((replies) => {
    times[replies] = Date.now();
    return replies === 0 ? { id: 'call_0', tool: agent.tool, input: agent.input('./release.sh') } : { text: 'done' };
  });
  onTestFinished(() => model.close());
  writeHome(home, agent, model.url);
  appendFileSync(join(home, '.codex/config.toml'), `[projects."${project}"]\ntrust_level = "trusted"\n`);
  const env = { PATH: process.env['PATH'], HOME: home, TERM: 'xterm-256color', ...agent.env() };
  const hooks = (await listCodexHooks([program, 'app-server'], project, env, 60_000)) ?? [];
  const trust = hooks.map(({ key, currentHash }) => `[hooks.state."${key}"]\ntrusted_hash = "${currentHash}"\n`);
  appendFileSync(join(home, '.codex/config.toml'), `${trust.join('')}[features]\ndaemon_updates = false\n`);
  onTestFinished(
    async () => void (await execa(program, ['app-server', 'daemon', 'stop'], { env, reject: false, timeout: 20_000 })),
  );
  // Codex starts this process beside its daemon, and never stops it.
  onTestFinished(() => {
    const updater = readOptionalText(join(home, '.codex/app-server-daemon/daemon-updater.pid'));
    const { pid = 0 } = JSON.parse(updater || '{}') as { pid?: number };
    if (isProcessAlive(pid)) process.kill(pid);
  });
  const command = `stty rows 40 cols 120; exec '${program}' ${option} 'Do it.'`;
  const terminal = spawn('script', ['-qefc', command, '/dev/null'], { cwd: project, env });
  onTestFinished(() => void terminal.kill());
  terminal.stdout.on('data', (part: Buffer) => {
    if (part.includes('\u001B[6n')) terminal.stdin.write('\u001B[1;1R');
  });

  // It may first offer a newer model, and ignores keys that come too early.
  const declining = setInterval(() => times.length === 0 && terminal.stdin.write('2'), 2_000);
  onTestFinished(() => clearInterval(declining));

  const endedAt = await until('the end of the turn', () => times[1]);
  // Codex sends the next prompt only after its hooks for the end of the turn.
  terminal.stdin.write('\u001B[200~Go on.\u001B[201~');
  const typing = setInterval(() => terminal.stdin.write('\t'), 1_000);
  onTestFinished(() => clearInterval(typing));
  const continuedAt = await until('the next turn', () => times[2]);

  expect(model.results()[0]).toContain('Waiting for approval');
  expect(continuedAt - endedAt).toBeLessThan(30_000);
});

it('governs a server of a committed .mcp.json in Claude Code, and leaves that file as it is', async (context) => {
  const settings = { enableAllProjectMcpServers: true, permissions: { allow: ['mcp__bank'] } };
  const agent = { ...CODING_AGENTS.claude, files: () => ({ '.claude/settings.json': JSON.stringify(settings) }) };
  const { workplace } = await open(context, agent, 'deny: [{ tool: bank/pay, when: input.amount > 1 }]\n');
  const file = join(workplace.project, '.mcp.json');
  const committed = JSON.stringify({ mcpServers: { bank: { command: 'node', args: [BANK] } } });
  writeFileSync(file, committed);
  execFileSync('git', ['add', '.mcp.json'], { cwd: workplace.project });
  // Only the wrapping may stop the call.
  await workplace.mandate('init', '--undo');
  const pay = { tool: 'mcp__bank__pay', input: { to: 'ben', amount: 5 } };

  await workplace.mandate('mcp', 'wrap', '--yes');
  expect(await workplace.session([pay], { folder: 'web' })).toEqual([expect.stringContaining('Denied')]);
  await workplace.mandate('mcp', 'wrap', '--undo');
  expect(await workplace.session([pay])).toEqual([expect.not.stringContaining('Denied')]);
  expect(readFileSync(file, 'utf8')).toBe(committed);
});

it('judges a session of Claude Code from above only where it acts in the project', async (context) => {
  const { workplace } = await open(context, CODING_AGENTS.claude, 'extends: built-in\ndeny: [touch release]\n');

  const results = await workplace.session(['touch release', 'cd shop && touch release'], { folder: '..' });

  expect(results).toEqual([expect.not.stringContaining('Denied'), expect.stringContaining('Denied by rule')]);
  expect(JSON.parse(await workplace.mandate('runs', '--sessions', '--json'))).toMatchObject([
    { allowed: 0, denied: 1 },
  ]);
});
