import { randomBytes } from 'node:crypto';
import path from 'node:path';
import type { WorkflowHandle } from '@temporalio/client';
import { onTestFinished, vi } from 'vitest';
import { waitForDraftOutcome } from '../../src/activities/agent/turn/outcome.ts';
import { deliver } from '../../src/integrations/tasks/runtime/deliver.ts';
import { deriveDraftId, submitProposal } from '../../src/activities/agent/turn/proposals.ts';
import { createArtifactStore } from '../../src/store/artifact-store.ts';
import { createHandlers } from '../../src/agent-runtime/enforcement/handlers.ts';
import { AgentRunInput } from '../../src/contract/agent/agent.ts';
import { Base, CHANGE_OUTPUTS } from '../../src/contract/agent/change.ts';
import type { DecisionLine, ProposalEvent } from '../../src/contract/agent/protocol.ts';
import { actionWorkflowId, agentWorkflowId } from '../../src/contract/ids.ts';
import type { JsonObject } from '../../src/contract/json.ts';
import type { ApprovalQuestion, RequestState } from '../../src/policy/approval/request-state.ts';
import { createActivityEnvironment } from './activity-environment.ts';
import { openedAgent } from './agent-record.ts';
import { startFakePulls, type FakePulls } from './fake-pulls.ts';
import { createGitWorld, type Files, type GitWorld } from './git-world.ts';
import { startMandate, type Mandate } from './mandate.ts';
import { until } from './until.ts';

interface Options {
  /** The variable that has GitHub's token. Default: none has it. */
  readonly token?: 'GH_TOKEN' | 'GITHUB_TOKEN' | 'MANDATE_GITHUB_TOKEN';
  /** Settings of Mandate. */
  readonly env?: Record<string, string>;
  readonly roles?: readonly ('worker' | 'executor')[];
  /** Makes the stage a follow-up on this branch. */
  readonly existing?: string;
  /** Makes the checkout push to the fork `ana/site`. */
  readonly isFork?: boolean;
}

type Work = Parameters<typeof deliver>[0];

export interface DeliveryWorld extends GitWorld {
  readonly github: FakePulls;
  readonly mandate: Mandate;
  readonly runId: string;
  readonly branch: string;
  /** Returns the commit of a branch on the remote or as `ana:BRANCH` on the fork, or an empty text. */
  tipOf(branch: string): string;
  propose(proposal: ProposalEvent): Promise<DecisionLine | undefined>;
  stateOf(proposal: string): Promise<RequestState | undefined>;
  /** Commits files and stores the outputs, like a turn whose checks pass. */
  work(
    files: Files,
    how?: { round?: number; isVerified?: boolean },
  ): Promise<Work & { deliver: (replaced?: Partial<Work>) => ReturnType<typeof deliver> }>;
  /** Waits until people are asked about a proposal, and returns the request with its workflow. */
  requestOf(proposal: string): Promise<{ question: ApprovalQuestion; handle: WorkflowHandle }>;
}

/**
 * Starts Mandate with its default rules, a repository on a fake GitHub, and a coding agent's stage in VERIFY. The test
 * does the agent's work. Everything ends with the test.
 */
