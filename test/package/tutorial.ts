import { mkdir, mkdtemp, readFile, rm, symlink } from 'node:fs/promises';
import { homedir, tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import { onTestFinished } from 'vitest';
import { getCacheFolder } from '../../src/config/cache-folder.ts';
import { tryTo } from '../../packages/tools/values.ts';
import { ONLINE } from '../support/registries.ts';
import { until } from '../support/until.ts';

const PLACEHOLDER = /\b(ID|RUN|SESSION|LINK|DIGEST|PID)\b/g;
const ANSWER = /^> (approve)$/;
const WAITS = 'In another terminal';
const KILL_WORKER = 'kill -9 PID';
const SERVER = /temporal server start-dev|npm run worker/;
const LOOK = /^temporal workflow (query|describe|list) /;
const NETWORK_SETTING = /^(PIP_.*|npm_config_registry|SSL_CERT_FILE|(https?|no)_proxy)$/i;
const OUTPUT_SECONDS = 180;

/** A command of a page, with the lines below it. */
interface Step {
  /** Absent where a block shows further output of an earlier command. */
  readonly command?: string;
  readonly lines: string[];
}

/** Follows a whole page as a new user who has `program` on the PATH. Returns the number of steps. */
export async function followPage(file: string, program: string): Promise<number> {
  const reader = await Reader.create(program);
  return reader.follow(await readFile(file, 'utf8'));
}

/** A new user with an empty home folder and some terminals, which last until the end of the test. */
export class Reader {
  readonly home: string;
  readonly #program: string;
  readonly #words = new Map<string, string>();
  readonly #servers = new Map<string, Command>();

  private constructor(home: string, program: string) {
    this.home = home;
    this.#program = program;
  }

  static async create(program: string): Promise<Reader> {
    return new Reader(await createHome(program), program);
  }

  /**
   * Types the commands in the `console` blocks, and expects the shown lines in their order. `…` stands for any text, and a
   * placeholder for a word that later commands use. Returns the number of steps.
   */
  async follow(markdown: string): Promise<number> {
    const { home } = this;
    const words = this.#words;
    const steps = readSteps(markdown);
    let current: Command | undefined;
    for (const [index, { command, lines }] of steps.entries()) {
      const next = steps[index + 1];
      const typed = command
        ?.replaceAll(PLACEHOLDER, (name) => words.get(name) ?? name)
        .replaceAll('PATH_OF_MANDATE', path.dirname(path.dirname(this.#program)));
      if (typed !== undefined && (SERVER.test(typed) || LOOK.test(typed))) {
        await (SERVER.test(typed) ? this.#startServer(typed, lines) : this.#lookUntil(typed, lines));
        continue;
      }
      if (typed !== undefined && current !== undefined) {
        if (typed === 'mandate inbox') await findRequest(home);
        const other = new Command(typed, home, 'second');
        await other.expectLines(lines, words);
        await other.expectSuccess();
        continue;
      }
      if (typed !== undefined) current = new Command(typed, home, 'first');
      if (current === undefined) throw new Error(`No command prints: ${lines.join('\n')}`);
      await current.expectLines(lines, words);
      if (lines.at(-1)?.includes(WAITS) === true) {
        if (next?.command === 'mandate inbox') continue;
        // The page leaves it to the reader to do what the agent says.
        await new Command(`mandate approve ${await findRequest(home)}`, home, 'second').expectSuccess();
      }
      const isStillRunning = next !== undefined && (next.command === undefined || next.command === KILL_WORKER);
      if (isStillRunning) continue;
      await current.expectSuccess();
      current = undefined;
    }
    return steps.length;
  }

  /** Runs a command with the folder and the variables of the first terminal, and returns its standard output. */
  async run(text: string): Promise<string> {
    const { stdout } = await execa('bash', ['-c', `. ~/.first\n${text}`], readerOptions(this.home));
    return stdout;
  }

  /** Presses Ctrl-C in the terminal of each server, the latest first. */
  async stopServers(): Promise<void> {
    for (const server of [...this.#servers.values()].toReversed()) await server.interrupt();
    this.#servers.clear();
  }

  /** Starts a server in a terminal of its own, in which it replaces an earlier start of the same server. */
  async #startServer(text: string, lines: readonly string[]): Promise<void> {
    const [name = ''] = SERVER.exec(text) ?? [];
    await this.#servers.get(name)?.interrupt();
    const server = new Command(text, this.home, name.replaceAll(' ', '-'));
    this.#servers.set(name, server);
    await server.expectLines(lines, this.#words);
  }

  /** Repeats a command that only reads, because a test types faster than a workflow gets to the shown state. */
  async #lookUntil(text: string, lines: readonly string[]): Promise<void> {
    const giveUpAt = Date.now() + OUTPUT_SECONDS * 1_000;
    for (;;) {
      const look = new Command(text, this.home, 'first');
      try {
        await look.expectLines(lines, this.#words);
        return await look.expectSuccess();
      } catch (error) {
        if (Date.now() > giveUpAt) throw error;
        await sleep(1_000);
      }
    }
  }
}

function readSteps(markdown: string): Step[] {
  return [...markdown.matchAll(/^```console\n(.*?)^```$/gms)].flatMap(([, block = '']) =>
    block.split(/^(?=\$ )/m).map((part) => {
      const [first = '', ...rest] = part.split('\n').filter((line) => line !== '');
      return first.startsWith('$ ') ? { command: first.slice(2), lines: rest } : { lines: [first, ...rest] };
    }),
  );
}

/** Returns a home folder without settings, data or packages. */
async function createHome(program: string): Promise<string> {
  const home = await mkdtemp(path.join(tmpdir(), 'reader-'));
  await mkdir(path.join(home, 'bin'));
  await symlink(program, path.join(home, 'bin', 'mandate'));
  onTestFinished(async () => {
    await new Command('mandate dev --stop', home, 'second').expectSuccess();
    await rm(home, { recursive: true, force: true, maxRetries: 3 });
  });
  return home;
}

function findRequest(home: string): Promise<string> {
  const find = async (): Promise<string | undefined> => {
    const { stdout } = await execa('mandate', ['inbox', '--json'], { ...readerOptions(home), reject: false });
    return /"requestId": ?"([^"]+)"/.exec(stdout)?.[1];
  };
  return until('a request is open', find, OUTPUT_SECONDS);
}

function readerOptions(home: string): { cwd: string; env: NodeJS.ProcessEnv; extendEnv: false } {
  const { PATH, TEMPORAL_CLI_PATH } = process.env;
  const searchPath = [path.join(home, 'bin'), PATH].join(path.delimiter);
  const env = { HOME: home, PATH: searchPath, MANDATE_CACHE: getCacheFolder(process.env), TEMPORAL_CLI_PATH };
  // The reader reaches the registries as this machine does.
  const network = Object.fromEntries(Object.entries(process.env).filter(([name]) => NETWORK_SETTING.test(name)));
  const npm = {
    npm_config_prefer_offline: 'true',
    npm_config_cache: path.join(homedir(), '.npm'),
    npm_config_userconfig: path.join(homedir(), '.npmrc'),
  };
  return { cwd: home, env: { ...npm, ...network, ...env, NO_COLOR: '1' }, extendEnv: false };
}

/** A command in a terminal, which keeps its folder and its variables for the next command. */
class Command {
  readonly #text: string;
  readonly #process;
  #output = '';
  #readUpTo = 0;
  #hasEnded = false;

  constructor(text: string, home: string, terminal: string) {
    const state = `~/.${terminal}`;
    const script = `if [ -f ${state} ]; then . ${state}; fi\n${text} || exit\n{ export -p; printf 'cd %q' "$PWD"; } > ${state}`;
    this.#text = text;
    const options = readerOptions(home);
    this.#process = execa('bash', ['-c', `exec 2>&1\n${script}`], {
      ...options,
      env: { ...options.env, ...(/\bnp[mx] /.test(text) && ONLINE) },
      reject: false,
      detached: true,
    });
    this.#process.stdout.setEncoding('utf8').on('data', (part: string) => (this.#output += part));
    void this.#process.finally(() => (this.#hasEnded = true));
    onTestFinished(() => {
      if (!this.#hasEnded && this.#process.pid !== undefined) process.kill(-this.#process.pid);
      // A program in the background outlives its command, unless the page has ended it.
      else if (text.includes(' & ')) tryTo(() => process.kill(-Number(this.#process.pid)));
    });
  }

  /** Waits for each line, types the answers among them, and stores the values of placeholders in `words`. */
  async expectLines(lines: readonly string[], words: Map<string, string>): Promise<void> {
    for (const line of lines) {
      const answer = ANSWER.exec(line)?.[1];
      if (answer !== undefined) {
        this.#process.stdin.write(`${answer}\n`);
        continue;
      }
      const pattern = toPattern(line);
      const find = (): RegExpExecArray | null => pattern.exec(this.#output.slice(this.#readUpTo));
      await until(line, () => this.#hasEnded || find() !== null, OUTPUT_SECONDS).catch(() => undefined);
      const found = find();
      if (found === null) throw new Error(`${this.#text} did not print:\n${line}\n\nIt printed:\n${this.#output}`);
      this.#readUpTo += found.index + found[0].length;
      for (const [name, value] of Object.entries(found.groups ?? {})) words.set(name, value);
    }
  }

  /** Presses Ctrl-C, and waits until the command has ended. */
  async interrupt(): Promise<void> {
    process.kill(-Number(this.#process.pid), 'SIGINT');
    await this.#process;
  }

  async expectSuccess(): Promise<void> {
    const { exitCode } = await this.#process;
    if (exitCode !== 0) throw new Error(`${this.#text} ended with ${exitCode}. It printed:\n${this.#output}`);
  }
}

/** Matches a whole line, with any amount of space between its words. */
function toPattern(line: string): RegExp {
  const source = line
    .trim()
    .replaceAll(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`)
    .replaceAll('…', '.*')
    .replaceAll(/ +/g, ' +')
    .replaceAll(PLACEHOLDER, String.raw`(?<$1>[^\s"]+)`);
  return new RegExp(`^ *${source} *\n`, 'm');
}
