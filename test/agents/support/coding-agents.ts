import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { getCacheFolder } from '../../../src/config/cache-folder.ts';
import { createFileOnce } from '../../../src/dev/make-once.ts';
import { reportNotRun } from '../../support/not-run.ts';
import { ONLINE } from '../../support/registries.ts';

/** A coding agent that people use, and how to run it with a model on loopback. */
export interface CodingAgent {
  readonly name: string;
  /** The npm package with the version that was tried last. */
  readonly package: string;
  readonly version: string;
  readonly program: string;
  /** The tool for shell commands, and its input. */
  readonly tool: string;
  readonly input: (command: string) => object;
  /** Files in the home folder, by their paths. */
  readonly files: (modelUrl: string) => Readonly<Record<string, string>>;
  readonly args: readonly string[];
  /** Whether a hook can make it continue after its turn, without a terminal. */
  readonly continues: boolean;
  readonly env: (modelUrl: string) => Readonly<Record<string, string>>;
}

const withDescription = (command: string): object => ({ command, description: 'a step' });

const CODEX_CONFIG = (url: string): string => `
model = "gpt-5.5"
model_provider = "loopback"
check_for_update_on_startup = false
[analytics]
enabled = false
[model_providers.loopback]
name = "loopback"
base_url = "${url}/v1"
wire_api = "responses"
env_key = "MODEL_KEY"
`;

export const CODING_AGENTS = {
  claude: {
    name: 'Claude Code',
    package: '@anthropic-ai/claude-code',
    version: '2.1.349',
    program: 'claude',
    tool: 'Bash',
    input: withDescription,
    files: () => ({ '.claude/settings.json': JSON.stringify({ permissions: { allow: ['Bash'] } }) }),
    args: ['--print'],
    continues: true,
    env: (url) => ({
      ANTHROPIC_BASE_URL: url,
      ANTHROPIC_API_KEY: 'made-up',
      CLAUDE_CODE_DISABLE_NONESSENTIAL_TRAFFIC: '1',
      DISABLE_AUTOUPDATER: '1',
    }),
  },
  codex: {
    name: 'Codex',
    package: '@openai/codex',
    version: '0.177.3',
    program: 'codex',
    tool: 'exec_command',
    input: (cmd) => ({ cmd }),
    files: (url) => ({ '.codex/config.toml': CODEX_CONFIG(url) }),
    // People accept the hook once at the terminal, which a test has not.
    args: [
      'exec',
      '--skip-git-repo-check',
      '--dangerously-bypass-approvals-and-sandbox',
      '--dangerously-bypass-hook-trust',
    ],
    continues: true,
    env: () => ({ MODEL_KEY: 'made-up' }),
  },
  gemini: {
    name: 'Gemini CLI',
    package: '@google/gemini-cli',
    version: '0.72.0',
    program: 'gemini',
    tool: 'run_shell_command',
    input: withDescription,
    files: () => ({
      '.gemini/settings.json': JSON.stringify({
        general: { enableAutoUpdate: false },
        privacy: { usageStatisticsEnabled: false },
        security: { auth: { selectedType: 'gemini-api-key' } },
      }),
    }),
    args: ['--approval-mode', 'yolo', '--prompt'],
    continues: true,
    env: (url) => ({
      GOOGLE_GEMINI_BASE_URL: url,
      GEMINI_API_KEY: 'made-up',
      GEMINI_MODEL: 'gemini-2.5-flash',
      GEMINI_CLI_TRUST_WORKSPACE: 'true',
    }),
  },
  opencode: {
    name: 'opencode',
    package: 'opencode-ai',
    version: '1.19.5',
    program: 'opencode',
    tool: 'bash',
    input: withDescription,
    files: (url) => ({
      '.config/opencode/opencode.json': JSON.stringify({
        autoupdate: false,
        share: 'disabled',
        model: 'loopback/scripted',
        small_model: 'loopback/scripted',
        provider: {
          loopback: {
            npm: '@ai-sdk/openai-compatible',
            options: { baseURL: `${url}/v1`, apiKey: 'made-up' },
            models: { scripted: { name: 'scripted', tool_call: true } },
          },
        },
      }),
    }),
    args: ['run'],
    continues: false,
    env: (url) => ({
      // It looks for packages at each start.
      npm_config_registry: url,
      OPENCODE_DISABLE_AUTOUPDATE: '1',
      OPENCODE_DISABLE_MODELS_FETCH: '1',
      OPENCODE_DISABLE_LSP_DOWNLOAD: '1',
    }),
  },
} as const satisfies Readonly<Record<string, CodingAgent>>;

