import { randomUUID } from 'node:crypto';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { bundleWorkflowCode, DefaultLogger, NativeConnection, Worker, type WorkerOptions } from '@temporalio/worker';
import { createMandate, type Mandate as Client, type RunRequest } from '../../../src/client.ts';
import { agentWorkflowId, turnWorkflowId } from '../../../src/contract/ids.ts';
import type { LedgerEntryType } from '../../../src/contract/ledger.ts';
import { replaceConfiguredKinds } from '../../../src/kinds/table.ts';
import { castVote } from '../../support/cast-vote.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { aRunRequest, type anAgentStage } from '../../support/pipelines.ts';
import { reset, resetPoints } from '../../support/resets.ts';
import { until, within } from '../../support/until.ts';
import { createActivities } from './fixtures/activities.ts';
import { Model, type Prompt } from './model.ts';

type Stage = ReturnType<typeof anAgentStage>;

export interface Setup {
  /** For both kinds. Default: none. */
  readonly approval?: NonNullable<Stage['actions']>[number]['approval'];
  readonly agent?: Partial<Stage['agent']>;
  readonly stage?: Partial<Stage>;
  readonly inputs?: Record<string, string>;
  readonly runId?: string;
  readonly request?: Partial<RunRequest>;
}

export const ANA = { approvers: [{ id: 'ana' }] };

// On a busy machine, a step can exceed the SDK's five seconds, and Node then ends the whole test process.
const PATIENT_STEPS = { isolateExecutionTimeout: '60 seconds' };

let bundle: Promise<{ code: string }> | undefined;

export function bundleAgent(): Promise<{ code: string }> {
  const workflowsPath = fileURLToPath(new URL('fixtures/workflows.ts', import.meta.url));
  return (bundle ??= bundleWorkflowCode({ workflowsPath, logger: new DefaultLogger('ERROR') }));
}

/** Mandate without the `agents` role, a user's worker and its model. */
export class World {
  readonly model = new Model();
  readonly taskQueue = `ops-${randomUUID()}`;
  mandate!: Mandate;
  client!: Client;
  folder = '';
  protected readonly kinds = {
    names: ['scale', 'post_status'],
    module: new URL('fixtures/kinds.mjs', import.meta.url),
  };
  private connection!: NativeConnection;
  private readonly stops: (() => Promise<void>)[] = [];

  get configFile(): string {
    return path.join(this.folder, 'config.json');
  }

  /** `config` adds sections to the configuration file, and `files` go beside it. Call `startWorker` for the user's worker. */
  async open({
    config,
    files = {},
    env,
    ...options
  }: Parameters<typeof startMandate>[0] & {
    readonly config?: object;
    readonly files?: Record<string, string>;
  } = {}): Promise<void> {
    this.folder = await mkdtemp(path.join(os.tmpdir(), 'workflow-agent-'));
    const effects = path.join(this.folder, 'effects');
    await writeFile(effects, '');
    for (const name of this.kinds.names) {
      const source = `import { createKinds } from ${JSON.stringify(this.kinds.module)};
        export const kind = createKinds(${JSON.stringify(effects)}).${name};`;
      await writeFile(path.join(this.folder, `${name}.mjs`), source);
    }
    const kinds = this.kinds.names.map((name) => ({ name, module: `./${name}.mjs` }));
    const workflows = [
      ...['oncall', 'stubborn', 'misspelt'].map((name) => ({ name, taskQueue: this.taskQueue })),
      { name: 'deployedLater', taskQueue: `${this.taskQueue}-later` },
      { name: 'undeployed', taskQueue: 'nobody-polls' },
    ];
    await writeFile(this.configFile, JSON.stringify({ kinds, workflows, ...config }));
    for (const [name, text] of Object.entries(files)) await writeFile(path.join(this.folder, name), text);
    await this.model.listen();
    this.mandate = await startMandate({
      roles: ['worker', 'executor'],
      ...options,
      env: { MANDATE_CONFIG: this.configFile, ...env },
    });
    this.client = createMandate(this.mandate.client);
    this.connection = await NativeConnection.connect({ address: this.mandate.address });
  }

  /** Starts a worker of the user, and returns the function that stops it. */
  async startWorker(options: Partial<WorkerOptions> = {}): Promise<() => Promise<void>> {
    const worker = await Worker.create({
      connection: this.connection,
      namespace: this.mandate.namespace,
      taskQueue: this.taskQueue,
      workflowBundle: options.workflowBundle ?? (await bundleAgent()),
      activities: createActivities(this.model.url),
      ...PATIENT_STEPS,
      ...options,
    });
    const running = worker.run();
    const stop = () => {
      if (worker.getState() === 'RUNNING') worker.shutdown();
      return running;
    };
    this.stops.push(stop);
    return stop;
  }

