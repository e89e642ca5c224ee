import type { Command } from 'commander';
import { requireProjectConfig } from './settings.ts';
import { distrustProject, trustProject } from './trusted-projects.ts';

const HELP = `
A mandate.yaml can run code, start MCP servers and send your keys to any address,
so read it first. Your trust also covers later changes to the folder. Projects from
"mandate new" are already trusted.

Example:
  mandate trust`;

export function addTrustCommand(program: Command): void {
  program
    .command('trust')
    .description("allow commands to use this folder's mandate.yaml")
    .option('--remove', 'stop trusting this folder')
    .addHelpText('after', HELP)
    .action(({ remove = false }: { readonly remove?: boolean }) => {
      const folder = process.cwd();
      if (remove) {
        distrustProject(folder, process.env);
        process.stdout.write('Commands no longer use the project in this folder.\n');
        return;
      }
      requireProjectConfig(folder);
      trustProject(folder, process.env);
      process.stdout.write('Commands in this folder now use its mandate.yaml.\n');
    });
}
