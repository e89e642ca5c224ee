import { rm } from 'node:fs/promises';
import { z } from 'zod';
import type { CheckResult, StoredArtifact } from '../../contract/agent/agent.ts';
import { Change, CHANGE_OUTPUTS } from '../../contract/agent/change.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { truncate } from '../../contract/text.ts';
import { isAgentWorking, type AgentRecord } from '../../policy/agent/record.ts';
import { applyVerification } from '../../policy/agent/rounds.ts';
import { ensureEndPunctuation } from '../../values/plain-text.ts';
import { checkOut } from './git/clone.ts';
import { GitError } from '../../git/git.ts';
import { listRewritten } from './git/tree.ts';
import { retryWhileUnavailable } from '../../activities/retry-while-unavailable.ts';
import type { AgentDeps } from '../../agent-runtime/agent-deps.ts';
import { requireAgentRecord } from '../../agent-runtime/agent-record.ts';
import { listLatestStageArtifacts, saveOutputManifest } from '../../agent-runtime/package.ts';
import type { AgentWork } from '../../activities/agent/turn/agent-work.ts';
import { TurnEvents } from '../../activities/agent/turn/turn-events.ts';
import { foldersOf, runChecksIn, type Folders } from './runtime/clone.ts';
import { CI_DIFFERENCE } from './runtime/differences.ts';
import { deliver } from './runtime/deliver.ts';
import type { FinishInput } from '../../activities/agent/driver.ts';

interface Stored {
  readonly change: Change;
  readonly bundle: StoredArtifact;
  readonly diff: StoredArtifact;
}

/**
 * Runs VERIFY and PACKAGE for a coding agent. VERIFY checks a clean checkout of the stored commit, and then proposes its
 * push, whose request is the review. A failed check or requested changes return the work to EXECUTE. While the workflow
 * runs an action of the delivery, the agent stays in VERIFY.
 */
export async function finishChange(
  id: string,
  worked: AgentRecord,
  input: FinishInput,
  deps: AgentDeps,
  work: AgentWork,
): Promise<AgentRecord> {
  const { agents } = deps.store;
  const { spec } = worked;
  if (worked.answer !== undefined) return finishAnswer(id, worked, deps);
  const stored = await readChange(worked, deps);
  const agent = worked.isVerified ? worked : await verify(id, stored, deps, work.signal);
  if (!isAgentWorking(agent) || !agent.isVerified) return agent;
  const isDelivered = spec.stage.actions.some(({ kind }) => kind === 'git_push');
  const delivery = isDelivered ? await advanceDelivery(id, agent, stored, input, deps, work) : undefined;
  if (isDelivered && delivery === undefined) return requireAgentRecord(id, deps.store);
  const { push, note } = delivery ?? {};
  if (push === undefined || push.outcome === 'completed') await removeCaches(foldersOf(spec, deps));
  const made = await saveOutputManifest(spec, deps);
  return agents.update(id, (changing) => {
    if (changing.agent.round !== agent.round || !isAgentWorking(changing.agent)) return;
    if (push !== undefined && push.outcome !== 'completed')
      return changing.markAsFailing(
        `Nothing was pushed. ${ensureEndPunctuation(push.reason ?? `The push is ${push.outcome}`)}`,
      );
    changing.agent = { ...changing.agent, ...omitUndefined({ note }) };
    changing.applyPackaging(made);
  });
}

/** Completes a stage whose result is an accepted answer. The commit of an earlier round is not passed on. */
async function finishAnswer(id: string, { spec }: AgentRecord, deps: AgentDeps): Promise<AgentRecord> {
  await removeCaches(foldersOf(spec, deps));
  const made = await saveOutputManifest(spec, deps);
  return deps.store.agents.update(id, (changing) => {
    if (!isAgentWorking(changing.agent)) return;
    changing.agent = { ...changing.agent, note: 'The agent answered without changing any files.' };
    changing.enterPhase('VERIFY');
    changing.applyPackaging({ ...made, artifacts: [] });
  });
}

