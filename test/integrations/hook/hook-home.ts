import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { execa } from 'execa';
import { onTestFinished } from 'vitest';
import { findRunningHookServer } from '../../../src/integrations/hook/hook-server.ts';
import { until } from '../../support/until.ts';
import { temporalSettings } from '../../cli/support/built.ts';
import { runHosted } from '../../cli/support/hosts.ts';

interface Options {
  /** Below the root. Default: the repository. */
  readonly cwd?: string;
  /** Returns the error output too. */
  readonly all?: boolean;
  readonly env?: Readonly<Record<string, string | undefined>>;
}

type Entry = { readonly command: string } & { readonly hooks?: readonly { readonly command: string }[] };

/** A user with the folders `home` and `data` and the repository `shop`, for one test. Paths are below the root. */
export class HookHome {
  readonly root = realpathSync(mkdtempSync(join(tmpdir(), 'mandate-hooks-')));
  readonly project = this.path('shop');

  /** Takes the folders of the clients that are installed, such as `.claude`. */
  constructor(...clientFolders: readonly string[]) {
    for (const folder of clientFolders) mkdirSync(this.path(`home/${folder}`), { recursive: true });
    this.git('init', '--quiet', this.project);
    onTestFinished(async () => {
      // A test may have moved the project.
      if (existsSync(this.path('data/judge'))) await this.mandate(['dev', '--stop'], { cwd: '.' });
      rmSync(this.root, { recursive: true, force: true, maxRetries: 3 });
    });
  }

  path(name: string): string {
    return join(this.root, name);
  }

  read(name: string): string | undefined {
    return existsSync(this.path(name)) ? readFileSync(this.path(name), 'utf8') : undefined;
  }

  write(name: string, text: string): void {
    mkdirSync(dirname(this.path(name)), { recursive: true });
    writeFileSync(this.path(name), text, { mode: 0o700 });
  }

  git(...args: readonly string[]): void {
    execFileSync('git', ['-c', 'user.name=Test', '-c', 'user.email=test@example.com', ...args], { cwd: this.root });
  }

  async mandate(args: readonly string[], options: Options = {}): Promise<string> {
    const { env, cwd } = this.place(options);
    const { stdout, stderr } = await runHosted(args, env, cwd);
    return options.all === true ? stdout + stderr : stdout;
  }

  /** Runs `mandate init`. Hooks do not start Mandate. */
  init(args: readonly string[] = [], options: Options = {}): Promise<string> {
    return this.mandate(['init', '--yes', '--no-start', ...args], options);
  }

  /**
   * Writes the files that `init` of a release has left, with a broken judge in place of its own. 0.3.0 ran in `shop`,
   * and with `--shared` in `team`. Later ones ran in `shop`, from `global/node_modules/mandate`.
   */
  restoreRelease(version: '0.3.0' | '0.9.0' | '0.10.0'): void {
    const recorded = gunzipSync(
      readFileSync(new URL(`../../releases/hooks-${version}.json.gz`, import.meta.url)),
    ).toString();
    const files = JSON.parse(recorded.replaceAll('@ROOT@', this.root).replaceAll('@NODE@', process.execPath)) as object;
    this.git('init', '--quiet', 'team');
    for (const name of ['hook.cjs', 'hook-program.cjs']) this.write(`data/judge/${name}`, 'process.exit(1);');
    for (const [name, text] of Object.entries(files)) this.write(name, text as string);
  }

  /** Runs the first hook of an event in a settings file, as a client does. */
  async runHook(file: string, event: string, message: object, options: Options = {}): Promise<string> {
    const { hooks } = JSON.parse(this.read(file) ?? '') as { hooks: Record<string, readonly Entry[]> };
    const [entry] = hooks[event] ?? [];
    const { command = 'false' } = entry?.hooks?.[0] ?? entry ?? {};
    return (await execa('sh', ['-c', command], { ...this.place(options), input: JSON.stringify(message) })).stdout;
  }

  /** Sends a shell command to the user's hook of Claude Code. */
  call(command: string, options: Options = {}): Promise<string> {
    return this.runHook('home/.claude/settings.json', 'PreToolUse', this.message(command), options);
  }

  /** Sends a shell command to the plugin of opencode. Returns the error that refuses it, or an empty text. */
  async runPlugin(command: string): Promise<string> {
    const program = `${this.read('home/.config/opencode/plugins/mandate.js')}
      const hooks = await server({ directory: process.cwd() });
      await hooks['tool.execute.before']({ tool: 'bash', sessionID: 's1' }, { args: ${JSON.stringify({ command })} })
        .catch((error) => console.log(error.message));`;
    return (await execa(process.execPath, ['--input-type=module'], { ...this.place({}), input: program })).stdout;
  }

  message(command: string): object {
    const call = { tool_name: 'Bash', tool_input: { command } };
    return { hook_event_name: 'PreToolUse', session_id: 's1', cwd: this.project, ...call };
  }

  /** Returns the process ID of Mandate, once it is ready. */
  async serverPid(): Promise<number> {
    return (await until('the server', () => findRunningHookServer(this.path('data/judge')))).pid;
  }

  async doctor(options: Options = {}): Promise<Readonly<Record<string, string>>> {
    const findings = JSON.parse(await this.mandate(['doctor', '--json'], options)) as Record<string, string>[];
    return Object.fromEntries(findings.map(({ check = '', status, detail }) => [check, `${status}: ${detail}`]));
  }

  place({ cwd = 'shop', env }: Options) {
    const own = {
      HOME: this.path('home'),
      MANDATE_DATA: this.path('data'),
      ...temporalSettings(),
    };
    return {
      cwd: this.path(cwd),
      extendEnv: false,
      env: { PATH: `${this.path('bin')}:/usr/bin:/bin`, ...own, ...env },
    };
  }
}
