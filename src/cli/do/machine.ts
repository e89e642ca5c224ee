import { checkClient } from '../../integrations/tasks/runtime/check-client.ts';
import { findSandboxFault } from '../../agent-runtime/sandbox.ts';
import { CommandError } from '../errors.ts';
import { printToStderr } from '../output.ts';
import { askYesOrNo } from '../confirm.ts';
import type { Task } from './task-pipeline.ts';

const RISK = 'Without the sandbox, the agent can read your credentials, and it could approve its own work.';

/** Throws if the client cannot work on this machine. Returns why a wanted sandbox is missing, or undefined. */
export async function checkMachine({ agent, folder, isSandboxed }: Task): Promise<string | undefined> {
  const [client, sandboxFault] = await Promise.all([
    checkClient(agent.adapter, { env: process.env, folder, command: agent.command }),
    isSandboxed ? findSandboxFault(process.env) : undefined,
  ]);
  if ('fault' in client) throw new CommandError('NoClient', client.fault);
  return sandboxFault;
}

/** Throws unless the user at a terminal accepts a task without the sandbox. */
export async function confirmNoSandbox(sandboxFault: string): Promise<void> {
  const message = `${sandboxFault}\n${RISK}`;
  const hint = 'To start without it, add --no-sandbox.';
  if (!process.stdin.isTTY) throw new CommandError('NoSandbox', message, { hint });
  printToStderr(message);
  if (await askYesOrNo('Start without the sandbox? [y/N] ', false)) return;
  throw new CommandError('NoSandbox', 'Nothing was started, because the sandbox is missing.', { hint });
}
