import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { bundleWorkflowCode, DefaultLogger } from '@temporalio/worker';
import { createMandate } from '../../src/client.ts';
import { bundleProgram } from '../../test/support/bundle-program.ts';
import { Model } from '../../test/workflows/workflow-agent/model.ts';
import type { Environment } from '../environment.ts';
import type { Restore } from '../restore-notes.ts';
import { createPool, type Pool } from '../pool.ts';
import type { Random } from '../random.ts';
import type { Tally } from '../tally.ts';
import { decideSteps, listStepEffects } from './approver.ts';
import type { ObservedRun, RunFacts, StepDecision } from './consistency.ts';
import { Holds } from './holds.ts';
import { CROSSINGS, readPlanning, toRunId, toRunRequest, WORKFLOW, type Planning } from './plan.ts';
import { readRunEnd } from './read-end.ts';
import { createReplanScript } from './replan-script.ts';
import { createScript, type ToolResult } from './script.ts';

/** The runs whose agents are the user's workflows. */
export interface Runs {
  /** The user's worker. */
  readonly worker: Pool;
  /** Starts runs and kills the user's worker until `leaving`, and then waits for the runs to end. */
  keepBusy(tally: Tally, leaving: AbortSignal): Promise<void>;
  planRestore(temporal: Restore['temporal']): RestoredRuns;
  gather(): Promise<RunFacts>;
  close(): Promise<void>;
}

export interface RestoredRuns {
  /** Moves each run to its place for the backup or for the loss, and keeps it there. */
  advance(moment: 'atBackup' | 'atLoss'): Promise<void>;
  /** Releases the runs, and waits for them to end. */
  finish(restoredAtMs: number): Promise<void>;
}

const LOOK_MS = 500;
// Without disturbances. A run that takes longer is a fault.
const REST_MS = 240_000;
// How long Temporal keeps offering tasks to a worker that was killed.
const STICKY_MS = 1_000;

export async function openRuns(environment: Environment, random: Random): Promise<Runs> {
  const { client, calls, operations } = environment;
  const mandate = createMandate(client);
  // Slow, so that executors get killed during an effect.
  const targetUrl = `${operations.url}/slow/300`;
  const holds = new Holds();
  const conversations = new Map<string, readonly ToolResult[]>();
  const script = createScript(targetUrl, holds, random.fork('model'), conversations);
  const urls = { accepting: targetUrl, refusing: `${operations.url}/refuse/400` };
  const replanScript = createReplanScript(urls, holds, random.fork('replanning model'), conversations);
  const model = new Model((prompt) => (readPlanning(prompt.turn.runId) === 'replan' ? replanScript : script)(prompt));
  await model.listen();
  const worker = await createUserWorker(environment, model.url);
  worker.start();
  const runs: ObservedRun[] = [];
  const decisions: StepDecision[] = [];

  const newRunId = (planning: Planning = 'none'): string => toRunId(random.id(), planning);
  const start = async (runId: string, needsApproval: boolean): Promise<void> => {
    const request = toRunRequest(runId, needsApproval, targetUrl);
    while ((await calls.attempt('start a run', () => mandate.start(request, { runId }))) === undefined)
      await sleep(LOOK_MS);
  };
  const observe = async (id: string): Promise<ObservedRun> => ({
    id,
    ...(await readRunEnd(environment, id)),
    conversation: conversations.get(id),
  });
  /** Decides requests until each run is held or has ended. The time limit starts at `leaving`. */
  const drive = async (ids: readonly string[], leaving = AbortSignal.abort()): Promise<void> => {
    const moving = new Set(ids);
    for (let disturbedAtMs = Date.now(); moving.size > 0 && Date.now() < disturbedAtMs + REST_MS;) {
      await sleep(LOOK_MS);
      if (!leaving.aborted) disturbedAtMs = Date.now();
      await decideSteps(environment, holds, decisions);
      for (const id of moving) if (holds.isWaiting(id) || (await observe(id)).status !== 'open') moving.delete(id);
    }
  };

  return {
    worker,
    async keepBusy(tally, leaving) {
      const killing = killUserWorker(worker, random.fork('kills'), tally, leaving);
      while (!leaving.aborted) {
        const ids = [newRunId(), newRunId('plan'), newRunId(), newRunId('plan'), newRunId('replan')];
        await Promise.all(ids.map((id, index) => start(id, index > 1)));
        await drive(ids, leaving);
        runs.push(...(await Promise.all(ids.map(observe))));
      }
      await killing;
    },
    planRestore(temporal) {
      const crossings = CROSSINGS.filter(({ needsCurrentTemporal }) => !needsCurrentTemporal || temporal === 'current');
      const planned = new Map(crossings.map((crossing) => [newRunId(crossing.planning), crossing]));
      const started: string[] = [];
      const misplaced = new Set<string>();
      return {
        async advance(moment) {
          for (const [id, { [moment]: point, needsApproval }] of planned) {
            if (point === 'not started') continue;
            if (point === 'ended') holds.release(id);
            else holds.set(id, point);
            if (started.includes(id)) continue;
            await start(id, needsApproval);
            started.push(id);
          }
          await drive(started);
          for (const id of started) {
            const shouldEnd = planned.get(id)?.[moment] === 'ended';
            const isInPlace = shouldEnd ? (await observe(id)).status === 'completed' : holds.isWaiting(id);
            if (!isInPlace) misplaced.add(id);
          }
        },
        async finish(restoredAtMs) {
          for (const id of started) holds.release(id);
          await drive(started);
          for (const [id, crossing] of planned) {
            const restore = { ...crossing, temporal, restoredAtMs, wasInPlace: !misplaced.has(id) };
            runs.push({ ...(await observe(id)), restore });
          }
        },
      };
    },
    gather: async () => ({ runs, decisions, effects: await listStepEffects(environment) }),
    async close() {
      await worker.stop();
      model.close();
    },
  };
}

async function createUserWorker({ folder, logFile, temporal }: Environment, modelUrl: string): Promise<Pool> {
  const workflowsPath = fileURLToPath(new URL('./workflows.ts', import.meta.url));
  const { code } = await bundleWorkflowCode({ workflowsPath, logger: new DefaultLogger('ERROR') });
  const codePath = path.join(folder, 'user-workflows.js');
  await writeFile(codePath, code);
  return createPool({
    program: await bundleProgram(new URL('../../test/workflows/workflow-agent/children/worker.ts', import.meta.url)),
    commands: [[temporal.address, 'default', WORKFLOW.taskQueue, codePath, modelUrl, String(STICKY_MS)]],
    ready: 'Worker ready',
    logFile,
    env: () => ({}),
  });
}

async function killUserWorker(worker: Pool, random: Random, tally: Tally, leaving: AbortSignal): Promise<void> {
  do {
    // On a slow machine, it would otherwise never get to work.
    await worker.complete();
    await sleep(random.int(3_000, 15_000), undefined, { signal: leaving }).catch(() => undefined);
    worker.kill(0, random.int(0, 2_000));
    tally.count("user's workers killed");
  } while (!leaving.aborted);
}
