import type { Command } from 'commander';
import { defineGrant } from './grant.ts';
import { defineList, defineWithdraw } from './mandates.ts';

export function addStandingCommands(program: Command): void {
  const standing = program
    .command('standing')
    .description('list, grant and withdraw standing approvals')
    .addHelpText(
      'after',
      '\nA standing approval approves matching actions in advance, until it expires or is\nused up. Without a command, the active ones are listed.',
    );
  defineList(standing.command('list', { isDefault: true }));
  defineGrant(standing.command('grant'));
  defineWithdraw(standing.command('withdraw'));
}

const ALIASES = { mandates: defineList, grant: defineGrant, withdraw: defineWithdraw };

/** Returns a function that adds a subcommand under its released name, which the help does not list. */
export function createAlias(name: keyof typeof ALIASES): (program: Command) => void {
  return (program) => ALIASES[name](program.command(name, { hidden: true }));
}
