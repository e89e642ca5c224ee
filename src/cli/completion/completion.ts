import { Argument, type Command } from 'commander';
import { createBashScript } from './bash.ts';
import { createFishScript } from './fish.ts';
import { listOffers } from './offers.ts';
import { createZshScript } from './zsh.ts';

const SCRIPTS = { bash: createBashScript, zsh: createZshScript, fish: createFishScript };

export function addCompletionCommand(program: Command): void {
  program
    .command('completion')
    .description('print the completion script for bash, zsh or fish')
    .addArgument(new Argument('<shell>', 'name of your shell').choices(Object.keys(SCRIPTS)))
    .addHelpText(
      'after',
      `
Add the line for your shell to its start-up file, and open a new shell.

Examples:
  eval "$(mandate completion bash)"   # in ~/.bashrc
  eval "$(mandate completion zsh)"    # in ~/.zshrc
  mandate completion fish | source    # in ~/.config/fish/config.fish`,
    )
    .action((shell: keyof typeof SCRIPTS) => {
      process.stdout.write(SCRIPTS[shell](listOffers(program)));
    });
}

/** Returns the script of each shell. A script contains all words, so that pressing Tab starts no process. */
export function listCompletionScripts(program: Command): Record<string, string> {
  const offers = listOffers(program);
  return Object.fromEntries(Object.entries(SCRIPTS).map(([shell, create]) => [shell, create(offers)]));
}
