import { join } from 'node:path';
import type { AgentClient } from '../../../judge/hook/message.ts';

/** Returns the folder with the user's settings of a client. Each client has its own variable for it. */
export function getClientFolder(client: AgentClient, home: string, env: NodeJS.ProcessEnv): string {
  switch (client) {
    case 'claude':
      return env['CLAUDE_CONFIG_DIR'] || join(home, '.claude');
    case 'codex':
      return env['CODEX_HOME'] || join(home, '.codex');
    case 'gemini':
      return join(env['GEMINI_CLI_HOME'] || home, '.gemini');
    case 'opencode':
      return env['OPENCODE_CONFIG_DIR'] || join(env['XDG_CONFIG_HOME'] || join(home, '.config'), 'opencode');
    case 'copilot':
      return env['COPILOT_HOME'] || join(home, '.copilot');
    case 'cursor':
      return join(home, '.cursor');
  }
}

const HOOK_FILES: Readonly<Record<Exclude<AgentClient, 'claude'>, string>> = {
  codex: 'hooks.json',
  gemini: 'settings.json',
  opencode: 'plugins/mandate.js',
  copilot: 'hooks/mandate.json',
  cursor: 'hooks.json',
};

/** Returns the user's file with the hook of a client. It applies in all folders. */
export function getUserHookFile(client: keyof typeof HOOK_FILES, home: string, env: NodeJS.ProcessEnv): string {
  return join(getClientFolder(client, home, env), HOOK_FILES[client]);
}

export function containsMandateHook(text: string): boolean {
  return /\/judge\/hook\.(?:sh|cjs)/.test(text);
}
