import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { createMandate, type InboxItem, type RunReport } from '../../src/client.ts';
import { agentWorkflowId } from '../../src/contract/ids.ts';
import { castVote } from './cast-vote.ts';
import { writeFiles } from './git-world.ts';
import type { Mandate } from './open-mandate.ts';
import { until } from './until.ts';

export interface ScriptedTask {
  readonly runId: string;
  /** The workflow of the agent. */
  readonly workflowId: string;
  /** The user's checkout. */
  readonly folder: string;
  /** Waits for an open request that this has not returned before. */
  nextRequest(): Promise<InboxItem>;
  /** Approves the next request, or rejects it with a reason. */
  decideNext(reason?: string): Promise<InboxItem>;
  result(): Promise<RunReport>;
  /** Returns the arguments and the prompt of a turn, counted from 1. */
  turn(number: number): string;
  /** Returns a file of the pushed branch, or undefined if nothing was pushed. */
  pushed(file: string): string | undefined;
}

interface Options {
  readonly checks?: readonly string[];
  readonly maxRounds?: number;
  /** The variables of this process that the agent gets. */
  readonly environment?: readonly string[];
  readonly repository?: { readonly preCommit?: boolean; readonly hooks?: boolean };
  /** The script of the checkout's hook `pre-commit`. */
  readonly hook?: string;
  /** Changes the user's checkout before the task starts. */
  readonly prepare?: (folder: string, git: (...args: string[]) => string) => void;
}

export const TASK = 'Round the total\n\nUse whole cents.';
const BRANCH = 'mandate/round';
const APPROVAL = { approvers: [{ id: 'ana' }] };

// Speaks like Claude Code.
const CLIENT = String.raw`
[ "$1" = --version ] && { echo 99.0.0; exit; }
here=$(dirname "$0")
echo >> "$here/count"
turn=$(($(wc -l < "$here/count")))
{ echo "$@"; cat; } > "$here/turn-$turn"
say() { printf '{"type":"result","is_error":false,"result":"%s"}\n' "$1"; }
echo '{"type":"system","subtype":"init","session_id":"first"}'
. "$here/script-$turn"
`;

/**
 * Starts a task in a new repository below Mandate's folder. Its client runs one shell script in each turn, which ends
 * with `say MESSAGE`. `ana` decides.
 */
export async function startScriptedTask(
  mandate: Mandate,
  turns: readonly string[],
  { checks = [], maxRounds = 3, environment = [], repository, hook, prepare }: Options = {},
): Promise<ScriptedTask> {
  const root = realpathSync(mkdtempSync(path.join(mandate.folder, 'task-')));
  const [folder, remote] = [path.join(root, 'shop'), path.join(root, 'shop.git')];
  const env = { PATH: process.env['PATH'], HOME: root, GIT_CONFIG_NOSYSTEM: '1' };
  const git = (cwd: string, ...args: string[]): string =>
    execFileSync('git', args, { cwd, env, encoding: 'utf8', stdio: 'pipe' }).trim();
  mkdirSync(folder);
  writeFileSync(path.join(folder, 'cart.js'), '1\n');
  git(folder, 'init', '--initial-branch=main');
  git(folder, 'config', 'user.name', 'Test User');
  git(folder, 'config', 'user.email', 'user@example.com');
  git(folder, 'add', '.');
  git(folder, 'commit', '--message', 'Add the cart');
  git(root, 'clone', '--bare', folder, remote);
  git(folder, 'remote', 'add', 'origin', remote);
  if (hook !== undefined) writeFiles(folder, { '.git/hooks/pre-commit': `#!/bin/sh\n${hook}` }, 0o755);
  prepare?.(folder, (...args) => git(folder, ...args));
  writeFileSync(path.join(root, 'client.sh'), CLIENT);
  for (const [index, script] of turns.entries()) writeFileSync(path.join(root, `script-${index + 1}`), script);

  const agent = {
    id: 'coder',
    adapter: 'claude' as const,
    command: ['sh', path.join(root, 'client.sh')],
    sandbox: false,
    objective: TASK,
    ...(environment.length > 0 && { environment: [...environment] }),
    budget: { maxRounds, overseer: APPROVAL },
  };
  const stage = {
    kind: 'agent' as const,
    name: 'task',
    agent,
    repository: { branch: BRANCH, ...repository },
    verify: checks.map((text, index) => ({ name: `check-${index + 1}`, command: ['sh', '-c', text] })),
    actions: [{ kind: 'git_push', approval: APPROVAL }],
  };
  const client = createMandate(mandate.client);
  const pipeline = { name: 'round', stages: [stage] };
  const { runId } = await client.start({ pipeline, requester: 'gus', baseDirectory: folder });

  const seen = new Set<string>();
  async function nextRequest(): Promise<InboxItem> {
    const id = await until('a request', async () => {
      const { waitingForRequests, endedAt, stages } = await client.show(runId);
      if (endedAt !== undefined) throw new Error(`The run has ended: ${stages[0]?.error}`);
      return waitingForRequests.find((each) => !seen.has(each));
    });
    seen.add(id);
    return client.request(id);
  }

  return {
    runId,
    workflowId: agentWorkflowId(runId, stage.name),
    folder,
    nextRequest,
    async decideNext(reason) {
      const item = await nextRequest();
      const decision = reason === undefined ? { verdict: 'approve' as const } : { verdict: 'reject' as const, reason };
      await castVote(client, item.requestId, { by: 'ana', ...decision });
      return item;
    },
    result: () => client.result(runId),
    turn: (number) => readFileSync(path.join(root, `turn-${number}`), 'utf8'),
    pushed: (file) =>
      git(remote, 'branch', '--list', BRANCH) === '' ? undefined : git(remote, 'show', `${BRANCH}:${file}`),
  };
}
