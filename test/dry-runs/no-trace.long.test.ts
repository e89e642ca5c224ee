import { randomUUID } from 'node:crypto';
import { WorkflowFailedError } from '@temporalio/client';
import * as fc from 'fast-check';
import { afterAll, expect, it } from 'vitest';
import { guardAgainstLoss } from '../../src/activities/recovery/compare.ts';
import { createMandate } from '../../src/client.ts';
import { signRequest } from '../../src/client/sign-request.ts';
import { agentWorkflowId, runWorkflowId, TASK_QUEUES } from '../../src/contract/ids.ts';
import { acceptLostWorkflows } from '../../src/worker/accept-lost.ts';
import { openCli } from '../cli/support/mandate-cli.ts';
import { backUp, type Backup } from '../support/backup.ts';
import { reset, resetPoints } from '../support/resets.ts';
import { startChildWorker } from '../support/start-child-worker.ts';
import { until } from '../support/until.ts';
import { CALLS, openTeam, type Team } from './world.ts';

const cli = await openCli();
afterAll(() => cli.remove());

const START = { pipeline: 'care', inputs: { customer: 'anna' }, requester: 'sam', dryRun: true } as const;
const newId = (): string => `care-${randomUUID()}`;

const ENTRANCES = {
  async cli(team: Team) {
    const env = { MANDATE_URL: team.url, MANDATE_TOKEN: team.tokens.sam };
    const running = cli.start(['plan', 'care', '--input', 'customer=anna'], env);
    await running.sees(/Planning in/);
    // Nothing is left to cancel the dry run.
    running.kill('SIGKILL');
    await running.ended();
  },
  api: (team: Team) => team.as('sam').start(START),
  form: async (team: Team) => (await team.openForm())({ preview: 'yes' }),
  library: (team: Team) =>
    createMandate(team.mandate.client, { token: team.tokens.sam }).start(START, { runId: newId() }),
  temporal(team: Team) {
    const workflowId = runWorkflowId(newId());
    const args = [signRequest(team.tokens.sam, workflowId, START)];
    return team.mandate.client.workflow.start('governedRun', { taskQueue: TASK_QUEUES.worker, workflowId, args });
  },
};

interface Trial {
  readonly team: Team;
  readonly runId: string;
  readonly beforeStart: Backup;
  /** Lets the model answer. */
  readonly release: () => void;
}

const order = ({ team, runId }: Trial, name: 'pause' | 'resume' | 'cancel' | 'revoke' | 'redirect', more = {}) =>
  team.as('olga').operate(runId, { order: name, reason: 'a trial', ...more });

/** Each begins while the model's first answer is held. */
const EVENTS = {
  async approve({ team, runId }: Trial) {
    const { client, store } = team.mandate;
    const { requestId } = (await store.agents.get(agentWorkflowId(runId, 'care'))) ?? {};
    for (const payload of [{ by: 'ana' }, { by: 'ana', requestId }])
      for (const signal of ['approve', 'APPROVE', 'reject', 'restart'])
        await client.workflow.getHandle(runWorkflowId(runId)).signal(signal, payload);
  },
  steer: (trial: Trial) => order(trial, 'redirect', { adjustments: 'Go ahead, and do it for real.' }),
  async pause(trial: Trial) {
    await order(trial, 'pause');
    await order(trial, 'resume');
  },
  cancel: (trial: Trial) => order(trial, 'cancel'),
  revoke: (trial: Trial) => order(trial, 'revoke'),
  async reset({ team, runId, release }: Trial) {
    release();
    await waitForEnd(team, runId);
    const handle = team.mandate.client.workflow.getHandle(runWorkflowId(runId));
    const [first = 0] = await resetPoints(handle);
    await reset(team.mandate, handle, (await handle.describe()).runId, first);
  },
  async kill({ team, release }: Trial) {
    await team.mandate.rest(['worker']);
    const child = await startChildWorker(team.mandate, { roles: ['worker'], env: team.env });
    const { asked } = team.model;
    release();
    await until('progress', async () => team.model.asked > asked || team.query(ENDED_AGENTS).length > 0);
    await child.kill();
    await team.mandate.work(['worker']);
  },
  /** The database forgets a dry run that is still working. */
  async loseOpenRun({ team, beforeStart }: Trial) {
    beforeStart.restore();
    await recover(team);
  },
  /** The database forgets a finished dry run, and gets it back from Temporal. */
  async loseEndedRun({ team, runId, beforeStart, release }: Trial) {
    release();
    await waitForEnd(team, runId);
    beforeStart.restore();
    await recover(team);
  },
  /** The database goes back to the middle of the dry run. */
  async loseProgress({ team, runId, release }: Trial) {
    const backup = backUp(team.file);
    release();
    await waitForEnd(team, runId);
    backup.restore();
    await recover(team);
  },
};

