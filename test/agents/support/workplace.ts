import { execFileSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { findRunningHookServer } from '../../../src/integrations/hook/hook-server.ts';
import { isGone } from '../../support/processes.ts';
import { until } from '../../support/until.ts';
import { built, temporalSettings } from '../../cli/support/built.ts';
import { writeHome, type CodingAgent } from './coding-agents.ts';
import { startModel } from './model.ts';
import { openScreen, type Screen } from './screen.ts';
import { withVersion } from '../../support/with-version.ts';

type Action = () => void | Promise<void>;

/** Ends the turn of the model. It continues only if a hook tells it to. */
export const END_OF_TURN = Symbol('end of turn');

/** A call of any tool of a client. */
interface ToolUse {
  readonly tool: string;
  readonly input: object;
  /** Codex names the server of an MCP tool here. */
  readonly namespace?: string;
}

interface SessionOptions {
  /** A new subfolder of the project, where the client starts. */
  readonly folder?: string;
  readonly args?: readonly string[];
  readonly env?: Readonly<Record<string, string | undefined>>;
  /** Starts the client in a terminal, where this function acts as its user. */
  readonly attend?: (screen: Screen) => Promise<void>;
}

/** A command or another call of the model, or something else that happens before its next reply. */
export type Step = string | ToolUse | typeof END_OF_TURN | Action;

/** A reply of the model: a call, or the end of its turn. */
interface Turn {
  readonly before: Action[];
  readonly call: string | ToolUse | undefined;
}

/** A project with the hooks of `mandate init`, and the home folder of its user. */
export interface Workplace {
  readonly project: string;
  readonly home: string;
  /** Runs a session, by default without a terminal. Returns what the model was told about each command. */
  session(steps: readonly Step[], options?: SessionOptions): Promise<readonly string[]>;
  /** What the client has printed in the last session. */
  output(): string;
  /** Returns the status and the detail that `mandate doctor` reports for the hook. */
  doctor(): Promise<string>;
  /** Kills the client of the session, as when people close its window. */
  readonly interrupt: () => void;
  mandate(...args: readonly string[]): Promise<string>;
  /** Approves the request about a command as soon as it is there. */
  approve(command: string): Promise<void>;
  /** Adds the hooks of clients that were installed since, and starts Mandate. */
  startServer(): Promise<void>;
  killServer(): Promise<void>;
  /** Hides `bash` from the hooks, as on a machine without it. */
  hideBash(isHidden: boolean): void;
  /** The lines that commands have written into `done.txt`. */
  done(): readonly string[];
  remove(): Promise<void>;
}

const SESSION_TIMEOUT_MS = 240_000;
// The client itself still needs bash for its commands.
const HIDING_BASH = '#!/bin/sh\n[ "$1" != -p ] || exit 127\nexec /bin/bash "$@"\n';

export async function openWorkplace(
  agent: CodingAgent,
  program: string,
  rules: string,
  initEnv: Readonly<Record<string, string>> = {},
): Promise<Workplace> {
  const mandateProgram = await built();
  const root = realpathSync(mkdtempSync(join(tmpdir(), `mandate-${agent.program}-`)));
  const [home, project, data] = [join(root, 'home'), join(root, 'shop'), join(root, 'data')];
  mkdirSync(project);
  mkdirSync(home);
  writeHome(home, agent, 'http://127.0.0.1:1');
  execFileSync('git', ['init', '--quiet', project]);
  writeFileSync(join(project, 'mandate.rules.yaml'), withVersion(rules));
  mkdirSync(join(root, 'bin'));
  symlinkSync(process.execPath, join(root, 'bin', 'node'));
  const clean = {
    // Without the coding agents of this machine.
    PATH: [join(root, 'bin'), '/usr/bin', '/bin'].join(':'),
    HOME: home,
    LANG: 'C.UTF-8',
    MANDATE_DATA: data,
    ...temporalSettings(),
  };
  const options = { cwd: project, extendEnv: false, env: clean } as const;
  const mandate: Workplace['mandate'] = async (...args) =>
    (await execa(process.execPath, [mandateProgram, ...args], options)).stdout;
  /** Leaves the other files alone, because they may have the hook. */
  const writeModelUrl = (url: string): void => {
    const files = Object.entries(agent.files(url)).filter(([, text]) => text.includes(url));
    writeHome(home, { ...agent, files: () => Object.fromEntries(files) }, url);
  };
  await execa(process.execPath, [mandateProgram, 'init', '--yes'], { ...options, env: { ...clean, ...initEnv } });
  let output = '';
  let endClient = (): void => undefined;
  const workplace: Workplace = {
    project,
    home,
    mandate,
    output: () => output,

    async session(steps, { folder = '', args = [], env, attend } = {}) {
      const cwd = join(project, folder);
      mkdirSync(cwd, { recursive: true });
      const turns = toTurns(steps);
      const model = await startModel(async (replies) => {
        const turn = turns[replies];
        for (let next = turn?.before.shift(); next !== undefined; next = turn?.before.shift()) await next();
        const call = typeof turn?.call === 'string' ? { tool: agent.tool, input: agent.input(turn.call) } : turn?.call;
        return call === undefined ? { text: 'done' } : { id: `call_${replies}`, ...call };
      });
      writeModelUrl(model.url);
      if (attend !== undefined) {
        const screen = openScreen([program, ...args, 'Do it.'], cwd, { ...clean, ...agent.env(model.url), ...env });
        try {
          await attend(screen);
        } finally {
          screen.close();
          model.close();
        }
        return model.results();
      }
      const running = execa(program, [...args, ...agent.args, 'Do it.'], {
        ...options,
        cwd,
        all: true,
        env: { ...clean, ...agent.env(model.url), ...env },
        stdin: 'ignore',
        reject: false,
        timeout: SESSION_TIMEOUT_MS,
        // Some clients are scripts that start another program.
        detached: true,
      });
      endClient = () => killGroup(running.pid);
      output = (await running).all;
      endClient();
      model.close();
      return model.results();
    },

    async doctor() {
      // opencode looks for packages at each start.
      const registry = await startModel(() => ({ text: 'done' }));
      const env = { ...clean, PATH: `${dirname(program)}:${clean.PATH}`, ...pickOffline(agent.env(registry.url)) };
      const { stdout } = await execa(process.execPath, [mandateProgram, 'doctor', '--json'], {
        ...options,
        env,
        reject: false,
      });
      registry.close();
      const findings = JSON.parse(stdout) as { check: string; status: string; detail: string }[];
      const found = findings.find(({ check }) => check === `hook ${agent.program}`);
      return `${found?.status}: ${found?.detail}`;
    },

    interrupt: () => endClient(),

    async approve(command) {
      const requestId = await until(`a request about ${command}`, async () => {
        if (findRunningHookServer(join(data, 'judge')) === undefined) return undefined;
        const inbox = JSON.parse(await mandate('inbox', '--json')) as { requestId: string; title: string }[];
        return inbox.find(({ title }) => title === command)?.requestId;
      });
      await mandate('approve', requestId, '--reason', 'fine');
    },

    async startServer() {
      await mandate('init', '--yes');
      await mandate('dev', '--detach');
    },

    async killServer() {
      const { pid } = await until('the server', () => findRunningHookServer(join(data, 'judge')));
      process.kill(pid, 'SIGKILL');
      await until('its end', () => isGone(pid));
    },

    hideBash(isHidden) {
      const file = join(root, 'bin', 'bash');
      if (isHidden) writeFileSync(file, HIDING_BASH, { mode: 0o700 });
      else rmSync(file);
    },

    done() {
      const file = join(project, 'done.txt');
      return existsSync(file) ? readFileSync(file, 'utf8').trim().split('\n') : [];
    },

    async remove() {
      await mandate('dev', '--stop');
      rmSync(root, { recursive: true, force: true, maxRetries: 3 });
    },
  };
  return workplace;
}

/** Returns the variables that keep a client off the network, without those that name its model. */
function pickOffline(env: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(Object.entries(env).filter(([name]) => /DISABLE|registry/.test(name)));
}

function killGroup(pid: number | undefined): void {
  try {
    if (pid !== undefined) process.kill(-pid, 'SIGKILL');
  } catch {
    // All its processes have ended.
  }
}

function toTurns(steps: readonly Step[]): readonly Turn[] {
  const turns: Turn[] = [];
  let before: Action[] = [];
  for (const step of [...steps, END_OF_TURN]) {
    if (typeof step === 'function') before.push(step);
    else {
      turns.push({ before, call: typeof step === 'symbol' ? undefined : step });
      before = [];
    }
  }
  return turns;
}