  async start({
    approval = 'none',
    agent,
    stage,
    inputs = {},
    runId = randomUUID(),
    request,
  }: Setup = {}): Promise<Run> {
    const work: Stage = {
      kind: 'agent',
      name: 'work',
      agent: { id: 'oncall', workflow: 'oncall', objective: 'Checkout is slow.', ...agent },
      actions: this.kinds.names.map((kind) => ({ kind, approval })),
      ...stage,
    };
    const declared = Object.fromEntries(Object.keys(inputs).map((name) => [name, { type: 'string' as const }]));
    await this.client.start({ ...aRunRequest([work], { inputs: declared }), inputs, ...request }, { runId });
    return new Run(this, runId);
  }

  async close(): Promise<void> {
    this.model.close();
    await Promise.all(this.stops.map((stop) => stop()));
    await this.connection.close();
    await this.mandate.stop();
    replaceConfiguredKinds([]);
    await rm(this.folder, { recursive: true });
  }
}

export class Run {
  readonly id: string;
  /** The ID of its `agentRun`. */
  readonly agentId: string;
  private readonly world: World;

  constructor(world: World, id: string) {
    this.world = world;
    this.id = id;
    this.agentId = agentWorkflowId(id, 'work');
  }

  /** Waits for the next request to the model. */
  next(matches?: (prompt: Prompt) => boolean): Promise<Prompt> {
    return this.world.model.next(this.id, matches);
  }

  /** Skips any request that a stopped turn still made. */
  nextInTurn(number: number): Promise<Prompt> {
    return this.next(({ workflowId }) => workflowId === this.turn(number).workflowId);
  }

  turn(number = 1) {
    return this.world.mandate.client.workflow.getHandle(turnWorkflowId(this.agentId, number));
  }

  async effects(): Promise<string[]> {
    const lines = (await readFile(path.join(this.world.folder, 'effects'), 'utf8')).split('\n');
    return lines.filter((line) => line.startsWith(`${this.id} `)).map((line) => line.slice(this.id.length + 1));
  }

  /** Waits for an open request, and returns its ID. */
  async request(except?: string): Promise<string> {
    const find = async () =>
      (await this.world.client.inbox({ run: this.id })).find(({ requestId }) => requestId !== except);
    return (await until('a request', find)).requestId;
  }

  /** Waits until one of the run's actions has this status. */
  action(status: string, seconds?: number) {
    const { agents } = this.world.mandate.store;
    return until(
      `an action to be ${status}`,
      async () => (await agents.listAcceptedProposals(this.agentId)).find((each) => each.status === status),
      seconds,
    );
  }

  async state(requestId: string) {
    return (await this.world.mandate.store.requests.get(requestId))?.state;
  }

  async decide(verdict: 'approve' | 'reject', more: object = {}): Promise<void> {
    await castVote(this.world.client, await this.request(), { by: 'ana', verdict, reason: 'checked', ...more });
  }

  /** Delays the database's answer to the run's proposals, after it has stored them. Returns a function that ends this. */
  holdAcceptedProposals(): () => void {
    const { agents } = this.world.mandate.store;
    const { judgeProposalOnce } = agents;
    let isHeld = true;
    agents.judgeProposalOnce = async (id, ...rest) => {
      const answer = await judgeProposalOnce(id, ...rest);
      if (id === this.agentId) await until('the release', () => !isHeld);
      return answer;
    };
    return () => void (isHeld = false);
  }

  async terminateEvent(): Promise<void> {
    const [event] = (await this.turn().describe()).raw.pendingChildren ?? [];
    await this.world.mandate.client.workflow.getHandle(event?.workflowId ?? '').terminate();
  }

  /** Resets a workflow to one of its workflow tasks, by default the first. */
  async reset({ workflowId, runId }: { workflowId: string; runId?: string }, task = 0): Promise<void> {
    const handle = this.world.mandate.client.workflow.getHandle(workflowId, runId);
    await reset(this.world.mandate, handle, (await handle.describe()).runId, (await resetPoints(handle)).at(task) ?? 0);
  }

  async entries(type: LedgerEntryType) {
    return (await this.world.mandate.store.ledger.listEntries({ run: this.id, type })).map(({ body }) => body);
  }

  /** Waits for the run's end, and returns its status with the stage's error and summary. */
  async result() {
    const { status, stages, warnings } = await within("the run's end", this.world.client.result(this.id));
    return { status, warnings, error: stages[0]?.error, summary: stages[0]?.summary };
  }
}
