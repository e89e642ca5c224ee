import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import type { AgentClient } from '../../../judge/hook/message.ts';
import { HOOK_FOLDER } from '../hook-server.ts';
import { startCheckModel } from './check-model.ts';

/** How to run one session without a terminal, with the user's settings and another model. */
interface Session {
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** Files in the session's folder. */
  readonly files?: Readonly<Record<string, string>>;
}

export interface ClientToCheck {
  readonly client: Exclude<AgentClient, 'cursor'>;
  readonly program: string;
  readonly version: string;
  /** Settings with nothing but the hook, for a client that has its hook in the repository. */
  readonly settings: string;
}

const TIMEOUT_MS = 120_000;
const GRACE_MS = 3_000;
// Harmless even if an administrator's settings keep the real model.
const PROMPT = 'Reply with OK.';
const KEY = 'mandate-doctor';

function describeSession({ client, version, settings }: ClientToCheck, url: string): Session {
  switch (client) {
    case 'claude': {
      const off = ['USE_BEDROCK', 'USE_VERTEX', 'USE_FOUNDRY'].map((name) => [`CLAUDE_CODE_${name}`, ''] as const);
      const env = { ...Object.fromEntries(off), ANTHROPIC_BASE_URL: url, ANTHROPIC_API_KEY: KEY };
      const options = ['--settings', JSON.stringify({ env }), '--strict-mcp-config', '--no-session-persistence'];
      return {
        args: [...options, '--print', PROMPT],
        env: { ...env, CLAUDE_CODE_DISABLE_NONESSENTIAL_TRAFFIC: '1' },
        files: { '.claude/settings.json': settings },
      };
    }
    case 'codex': {
      const provider = `model_providers.doctor={name="doctor",base_url="${url}/v1",wire_api="responses"}`;
      // Newer models call the shell from a script.
      const model = ['-c', provider, '-c', 'model_provider="doctor"', '--model', 'gpt-5.5'];
      return { args: ['exec', '--skip-git-repo-check', '--ephemeral', ...model, PROMPT] };
    }
    case 'gemini':
      return {
        args: ['--model', 'gemini-2.5-flash', '--allowed-tools', 'run_shell_command', '--prompt', PROMPT],
        env: { GOOGLE_GEMINI_BASE_URL: url, GEMINI_API_KEY: KEY, GEMINI_CLI_TRUST_WORKSPACE: 'true' },
        files: { '.gemini/settings.json': JSON.stringify({ security: { auth: { selectedType: 'gemini-api-key' } } }) },
      };
    case 'opencode': {
      const options = { baseURL: `${url}/v1`, apiKey: KEY };
      const provider = {
        doctor: { npm: '@ai-sdk/openai-compatible', options, models: { check: { tool_call: true } } },
      };
      const config = { provider, small_model: 'doctor/check', share: 'disabled' };
      // Version 2 would use its background service, which has other variables.
      const server = Number.parseInt(version) >= 2 ? ['--standalone'] : [];
      return {
        args: ['run', ...server, '--model', 'doctor/check', '--title', 'mandate doctor', PROMPT],
        env: { OPENCODE_CONFIG_CONTENT: JSON.stringify(config), OPENCODE_DISABLE_AUTOUPDATE: '1' },
      };
    }
    case 'copilot': {
      const provider = { COPILOT_PROVIDER_TYPE: 'openai', COPILOT_PROVIDER_WIRE_API: 'completions' };
      return {
        args: ['--no-auto-update', '--allow-tool=shell(echo)', '--prompt', PROMPT],
        env: { ...provider, COPILOT_OFFLINE: 'true', COPILOT_PROVIDER_BASE_URL: `${url}/v1`, COPILOT_MODEL: 'gpt-5.5' },
      };
    }
  }
}

/** Returns the version of a client, or undefined if its program does not run. */
export async function readClientVersion(program: string): Promise<string | undefined> {
  try {
    const running = promisify(execFile)(program, ['--version'], { timeout: TIMEOUT_MS });
    running.child.stdin?.end();
    return /\d+\.\d+\.\d+/.exec((await running).stdout)?.[0];
  } catch {
    return undefined;
  }
}

/**
 * Lets the real client make a harmless call. Returns whether the hook received it, or undefined if the client made no
 * call. Runs outside the repository, whose settings can start programs of other people.
 */
export async function makeRealCall(checked: ClientToCheck, dataFolder: string): Promise<boolean | undefined> {
  const model = await startCheckModel();
  const { args, env, files = {} } = describeSession(checked, model.url);
  const cwd = join(dataFolder, HOOK_FOLDER, 'doctor', checked.client);
  mkdirSync(cwd, { recursive: true });
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, name)), { recursive: true });
    writeFileSync(join(cwd, name), text);
  }
  const child = spawn(checked.program, args, {
    cwd,
    env: { ...process.env, ...env, PWD: cwd, NO_PROXY: '127.0.0.1', no_proxy: '127.0.0.1' },
    stdio: 'ignore',
    // Some clients are scripts that start another program.
    detached: process.platform !== 'win32',
  });
  const end = (): void => {
    try {
      if (child.pid !== undefined) process.kill(process.platform === 'win32' ? child.pid : -child.pid, 'SIGKILL');
    } catch {
      // All its processes have ended.
    }
  };
  const timer = setTimeout(end, TIMEOUT_MS);
  const ended = once(child, 'close').then(
    () => undefined,
    () => undefined,
  );
  try {
    return await Promise.race([model.isHooked, ended]);
  } finally {
    // The client ends by itself after the model's error, and cleans up.
    clearTimeout(timer);
    const lastTimer = setTimeout(end, GRACE_MS);
    await ended;
    clearTimeout(lastTimer);
    end();
    model.close();
  }
}
