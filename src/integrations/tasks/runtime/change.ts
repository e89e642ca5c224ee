import path from 'node:path';
import { CHANGE_OUTPUTS, type Change } from '../../../contract/agent/change.ts';
import { omitUndefined } from '../../../values/omit-undefined.ts';
import { keepLastBytes, truncate } from '../../../contract/text.ts';
import type { AgentLifecycle } from '../../../policy/agent/agent-lifecycle.ts';
import { startRound } from '../../../policy/agent/rounds.ts';
import { maskSecrets } from '../../../policy/passed-secrets.ts';
import { SigningError } from '../git/author.ts';
import { nameSome } from '../../../values/plain-text.ts';
import { commitTree } from '../git/commit.ts';
import { readTemplate } from '../git/conventions.ts';
import { digestOfBytes } from '../../../git/diff.ts';
import { git, GitError } from '../../../git/git.ts';
import { findHooks } from '../git/hooks.ts';
import { listConflicts } from '../../../git/merge.ts';
import { inGitFolder } from '../../../git/repository.ts';
import { isSandboxed } from '../../../agent-runtime/sandbox.ts';
import { foldersOf } from './clone.ts';
import { marksCommitMessage, readCommitMessage } from './commit-message.ts';
import { toMergeCommand } from './follow-up.ts';
import { findLeak } from './leaks.ts';
import { MESSAGE_HOOK, runMessageHook, runsMessageHook } from './message-hook.ts';
import { PRE_COMMIT, runPreCommit, runsPreCommit } from './pre-commit.ts';
import type { CodingTurn } from './run-client.ts';

const MAX_TEXT = 10_000;

class RefusedByHook extends GitError {
  readonly hook: string;
  /** The line in which it says that it lacks a program. */
  readonly lack: string | undefined;

  constructor(hook: string, message: string, lack?: string) {
    super(message);
    this.hook = hook;
    this.lack = lack;
  }
}

/**
 * Makes the commit of a turn and stores it as the stage's outputs. Returns false if no file has changed. A change that
 * cannot be committed starts a round, and a locked key a request.
 */
export async function storeChange(text: string, turn: CodingTurn): Promise<boolean> {
  // The commit's message is at the end.
  const half = MAX_TEXT / 2;
  const lastMessage =
    text.length > MAX_TEXT ? `${truncate(text, half)}\n\n[...]\n\n${keepLastBytes(text, half - 100)}` : text;
  const { program, agent, coding, events, deps } = turn;
  // The turn's record is older than its calls.
  const clientHookFault = (await events.updateAgent(() => undefined)).coding?.clientHookFault;
  const made = await makeChange(lastMessage, clientHookFault, turn).catch((error: unknown) => {
    if (error instanceof GitError && !program.signal.aborted) return error;
    throw error;
  });
  if (made instanceof GitError) {
    await events.updateAgent((changing) => {
      setUnsigned(changing, made instanceof SigningError ? lastMessage : undefined);
      const { coding: now } = changing.agent;
      if (made instanceof RefusedByHook && made.lack !== undefined && now !== undefined)
        changing.agent = { ...changing.agent, coding: { ...now, hookLack: made.lack } };
      const { message } = made;
      if (made instanceof SigningError)
        changing.ask({ about: 'login', isKey: true, error: message, command: made.command });
      // The agent can ignore generated files, remove a nested repository, or write another message.
      else
        startRound(changing, {
          cause: 'check',
          check: made instanceof RefusedByHook ? made.hook : 'commit',
          message,
        });
    });
    return true;
  }
  if (made !== undefined) {
    const { bundleFile, diffFile, change } = made;
    const { workspace } = foldersOf(agent.spec, deps);
    const [bundle, diff] = [path.relative(workspace, bundleFile), path.relative(workspace, diffFile)];
    await events.handleEvent({ type: 'output', name: CHANGE_OUTPUTS.bundle, path: bundle });
    await events.handleEvent({ type: 'output', name: CHANGE_OUTPUTS.diff, path: diff, mediaType: 'text/x-diff' });
    await events.handleEvent({ type: 'output', name: CHANGE_OUTPUTS.change, content: change });
  }
  if (coding.unsigned !== undefined) await events.updateAgent((changing) => setUnsigned(changing, undefined));
  return made !== undefined;
}

