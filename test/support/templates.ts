import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtemp, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { built } from '../cli/support/built.ts';
import { parse } from 'yaml';
import { createMandate, type RunReport, type RunRequest } from '../../src/client.ts';
import { isEnded } from '../../src/policy/approval/state.ts';
import { castVote } from './cast-vote.ts';
import type { Mandate } from './mandate.ts';
import type { Receiver } from './receiver.ts';
import { until } from './until.ts';

/** Used in place of a request. */
const ENDED = 'ended';

const EXAMPLES = fileURLToPath(new URL('../../examples', import.meta.url));

interface World {
  readonly mandate: Mandate;
  /** Receives web hooks. The workers have its environment. */
  readonly receiver: Receiver;
}

interface Prepared {
  readonly inputs: NonNullable<RunRequest['inputs']>;
  /** Default: the requester. */
  readonly approver?: string;
  /** Checks the effects after people approved everything. */
  readonly proof: (report: RunReport) => Promise<void> | void;
}

type Prepare = (world: World) => Promise<Prepared> | Prepared;

/** The requirements of each template in examples/, and the checks for its success. */
const PREPARED = {
  publish: () => ({ inputs: {}, proof: ({ effects }) => assert.deepEqual(resultsOf(effects), ['executed']) }),
  'repository-change': async ({ mandate }) => {
    const repository = await aRepository(mandate.folder, 'The colour is red.\n');
    return {
      inputs: { repository, old: 'colour', new: 'color' },
      proof: async () => assert.equal(await readFile(path.join(repository, 'text.md'), 'utf8'), 'The color is red.\n'),
    };
  },
  incident: ({ receiver }) => ({
    inputs: { deployer: receiver.url },
    proof({ effects }) {
      const bodies = effects.flatMap(({ draftId }) => receiver.bodies(draftId));
      assert.deepEqual(bodies, ['{"service":"shop","version":"2.7.3"}']);
    },
  }),
  maintenance: () => ({
    inputs: {},
    proof: ({ effects }) => assert.deepEqual(resultsOf(effects), ['executed', 'executed']),
  }),
  'pull-request': async ({ mandate }) => {
    const origin = await aRepository(mandate.folder, 'The price is 5.\n');
    const git = (...args: string[]): string =>
      execFileSync('git', ['-C', origin, ...args], { encoding: 'utf8' }).trim();
    const clone = `${origin}-clone`;
    git('clone', '--quiet', '.', clone);
    // Where GitHub stores the latest commit of a pull request.
    const tree = git('hash-object', '-t', 'tree', '/dev/null', '-w');
    git('config', 'user.name', 'ben');
    git('config', 'user.email', 'ben@localhost');
    const sha = git('commit-tree', tree, '-p', 'main', '-m', 'Remove the price');
    git('update-ref', 'refs/pull/7/head', sha);
    return {
      inputs: { clone, number: '7', base: 'main', sha, owner: 'ana' },
      approver: 'ana',
      proof: ({ approvals }) =>
        assert.deepEqual(
          approvals.map(({ title, status }) => [title, status]),
          [['Merge pull request 7?', 'approved']],
        ),
    };
  },
} satisfies Record<string, Prepare>;

const resultsOf = (effects: RunReport['effects']) => effects.map(({ result }) => result);

export type TemplateName = keyof typeof PREPARED;
export const TEMPLATES = Object.keys(PREPARED) as TemplateName[];

export interface TemplateRun {
  readonly runId: string;
  /** Approves the next request as soon as it is open. */
  approveNext(): Promise<void>;
  waitsForPeople(): Promise<void>;
  /** Approves all requests and checks that the template's promised effects happened. */
  finish(): Promise<RunReport>;
}

export async function startTemplate(name: TemplateName, world: World): Promise<TemplateRun> {
  const { store } = world.mandate;
  const client = createMandate(world.mandate.client);
  const baseDirectory = path.join(EXAMPLES, name);
  // The template's agents load the built package.
  await built();
  const { inputs, proof, approver = 'gus' }: Prepared = await PREPARED[name](world);
  const pipeline = parse(await readFile(path.join(baseDirectory, 'pipeline.yaml'), 'utf8')) as RunRequest['pipeline'];
  const { runId } = await client.start({ pipeline, inputs, requester: 'gus', baseDirectory });

  const asked = (): Promise<string> =>
    until(
      `a request of ${name}, or its end`,
      async () => {
        if ((await store.runs.getState(runId))?.endedAt !== undefined) return ENDED;
        const requests = await store.requests.listStates({ run: runId, limit: 100 });
        return requests.find(({ question }) => question !== undefined && !isEnded(question.approval))?.requestId;
      },
      300,
    );
  const approve = async (requestId: string): Promise<void> => {
    await castVote(client, requestId, { by: approver, verdict: 'approve' });
  };
  return {
    runId,
    approveNext: async () => approve(await asked()),
    waitsForPeople: async () => assert.notEqual(await asked(), ENDED),
    async finish() {
      for (let next = await asked(); next !== ENDED; next = await asked()) await approve(next);
      const report = await client.result(runId);
      const { status, violations, interventions, stages } = report;
      const errors = stages.flatMap(({ name: stage, error }) => (error === undefined ? [] : [`${stage}: ${error}`]));
      const troubles = [...errors, ...violations, ...interventions];
      assert.deepEqual({ name, status, troubles }, { name, status: 'completed', troubles: [] });
      await proof(report);
      return report;
    },
  };
}

async function aRepository(folder: string, text: string): Promise<string> {
  const repository = await mkdtemp(path.join(folder, 'repository-'));
  const git = (...args: string[]): Buffer => execFileSync('git', ['-C', repository, ...args]);
  git('init', '--quiet', '--initial-branch', 'main');
  await writeFile(path.join(repository, 'text.md'), text);
  git('add', '.');
  git('-c', 'user.name=ana', '-c', 'user.email=ana@localhost', 'commit', '--quiet', '--message', 'Begin');
  return repository;
}
