import { rmSync } from 'node:fs';
import { expect, it } from 'vitest';
import { built } from '../support/built.ts';
import { HookHome } from '../../integrations/hook/hook-home.ts';

const USERS = 'home/.claude/settings.json';
const GROK = 'home/.grok/hooks/mandate.json';
const CODEX = 'home/.codex/hooks.json';
const DENIED = 'git commit --no-verify -m x';

it('names the clients that have no hook or are too old, and takes Antigravity for no Gemini CLI', async () => {
  const home = new HookHome('.claude', '.gemini/antigravity', '.qwen');
  home.write('bin/codex', '#!/bin/sh\n[ "$1" = --version ] && echo codex-cli 0.99.1\n');
  home.write('bin/claude', '#!/bin/sh\n[ "$1" = --version ] && echo 2.1.1000\n');
  expect(await home.mandate(['status'])).not.toContain('Antigravity');

  const outputs = [await home.init(), await home.mandate(['status']), Object.values(await home.doctor()).join('\n')];
  for (const output of outputs) {
    for (const text of ['Antigravity is installed', 'Qwen Code is installed', 'Codex 0.99.1 is too old'])
      expect(output).toContain(text);
    expect(output).not.toMatch(/Gemini CLI|Claude Code \S+ is too old/);
  }
  home.write('home/.gemini/installation_id', 'a');
  await home.init();
  expect(await home.mandate(['status'])).toMatch(/installed for .*Gemini CLI/);
});

it("judges Grok Build in Claude Code's hook only while it has no hook of its own", async () => {
  const home = new HookHome('.claude');
  await home.init();
  const send = (file: string, tool: string, input: object): Promise<string> => {
    const message = { ...home.message(''), hookEventName: 'pre_tool_use', workspaceRoot: home.project };
    const env = { GROK_HOOK_EVENT: 'pre_tool_use' };
    return home.runHook(file, 'PreToolUse', { ...message, tool_name: tool, tool_input: input }, { env });
  };
  // Grok Build skips a command with a variable that the environment lacks and the command does not assign.
  const settings = home.read(USERS) ?? '';
  for (const [, name] of settings.matchAll(/\$(?!HOME\b)(\w+)/g))
    expect(settings).toMatch(new RegExp(`(?:"|; )${name}=|read -r ${name} `));

  expect(await send(USERS, 'run_terminal_command', { command: DENIED })).toContain('skip-checks');
  home.write('home/.grok/config.toml', '');
  await home.init();
  expect(await send(USERS, 'run_terminal_command', { command: DENIED })).toBe('');
  expect(await send(GROK, 'run_terminal_command', { command: DENIED })).toContain('skip-checks');
  expect(await send(GROK, 'search_replace', { file_path: home.path(GROK) })).toContain('change-guardrails');
  expect(await send(GROK, 'scheduler_delete', { id: 'a' })).toBe('');
});

it('applies the rules after the data folder was deleted, as long as Mandate is installed', async () => {
  const home = new HookHome('.claude', '.codex', '.gemini', '.copilot', '.cursor', '.grok', '.config/opencode');
  await home.init();
  rmSync(home.path('data'), { recursive: true });
  const send =
    (file: string, event: string, tool: string, more = {}) =>
    (command: string): Promise<string> =>
      home.runHook(file, event, { ...home.message(command), hook_event_name: event, tool_name: tool, ...more });
  const clients = {
    claude: send(USERS, 'PreToolUse', 'Bash'),
    codex: send(CODEX, 'PreToolUse', 'Bash'),
    gemini: send('home/.gemini/settings.json', 'BeforeTool', 'run_shell_command'),
    copilot: send('home/.copilot/hooks/mandate.json', 'PreToolUse', 'Bash'),
    cursor: send('home/.cursor/hooks.json', 'preToolUse', 'Shell', { workspace_roots: [home.project] }),
    grok: send(GROK, 'PreToolUse', 'run_terminal_command'),
    opencode: (command: string) => home.runPlugin(command),
  };
  for (const call of Object.values(clients)) expect(await call('ls')).toMatch(/data folder.* gone.*mandate uninstall/);
  expect(await home.runHook(CODEX, 'Stop', { hook_event_name: 'Stop' })).toBe('');
  expect((await home.doctor())['hook codex']).toMatch(/^fail: .* cannot judge any call, because .* data folder/);

  home.write('bin/mandate', `#!/bin/sh\nexec '${process.execPath}' '${await built()}' "$@"\n`);
  for (const [client, call] of Object.entries(clients)) {
    expect(client).toEqual(client);
    expect(await call('ls')).toEqual(client === 'cursor' ? '{"permission":"allow"}' : '');
    expect(await call(DENIED)).toContain('skip-checks');
    expect(await call('npm publish')).toMatch(/data folder of Mandate is gone.*mandate init/);
  }
  const findings = await home.doctor();
  for (const client of Object.keys(clients))
    expect(findings[`hook ${client}`]).toMatch(/^fail: .* refuses calls that need approval, because .* data folder/);
});

it('keeps the command that Codex already trusts, and says why it fails without the data folder', async () => {
  const home = new HookHome('.codex');
  await home.init();
  const earlier = (home.read(CODEX) ?? '').replaceAll(/ 2>\/dev\/null .*"(,?)$/gm, '"$1');
  expect(earlier).not.toContain('||');
  home.write(CODEX, earlier);

  expect(await home.init()).toContain('already up to date');

  rmSync(home.path('data'), { recursive: true });
  home.write('bin/mandate', '');
  expect(await home.mandate(['status'])).toMatch(
    /Codex: .* cannot judge any call, because .* data folder .*mandate init/,
  );
  await home.init();
  expect(await home.runHook(CODEX, 'PreToolUse', home.message('ls'))).toBe('');
  expect(await home.runHook(CODEX, 'PreToolUse', home.message(DENIED))).toContain('skip-checks');
});