export async function startDeliveryWorld({
  token,
  env,
  roles = ['worker', 'executor'],
  existing,
  isFork = false,
}: Options = {}): Promise<DeliveryWorld> {
  const world = createGitWorld();
  const { git, folder, remote } = world;
  const fork = path.join(world.root, 'fork.git');
  const tipOf = (branch: string): string =>
    git(
      branch.startsWith('ana:') ? fork : remote,
      'for-each-ref',
      '--format=%(objectname)',
      `refs/heads/${branch.replace('ana:', '')}`,
    );
  const github = await startFakePulls((branch) => tipOf(branch) !== '');
  onTestFinished(() => github.close());
  git(folder, 'remote', 'set-url', 'origin', github.remote);
  git(folder, 'config', `url.${remote}.insteadOf`, github.remote);
  if (isFork) {
    const address = github.remote.replace('/octo/', '/ana/');
    git(world.root, 'clone', '--bare', remote, fork);
    git(folder, 'remote', 'add', 'fork', address);
    git(folder, 'config', `url.${fork}.insteadOf`, address);
    git(folder, 'config', 'remote.pushDefault', 'fork');
  }
  if (existing !== undefined) git(isFork ? fork : remote, 'branch', existing, 'main');

  const tokens = token === undefined ? {} : { [token]: github.token };
  const variables = { ...world.options.env, GH_TOKEN: '', GITHUB_TOKEN: '', ...tokens };
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
  onTestFinished(() => void vi.unstubAllEnvs());
  const settings = { MANDATE_GITHUB_URL: github.url, ...tokens, ...env };
  const mandate = await startMandate({ roles, approvalRules: {}, env: settings });
  onTestFinished(() => mandate.stop());

  const { store, config, client } = mandate;
  const runId = `run-${randomBytes(6).toString('hex')}`;
  const spec = createSpec(runId, folder, existing);
  const id = agentWorkflowId(runId, 'work');
  await store.agents.getOrCreate(id, { run: runId, agent: 'coder' }, () => {
    const opened = openedAgent(spec);
    opened.agent = { ...opened.agent, phase: 'VERIFY' };
    return opened;
  });
  const clone = await world.clone({ branch: existing });
  const artifacts = createArtifactStore(path.join(mandate.folder, 'artifacts'));
  const draftOf = (proposal: string): string => deriveDraftId(id, proposal, 'secret');
  const stateOf = async (proposal: string) => (await store.requests.get(draftOf(proposal)))?.state;

  async function propose(proposal: ProposalEvent): Promise<DecisionLine | undefined> {
    const enforcement = { ...config.enforcement, handlers: createHandlers([], () => undefined) };
    const deps = {
      store,
      enforcement,
      tierRules: config.tierRules,
      workspaces: world.root,
      startFolder: process.cwd(),
      hostEnv: {},
    };
    return createActivityEnvironment({}, { client }).run(async () => {
      const answer = await submitProposal(id, spec, proposal, draftOf(proposal.id), deps);
      if (answer.outcome === 'refused') throw new Error(answer.reason);
      const agent = (await store.agents.get(id))!;
      return waitForDraftOutcome(
        { proposal: proposal.id, accepted: answer, agent },
        store,
        AbortSignal.timeout(240_000),
      );
    });
  }

  async function save(name: string, content: JsonObject, artifactDigest?: string): Promise<string> {
    const place = { run: runId, stage: 'work', agent: 'coder', phase: 'EXECUTE', class: 'beta' } as const;
    const output = { ...place, name, content, artifactDigest, time: new Date().toISOString() };
    return (await store.outputs.saveOutputAsLatest(output)).checksum;
  }

  return {
    ...world,
    github,
    mandate,
    runId,
    branch: existing ?? `mandate/${runId}`,
    tipOf,
    propose,
    stateOf,
    async work(files, { round = 1, isVerified = true } = {}) {
      const { bundleFile, diffFile, ...made } = await clone.change(files);
      const summary = 'I created round2.js, and the tests pass.';
      const base = Base.parse(clone.base);
      const change = { ...made, base, title: 'Round to cents', summary, isSandboxed: true };
      await save(CHANGE_OUTPUTS.change, { content: change });
      const keep = async (name: string, file: string) => {
        const kept = await artifacts.storeFile(file);
        const checksums = [await save(name, kept, kept.digest)];
        const mark = { run: runId, stage: 'work', checksums, by: 'check', time: new Date().toISOString() };
        if (isVerified) await store.outputs.markValidated(mark);
        return { name, ...kept, path: artifacts.getArtifactPath(kept.digest) };
      };
      const [bundle, diff] = [await keep(CHANGE_OUTPUTS.bundle, bundleFile), await keep(CHANGE_OUTPUTS.diff, diffFile)];
      const work = { spec, change, bundle, diff, round };
      return { ...work, deliver: (replaced) => deliver({ ...work, ...replaced }, propose) };
    },
    async requestOf(proposal) {
      const question = await until('the request', async () => (await stateOf(proposal))?.question);
      return { question, handle: client.workflow.getHandle(actionWorkflowId(draftOf(proposal))) };
    },
  };
}

function createSpec(runId: string, folder: string, branch: string | undefined): AgentRunInput {
  const stage = {
    kind: 'agent',
    name: 'work',
    agent: { id: 'coder', adapter: 'claude', objective: 'Round the total.' },
    ...(branch !== undefined && { repository: { branch } }),
    verify: [{ name: 'check', command: ['true'] }],
    actions: [
      { kind: 'git_push', approval: { approvers: [{ id: 'ana' }], editable: ['pullRequest'] } },
      { kind: 'github_pull_request', approval: 'none' },
    ],
  };
  const input = { runId, path: 'stages[0]', stage, requester: 'gus', inputs: {}, artifacts: [] };
  return AgentRunInput.parse({ ...input, baseDirectory: folder });
}

/** Approves the push of a delivery that has started, and returns its result. */
export async function approved<T>(world: DeliveryWorld, delivery: Promise<T>, proposal = 'push-1'): Promise<T> {
  await (await world.requestOf(proposal)).handle.signal('approve', 'ana');
  return delivery;
}

export const postsOf = ({ github }: DeliveryWorld): number =>
  github.requests.filter(({ method }) => method === 'POST').length;
