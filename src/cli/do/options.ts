import { existsSync } from 'node:fs';
import path from 'node:path';
import type { z } from 'zod';
import { TASK_CLIENTS } from '../../integrations/tasks/runtime/clients.ts';
import { findProgram } from '../../lib/find-program.ts';
import { expandHome } from '../../files/home.ts';
import { CodingAdapter } from '../../contract/run/pipeline.ts';
import { quoteInvalidValue } from '../../values/plain-text.ts';
import { CommandError, invalidOption, usageError } from '../errors.ts';
import { toSlug, type Task, type TaskBudget } from './task-pipeline.ts';

export interface DoOptions {
  readonly check: readonly string[];
  readonly checkTimeout: string;
  readonly setup?: string;
  readonly agent?: CodingAdapter;
  readonly model?: string;
  readonly program?: string;
  readonly remote?: string;
  readonly base?: string;
  readonly branch?: string;
  readonly pr?: string;
  readonly issue?: string;
  readonly trust: readonly string[];
  readonly approver: readonly string[];
  readonly signoff?: boolean;
  readonly hooks: boolean;
  readonly allowHost: readonly string[];
  readonly copy: readonly string[];
  readonly env: readonly string[];
  readonly budget?: string;
  readonly plan: boolean;
  readonly sandbox: boolean;
  readonly save?: boolean;
  readonly saved: boolean;
  readonly printPipeline?: boolean;
  readonly as?: string;
  readonly detach?: boolean;
  readonly json?: boolean;
}

export const DEFAULT_USD = 5;
export const DEFAULT_TOKENS = '5M';
const MAX_USD = 1_000_000;
export const MAX_TASK_LENGTH = 10_000;

/** Returns the text of an argument or option without surrounding blanks. Throws if it is empty or too long. */
export function requireText(text: string, field: string): string {
  const name = field === 'task' ? 'The task' : `--${field}`;
  const trimmed = text.trim();
  if (trimmed === '') {
    throw usageError(`${name} is empty.`, {
      field,
      hint:
        field === 'task'
          ? 'Say what the agent should do: mandate do "fix the flaky cart test"'
          : `Give ${name} a value, or leave it out.`,
    });
  }
  if (trimmed.length <= MAX_TASK_LENGTH) return trimmed;
  throw usageError(`${name} has ${trimmed.length} characters; at most ${MAX_TASK_LENGTH} are allowed.`, {
    field,
    hint: 'Put the text in a file, push it, and refer to that file in the task.',
  });
}

/** Returns whether a person follows the task at a terminal, and can be asked. */
export function isInteractive({ detach, json, printPipeline }: DoOptions): boolean {
  return process.stdin.isTTY && !detach && !json && !printPipeline;
}

/** Returns the value of an option if a schema accepts it. */
export function requireValid(schema: z.ZodType, given: string, field: string): string {
  const [issue] = schema.safeParse(given).error?.issues ?? [];
  if (issue === undefined) return given;
  throw invalidOption(field, given, issue.message);
}

/** Returns the agent of `--agent` and `--program`, or else the first installed client. */
export async function chooseAgent(
  wanted: CodingAdapter | undefined,
  program: string | undefined,
): Promise<Task['agent']> {
  if (program !== undefined) {
    const id = toSlug(path.parse(program).name, 'agent');
    return { id, adapter: wanted ?? 'claude', command: toCommand(program) };
  }
  if (wanted !== undefined) return { id: wanted, adapter: wanted };
  for (const adapter of CodingAdapter.options) if (await isInstalled(adapter)) return { id: adapter, adapter };
  const programs = Object.values(TASK_CLIENTS).map((client) => client.program);
  throw new CommandError('NoClient', `No coding agent is installed. The PATH has none of: ${programs.join(', ')}.`, {
    hint: `Install one and log in, for example: npm install --global ${TASK_CLIENTS.claude.package} && ${TASK_CLIENTS.claude.loginCommand}`,
  });
}

/** Returns the name for people. A program in place of a client is not that client. */
export function describeTaskAgent({ id, adapter, command }: Task['agent']): string {
  return command === undefined ? TASK_CLIENTS[adapter].name : id;
}

function toCommand(program: string): string[] {
  const file = path.resolve(expandHome(program));
  if (!existsSync(file)) {
    throw usageError(`--program ${quoteInvalidValue(program)} does not exist. Correct the path.`, {
      field: 'program',
      given: program,
    });
  }
  return /\.[cm]?js$/.test(file) ? [process.execPath, file] : [file];
}

export async function isInstalled(adapter: CodingAdapter): Promise<boolean> {
  return (await findProgram(TASK_CLIENTS[adapter].program, '/', process.env['PATH'] ?? '')).isExecutable;
}

/** Reads `--budget`: dollars such as `2.50`, or tokens such as `500k` and `2M`. */
export function parseBudget(text: string | undefined, adapter: CodingAdapter): TaskBudget {
  const { name, reportsUsd } = TASK_CLIENTS[adapter];
  const given = text ?? (reportsUsd ? String(DEFAULT_USD) : DEFAULT_TOKENS);
  const refuse = (why: string): CommandError => invalidOption('budget', given, why);
  const [, count, unit] = /^(\d{1,6}(?:\.\d{1,3})?)([km])$/i.exec(given) ?? [];
  const maxTokens = Math.round(Number(count) * (unit?.toLowerCase() === 'k' ? 1e3 : 1e6));
  if (maxTokens > 0) return { maxTokens };
  if (!reportsUsd) throw refuse(`${name} reports no prices, so use tokens, such as 500k or 2M`);
  const maxUsd = Number(/^\$?(\d*\.?\d+)$/.exec(given)?.[1]);
  if (maxUsd > 0 && maxUsd <= MAX_USD) return { maxUsd };
  throw refuse('use dollars above zero, such as 2.50, or tokens, such as 500k or 2M');
}

export function formatBudget(budget: TaskBudget): string {
  if ('maxTokens' in budget) return `${budget.maxTokens.toLocaleString('en')} tokens`;
  const { maxUsd } = budget;
  return `$${maxUsd.toLocaleString('en', { minimumFractionDigits: Number.isInteger(maxUsd) ? 0 : 2 })}`;
}
