import type { z } from 'zod';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { CodingAdapter, GitHubFiles, Pipeline, PullRequestFeedback } from '../../contract/run/pipeline.ts';
import { truncate, toValidTitle } from '../../contract/text.ts';

export type TaskBudget = { readonly maxUsd: number } | { readonly maxTokens: number };

/** A task for a coding agent. No text in it is a template. */
export interface Task {
  readonly objective: string;
  readonly agent: { readonly id: string; readonly adapter: CodingAdapter; readonly command?: readonly string[] };
  readonly model: string | undefined;
  readonly folder: string;
  readonly remote: string;
  /** Undefined if it is `remote`. */
  readonly pushRemote: string | undefined;
  readonly base: string;
  /** Who reviews the commit. Empty for the requester. */
  readonly approvers: readonly string[];
  readonly isSignedOff: boolean;
  readonly runsHooks: boolean;
  /** Shell commands. */
  readonly setup: string | undefined;
  readonly checks: readonly string[];
  readonly checkSeconds: number;
  readonly budget: TaskBudget;
  readonly hasPlan: boolean;
  readonly isSandboxed: boolean;
  /** What the sandbox reaches besides models and package registries. */
  readonly hosts: readonly string[];
  /** Ignored files and names of variables for the agent and the checks. */
  readonly copies: readonly string[];
  readonly variables: readonly string[];
  /** Whether a check that fails on the base makes the run ask. */
  readonly asksAboutBase: boolean;
  /** Set if the task answers a pull request. */
  readonly feedback?: PullRequestFeedback | undefined;
  readonly issue?: GitHubFiles | undefined;
}

const DAY_SECONDS = 86_400;
// People leave, also over a weekend.
const DECISION_SECONDS = 7 * DAY_SECONDS;
// The budget ends a turn sooner. This only ends a client that hangs.
const TURN_SECONDS = 8 * 3_600;
const PUSH_SECONDS = 600;
const BRACES = '{{variables.braces}}';
const FILLERS = new Set(['a', 'an', 'the', 'fix', 'please', 'of', 'in', 'to', 'for', 'and']);
const NAME_WORDS = 3;
const NAME_LENGTH = 40;

/** Returns a short name for a text, which is valid in branches and pipelines. */
export function toSlug(text: string, fallback: string): string {
  const words =
    text
      .normalize('NFKD')
      .replaceAll(/\p{M}/gu, '')
      .toLowerCase()
      .match(/[a-z\d]+/g) ?? [];
  const kept = words.filter((word) => !FILLERS.has(word)).slice(0, NAME_WORDS);
  return truncate(kept.join('-'), NAME_LENGTH).replace(/-$/, '') || fallback;
}

/** Returns the pipeline of a task, whose requester decides about it. `branch` is a template. */
export function createTaskPipeline(task: Task, branch: string): z.input<typeof Pipeline> {
  const { agent, setup, checks, approvers, copies, variables, feedback, issue } = task;
  const approval = {
    approvers: [{ id: '{{run.requester}}' }],
    rule: { requesterMayDecide: true },
    timeoutSeconds: DECISION_SECONDS,
  };
  const review = approvers.length === 0 ? approval : { ...approval, approvers: approvers.map((id) => ({ id })) };
  const stage = {
    kind: 'agent' as const,
    name: 'task',
    agent: {
      id: agent.id,
      adapter: agent.adapter,
      ...omitUndefined({ command: agent.command?.map(escapeTemplate), model: task.model }),
      objective: escapeTemplate(task.objective),
      sandbox: task.isSandboxed && (task.hosts.length === 0 || { hosts: [...task.hosts] }),
      ...(variables.length > 0 && { environment: [...variables] }),
      timeoutSeconds: TURN_SECONDS,
      budget: { ...task.budget, overseer: approval },
    },
    repository: {
      path: escapeTemplate(task.folder),
      remote: escapeTemplate(task.remote),
      ...omitUndefined({ pushRemote: task.pushRemote && escapeTemplate(task.pushRemote) }),
      base: escapeTemplate(task.base),
      ...omitUndefined({ setup: setup === undefined ? undefined : toShellCommand(setup) }),
      branch,
      ...(copies.length > 0 && { copy: copies.map(escapeTemplate) }),
      onBaseFailure: task.asksAboutBase ? ('ask' as const) : ('continue' as const),
      ...(task.isSignedOff && { signoff: true }),
      ...(task.runsHooks ? { preCommit: true } : { hooks: false }),
      ...(feedback !== undefined && { feedback: { ...feedback, ...escapeFiles(feedback) } }),
      ...(issue !== undefined && { issue: escapeFiles(issue) }),
    },
    ...(task.hasPlan && { plan: { agent: true as const, approval } }),
    verify: nameChecks(checks).map(([name, text]) => ({
      name,
      title: toTitle(text),
      command: toShellCommand(text),
      timeoutSeconds: task.checkSeconds,
    })),
    // The approval of the push also covers the pull request.
    actions: [
      { kind: 'git_push', approval: review, ttlSeconds: DECISION_SECONDS + DAY_SECONDS, timeoutSeconds: PUSH_SECONDS },
      // An answer opens no pull request, even if its own is closed in the meantime.
      ...(feedback === undefined ? [{ kind: 'github_pull_request', approval: 'none' as const }] : []),
    ],
  };
  return {
    name: toSlug(task.objective, 'task'),
    ...(JSON.stringify(stage).includes(BRACES) && { variables: { braces: { cel: "'{' + '{'" } } }),
    stages: [stage],
  };
}

/** Templates have no escape character, but inserted values are not filled in again. */
export function escapeTemplate(text: string): string {
  return text.replaceAll('{{', BRACES);
}

function escapeFiles({ url, files }: GitHubFiles): GitHubFiles {
  return {
    url: escapeTemplate(url),
    files: files.map(({ name, title, text }) => ({ name, title: escapeTemplate(title), text: escapeTemplate(text) })),
  };
}

function toShellCommand(text: string): string[] {
  return ['sh', '-c', escapeTemplate(text)];
}

function toTitle(command: string): string {
  // An escaped template could be too long for a title.
  return toValidTitle(command.replaceAll(/\s+/g, ' ').replaceAll(/\{(?=\{)/g, '{ '));
}

function nameChecks(checks: readonly string[]): (readonly [name: string, text: string])[] {
  const names = checks.map((text) => toSlug(text, 'check'));
  // Slugs have no dots, so a numbered name is never taken.
  return checks.map((text, index) => {
    const name = names[index] ?? '';
    return [names.indexOf(name) === index ? name : `${name}.${index + 1}`, text];
  });
}