async function makeChange(
  lastMessage: string,
  clientHookFault: string | undefined,
  { program: { signal }, agent: { spec, lastChange }, coding: { base, startDigest, hookLack }, deps }: CodingTurn,
): Promise<{ readonly change: Change; readonly bundleFile: string; readonly diffFile: string } | undefined> {
  const { agent, repository } = spec.stage;
  const { checkout: folder, workspace, tree, gitFolder } = foldersOf(spec, deps);
  const options = { env: deps.hostEnv, signal };
  const own = inGitFolder(gitFolder, options);
  const hooks = await findHooks(folder, options);
  const { message: proposed, summary } = readCommitMessage(lastMessage, agent.objective);
  let fault: string | undefined;
  const made = await commitTree(
    {
      base,
      tree,
      gitFolder,
      folder,
      setUp: startDigest,
      into: path.join(workspace, 'outputs'),
      message: proposed,
      isSignedOff: repository?.signoff,
      replaces: lastChange?.commit,
      prepare: runsPreCommit(hooks, spec)
        ? async (staged) => {
            const verdict = await runPreCommit(staged, { hooks, spec, deps, signal }, hookLack);
            if (verdict.outcome === 'refused')
              throw new RefusedByHook(
                PRE_COMMIT,
                `The hook ${PRE_COMMIT} refuses the change.\n${verdict.complaint}`,
                verdict.lack,
              );
            if (verdict.outcome === 'unusable') fault = `The hook ${PRE_COMMIT} could not run: ${verdict.cause}`;
          }
        : undefined,
      async accept({ message, files, diff }) {
        const leak = await findLeak(files, spec, deps);
        if (leak !== undefined) throw new GitError(leak);
        // The agent has only answered the reviewer, and that answer is no message for the commit.
        if (lastChange?.diff.digest === digestOfBytes(diff) && !marksCommitMessage(lastMessage))
          return (await git(['log', '-1', '--format=%B', lastChange.commit, '--'], own)).trim();
        if (!runsMessageHook(hooks, spec)) return message;
        const { result, message: edited } = await runMessageHook(message, hooks, spec, deps, signal);
        if (result.passed) return maskSecrets(edited, deps.passed?.secrets);
        throw new RefusedByHook(
          MESSAGE_HOOK,
          `The hook ${MESSAGE_HOOK} refuses the message "${message.split('\n')[0]}". Write another, and keep the files.\n${result.output ?? result.detail}`,
        );
      },
    },
    options,
  );
  if (made === undefined) return undefined;
  const { bundleFile, diffFile, ...facts } = made;
  const conflicts = made.merge === undefined ? await listConflicts(made.commit, base, own) : [];
  if (conflicts.length > 0 && repository?.feedback !== undefined && base.mergesInto !== undefined) {
    const { branch } = base.mergesInto;
    throw new GitError(
      `The branch still conflicts with ${branch} in ${nameSome(conflicts)}. Commit your work in this clone, run "${toMergeCommand(branch)}", and resolve the conflicts.`,
    );
  }
  const started = [
    ...(runsPreCommit(hooks, spec) ? [PRE_COMMIT] : []),
    ...(runsMessageHook(hooks, spec) ? [MESSAGE_HOOK] : []),
  ];
  const faults = [fault, clientHookFault].filter((each) => each !== undefined);
  const change: Change = {
    base,
    ...facts,
    title: facts.message.split('\n')[0] ?? '',
    summary,
    ...(conflicts.length > 0 && { conflicts }),
    isSandboxed: isSandboxed(agent),
    hooks: {
      passed: started.filter((name) => name !== PRE_COMMIT || fault === undefined),
      skipped: hooks?.names.filter((name) => !started.includes(name)) ?? [],
      ...(faults.length > 0 && { faults }),
    },
    ...omitUndefined({ template: await readTemplate(base.commit, own) }),
  };
  return { change, bundleFile, diffFile };
}

function setUnsigned(changing: AgentLifecycle, unsigned: string | undefined): void {
  if (changing.agent.coding === undefined) return;
  const { unsigned: _, ...coding } = changing.agent.coding;
  changing.agent = { ...changing.agent, coding: { ...coding, ...omitUndefined({ unsigned }) } };
}