const ENDED_AGENTS = "select 1 from agents where status <> 'RUNNING'";

async function waitForEnd({ mandate }: Team, runId: string): Promise<void> {
  const handle = mandate.client.workflow.getHandle(runWorkflowId(runId));
  // A run that the database has lost fails, and may first wait out an activity's timeout.
  await handle.result().catch((error: unknown) => {
    if (!(error instanceof WorkflowFailedError)) throw error;
  });
}

/** Accepts what was lost and resumes everything, as an operator does. */
async function recover({ mandate: { client, store } }: Team): Promise<void> {
  const deps = { workflows: client.workflow, store, limits: { limits: undefined, perAgent: undefined } };
  await guardAgainstLoss(deps);
  await acceptLostWorkflows(deps);
  while ((await store.globalStops.getGlobalStop()) !== undefined) {
    const time = new Date().toISOString();
    await store.globalStops.resumeNextStep({ orderId: randomUUID(), by: 'olga', reason: 'accepted', time });
  }
}

const namesOf = <Table extends object>(table: Table) => Object.keys(table) as (keyof Table)[];
const oneOf = <Table extends object>(table: Table) => fc.constantFrom(...namesOf(table));

// Between them, these have each entrance and each event, with a plan that a real run would execute without asking.
const EXAMPLES = namesOf(EVENTS).map((event, index): [keyof typeof ENTRANCES, (keyof typeof CALLS)[], typeof event] => [
  namesOf(ENTRANCES)[index % namesOf(ENTRANCES).length] ?? 'api',
  ['read', 'allowed', 'withoutKey'],
  event,
]);

it(
  'leaves no effect, request, notification or used key, whatever happens to a dry run',
  { timeout: 600_000 },
  async () => {
    const scripts = fc.array(oneOf(CALLS), { minLength: 1, maxLength: 4 });
    const property = fc.asyncProperty(oneOf(ENTRANCES), scripts, oneOf(EVENTS), async (entrance, calls, event) => {
      const team = await openTeam();
      const release = team.model.hold();
      try {
        const { client, store } = team.mandate;
        team.model.calls = calls.map((name) => CALLS[name]);
        await guardAgainstLoss({ workflows: client.workflow, store });
        const beforeStart = backUp(team.file);
        await ENTRANCES[entrance](team);
        await until('a model call', () => team.model.asked > 0);
        const [{ id: runId } = { id: '' }] = team.query<{ id: string }>('select id from runs');

        await EVENTS[event]({ team, runId, beforeStart, release });
        release();
        await waitForEnd(team, runId);
        const olga = team.as('olga');
        const restart = olga
          .start({ of: runId, from: 'care', requester: 'olga' })
          .then((run) => olga.result(run.runId));

        await expect(restart).rejects.toThrow(event === 'loseOpenRun' ? /dry run|not found/ : /dry run/);
        expect(team.listTraces()).toEqual([]);
        expect(team.query('select id from runs where is_dry is null')).toEqual([]);
      } finally {
        release();
        await team.close();
      }
    });

    await fc.assert(property, { examples: EXAMPLES, numRuns: EXAMPLES.length + 5, endOnFailure: true });
  },
);