async function readChange({ spec }: AgentRecord, deps: AgentDeps): Promise<Stored> {
  const outputs = await deps.store.outputs.list({ run: spec.runId, stage: spec.stage.name });
  const latest = outputs.findLast(({ name }) => name === CHANGE_OUTPUTS.change);
  const { content: change } = z.object({ content: Change }).parse(latest?.content);
  const artifacts = await listLatestStageArtifacts(spec, deps);
  const [bundle, diff] = [CHANGE_OUTPUTS.bundle, CHANGE_OUTPUTS.diff].map((wanted) =>
    artifacts.find(({ name }) => name === wanted),
  );
  if (bundle === undefined || diff === undefined)
    throw new Error(`The commit from stage ${spec.stage.name} is missing.`);
  return { change, bundle, diff };
}

async function verify(id: string, stored: Stored, deps: AgentDeps, signal: AbortSignal): Promise<AgentRecord> {
  const { agents } = deps.store;
  const { change, bundle, diff } = stored;
  const agent = await agents.update(id, (changing) => {
    const { round = 1 } = changing.agent;
    const files = { bundle: bundle.digest, diff: { name: diff.name, digest: diff.digest, size: diff.size } };
    changing.agent = { ...changing.agent, lastChange: { round, commit: change.commit, ...files } };
    changing.enterPhase('VERIFY');
  });
  try {
    const results = agent.spec.stage.verify.length === 0 ? [] : await checkCommit(agent, stored, deps, signal);
    return await agents.update(id, (changing) => {
      applyVerification(changing, results);
      if (results.every(({ passed }) => passed)) changing.agent = { ...changing.agent, isVerified: true };
    });
  } catch (error) {
    if (!(error instanceof GitError) || signal.aborted) throw error;
    return agents.update(id, (changing) => changing.markAsFailing(error.message));
  }
}

/** Runs the checks on a clean checkout. They do not count if one of them has changed the commit's files. */
async function checkCommit(
  { spec, coding }: AgentRecord,
  { change: { commit }, bundle }: Stored,
  deps: AgentDeps,
  signal: AbortSignal,
): Promise<readonly CheckResult[]> {
  const { gitFolder, clean } = foldersOf(spec, deps);
  const options = { env: deps.hostEnv, signal };
  await checkOut({ gitFolder, bundleFile: bundle.path, commit, into: clean }, options);
  const results = await runChecksIn(clean, spec, deps, signal);
  if (!results.every(({ passed }) => passed))
    return spec.stage.agent.environment.includes('CI') ? results : results.map(mentionCi);
  const rewritten = await listRewritten(
    commit,
    { tree: clean, gitFolder, setUp: coding?.startDigest ?? 'HEAD' },
    options,
  );
  if (rewritten.length === 0) return results;
  const detail = `the checks changed ${truncate(rewritten.join(', '), 400)}, so they did not test the commit; run them, and keep their changes`;
  return [...results, { name: 'unchanged-files', passed: false, detail }];
}

/** Some tests behave differently in CI. The agent reads the output, and so does the person who allows more rounds. */
function mentionCi(result: CheckResult): CheckResult {
  return result.passed ? result : { ...result, output: `${result.output ?? result.detail}\n${CI_DIFFERENCE}` };
}

/** Removes what holds no work of the agent, and is often the largest part of a workspace. */
async function removeCaches({ clean, tree }: Folders): Promise<void> {
  const removed = [clean, `${clean}.cache`, `${tree}.cache`].map((each) => rm(each, { recursive: true, force: true }));
  await Promise.allSettled(removed);
}

/** Returns undefined if the workflow has to run an action first. */
async function advanceDelivery(
  id: string,
  agent: AgentRecord,
  stored: Stored,
  { secret, startsActions }: FinishInput,
  deps: AgentDeps,
  { signal, setWaiting }: AgentWork,
): ReturnType<typeof deliver> {
  const { spec, round = 1 } = agent;
  const events = new TurnEvents({
    id,
    agent,
    secret,
    workspace: foldersOf(spec, deps).workspace,
    deps,
    retrying: (step) => retryWhileUnavailable(() => !signal.aborted, step),
    gone: signal,
    leavesActionsToWorkflow: startsActions === true,
  });
  setWaiting(true);
  const delivery = await deliver({ spec, round, ...stored }, async (proposal) => {
    const decision = await events.handleEvent(proposal);
    if (decision !== undefined) await events.recordOutcomeReceivedByAgent(decision);
    return decision;
  });
  if (delivery === undefined) signal.throwIfAborted();
  setWaiting(false);
  return delivery;
}