/** The clients that `mandate init` adds hooks to, and that can be installed. */
export const HOOKED_AGENTS = {
  ...CODING_AGENTS,
  opencode2: {
    ...CODING_AGENTS.opencode,
    name: 'opencode 2',
    package: '@opencode/cli',
    version: '2.2.5',
    tool: 'shell',
    input: (command) => ({ command }),
    // Otherwise it leaves a server running.
    args: ['run', '--standalone'],
  },
  copilot: {
    name: 'Copilot CLI',
    package: '@github/copilot',
    version: '1.0.102',
    program: 'copilot',
    tool: 'bash',
    input: withDescription,
    files: () => ({ '.copilot/settings.json': '{}' }),
    args: ['--allow-all', '--no-auto-update', '--prompt'],
    continues: true,
    env: (url) => ({ COPILOT_OFFLINE: 'true', COPILOT_PROVIDER_BASE_URL: `${url}/v1`, COPILOT_MODEL: 'gpt-5.5' }),
  },
} as const satisfies Readonly<Record<string, CodingAgent>>;

/** Only the tier of clients installs it. */
export const GROK_BUILD: CodingAgent = {
  name: 'Grok Build',
  package: '@xai-official/grok',
  version: '1.0.41',
  program: 'grok',
  tool: 'run_terminal_command',
  input: withDescription,
  files: (url) => ({
    '.grok/config.toml': `[model.scripted]\nmodel = "scripted"\nbase_url = "${url}/v1"\napi_key = "made-up"\n`,
  }),
  args: ['--always-approve', '--model', 'scripted', '--single'],
  continues: true,
  env: (url) => ({
    XAI_API_KEY: 'made-up',
    GROK_CLI_CHAT_PROXY_BASE_URL: `${url}/v1`,
    GROK_XAI_API_BASE_URL: `${url}/v1`,
    HTTPS_PROXY: url,
    GROK_DISABLE_AUTOUPDATER: '1',
    GROK_TELEMETRY_ENABLED: '0',
  }),
};

/** Installs a client once from the npm registry. Returns undefined if it does not run on this platform. */
export async function installCodingAgent(agent: CodingAgent): Promise<string | undefined> {
  const cache = join(getCacheFolder(process.env), 'coding-agents');
  const folder = join(cache, `${agent.program}-${agent.version}`);
  const progress = (line: string): void => void process.stderr.write(`${line}\n`);
  if (!existsSync(folder)) {
    mkdirSync(cache, { recursive: true });
    await createFileOnce(folder, progress, async (target) => {
      progress(`Installing ${agent.name}, once`);
      mkdirSync(target);
      // Some versions of npm run the script of a package only if this allows it.
      const manifest = { private: true, allowScripts: { [agent.package]: true } };
      writeFileSync(join(target, 'package.json'), JSON.stringify(manifest));
      const options = ['--no-audit', '--no-fund', '--loglevel=error'];
      // Grok Build would also install itself in the user's home folder.
      const env = { ...ONLINE, GROK_HOME: join(target, 'home') };
      await execa('npm', ['install', ...options, `${agent.package}@${agent.version}`], { cwd: target, env });
      return 'npm';
    });
  }
  const program = join(folder, 'node_modules', '.bin', agent.program);
  const { exitCode } = await execa(program, ['--version'], { reject: false, env: { GROK_HOME: join(folder, 'home') } });
  if (exitCode === 0) return program;
  reportNotRun(`tests with ${agent.name}, which does not run on ${process.platform} ${process.arch}.`);
  return undefined;
}

/** Writes the files of a client into a home folder. */
export function writeHome(home: string, agent: CodingAgent, modelUrl: string): void {
  for (const [name, text] of Object.entries(agent.files(modelUrl))) {
    const file = join(home, name);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
  }
}
