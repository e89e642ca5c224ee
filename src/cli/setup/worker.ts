import { InvalidArgumentError, type Command } from 'commander';
import { runWorkerProcess } from '../../worker/process.ts';
import { ROLES, type WorkerRole } from '../../worker/required-settings.ts';
import { printToStderr } from '../output.ts';
import { exitWhenNpmEnds } from './end-with-npm.ts';

export function addWorkerCommand(program: Command): void {
  program
    .command('worker')
    .description('run workers')
    .option('--roles <list>', `run workers with these roles, separated by commas: ${ROLES.join(', ')}`, parseRoles, [
      ...ROLES,
    ])
    .option('--json', 'print errors as JSON')
    .addHelpText('after', EXAMPLE)
    .action(({ roles }: { roles: readonly WorkerRole[] }) => {
      exitWhenNpmEnds();
      return runWorkerProcess(roles, printToStderr);
    });
}

const EXAMPLE = `
Example:
  TEMPORAL_ADDRESS=temporal:7233 DATABASE_URL=postgres://... mandate worker --roles worker,agents

The TEMPORAL_* settings select the server. Approvers must authenticate, for example with a personal
token (mandate tokens --help). With MANDATE_TRUST_NAMESPACE=yes, anyone who can send signals in the
namespace can approve under any name.`;

function parseRoles(text: string): WorkerRole[] {
  const names = new Set(text.split(',').map((name) => name.trim()));
  const roles = ROLES.filter((role) => names.delete(role));
  if (names.size === 0) return roles;
  throw new InvalidArgumentError(`Unknown role: ${[...names].join(', ')}. Use: ${ROLES.join(', ')}`);
}
