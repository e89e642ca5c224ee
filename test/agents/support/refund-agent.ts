import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { CallWorld } from '../../support/call-world.ts';
import { until } from '../../support/until.ts';
import type { Framework, FrameworkProject } from './frameworks.ts';
import { startModel } from './model.ts';

/** The Mandate that an agent asks. */
export type World = Pick<CallWorld, 'url' | 'key' | 'client'>;

/** See `Scenario` in frameworks/shop.mts. */
export interface RunOptions {
  readonly pause?: boolean;
  readonly resume?: boolean;
  readonly fault?: 'kill' | 'throw';
  readonly variant?:
    'stream' | 'output-schema' | 'node' | 'delegate' | 'unregistered' | 'no-memory' | 'command' | 'artifact' | 'tasks';
  readonly repeatable?: boolean;
  readonly watch?: boolean;
  /** A fact of the order, in the context of each call. */
  readonly isShipped?: boolean;
  /** The amounts that the model refunds in one step. Default: 250. */
  readonly amounts?: readonly number[];
  /** The provider fails once after the calls, so that the framework retries. */
  readonly failsOnce?: boolean;
  /** Kills the agent when it tells the model about the call. */
  readonly diesAfterReport?: boolean;
}

export interface Ending {
  readonly isKilled: boolean;
  readonly isPaused?: boolean;
  readonly error?: string;
  /** What the library has logged. */
  readonly warnings: readonly string[];
  /** What a streaming tool has yielded, or what the commands of a tool have put into the state. */
  readonly parts?: readonly unknown[];
  /** What the model read about its last call. */
  readonly told: string | undefined;
}

export interface Run {
  readonly ended: Promise<Ending>;
  /** Returns the id of the request as soon as people are asked. */
  asked(): Promise<string>;
  /** Aborts the run, and waits until the framework has given it up. */
  abort(): Promise<void>;
  kill(): Promise<Ending>;
}

const PATIENCE_SECONDS = 400;

const toCall = (tool: string, input: object) => ({ id: `call_${randomUUID()}`, tool, input });

/** One session of an agent whose model wants to refund 250. Each run is a new process, and has a new call id. */
export class RefundAgent {
  // Mastra's threads for sub-agents end like this too.
  readonly session = `chat-${randomUUID()}`;
  readonly framework: Framework;
  private readonly world: World;
  private readonly command: readonly [string, string];
  private readonly tool: string;
  private readonly folder: string;
  private readonly runs: Run[] = [];

  constructor(world: World, project: FrameworkProject, framework: Framework, command: readonly [string, string]) {
    this.framework = framework;
    this.world = world;
    this.command = command;
    this.tool = framework === 'claude' ? 'mcp__shop__refund' : 'refund';
    this.folder = join(project.folder, this.session);
    mkdirSync(this.folder);
  }

  /** Returns each payment as its amount and the id of its action. */
  payments(): string[] {
    const bank = join(this.folder, 'bank');
    return existsSync(bank) ? readFileSync(bank, 'utf8').trim().split('\n') : [];
  }

  async run(options: RunOptions = {}): Promise<Ending> {
    return (await this.start(options)).ended;
  }

  async start(options: RunOptions = {}): Promise<Run> {
    const { diesAfterReport = false, amounts = [250], failsOnce = false, ...scenario } = options;
    const { session, tool, world, folder } = this;
    let mustFail = failsOnce;
    const model = await startModel(async (_, request) => {
      const helper = /"name":"(agent[-_]helper)"/.exec(request)?.[1];
      const [first, ...parallel] = amounts.map((amount) => toCall(tool, { order: 'A-1', amount }));
      // A supervisor gives its sub-agent the same job twice.
      if (helper !== undefined && model.results().length < 2) return toCall(helper, { prompt: 'Refund.' });
      if (first !== undefined && model.results().length === 0) return { ...first, parallel };
      if (diesAfterReport) killGroup();
      if (!mustFail) return { text: 'Done.' };
      mustFail = false;
      return { status: 500, headers: { 'retry-after-ms': '1' }, body: { error: { message: 'Try again.' } } };
    });
    const [program, file] = this.command;
    const child = spawn(program, [file, JSON.stringify({ ...scenario, session, modelUrl: model.url })], {
      cwd: folder,
      // The Claude Agent SDK starts a program, which has to die with the agent.
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
      env: {
        PATH: process.env['PATH'],
        HOME: folder,
        MANDATE_URL: world.url,
        MANDATE_AGENT_KEY: world.key,
        MASTRA_TELEMETRY_DISABLED: '1',
        NODE_COMPILE_CACHE: join(folder, '..', 'compiled'),
      },
    });
    let [printed, hasEnded] = ['', false];
    const killGroup = (): void => {
      try {
        if (!hasEnded && child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
      } catch {
        // The group is empty.
      }
    };
    child.stdout.on('data', (chunk: Buffer) => (printed += chunk.toString()));
    child.once('exit', killGroup);
    const closed = new Promise((resolve) => child.once('close', resolve));
    const ended = Promise.all([text(child.stderr), closed]).then(([errors]): Ending => {
      hasEnded = true;
      model.close();
      const isKilled = child.signalCode === 'SIGKILL';
      const ending = isKilled ? {} : child.exitCode === 0 ? (JSON.parse(printed) as object) : { error: errors };
      return { ...ending, isKilled, warnings: errors.match(/^Mandate: .*/gm) ?? [], told: model.results().at(-1) };
    });
    const run: Run = {
      ended,
      asked: () =>
        until(
          'the request',
          async () => {
            const ending = hasEnded ? await ended : undefined;
            const [request] = await world.client.inbox({ run: `session/support/${session}` });
            // A paused agent can end before a worker has opened its request.
            if (request === undefined && ending !== undefined && ending.isPaused !== true)
              throw new Error(`The agent ended: ${JSON.stringify(ending)}`);
            return request?.requestId;
          },
          PATIENCE_SECONDS,
        ),
      async abort() {
        child.kill('SIGUSR2');
        await until('the end of the aborted run', () => printed !== '' || hasEnded, PATIENCE_SECONDS);
      },
      kill() {
        killGroup();
        return ended;
      },
    };
    this.runs.push(run);
    return run;
  }

  async stop(): Promise<void> {
    await Promise.all(this.runs.map((run) => run.kill()));
  }
}
