import { join } from 'node:path';
import type { Command } from 'commander';
import { readConfig } from '../../config/config.ts';
import { findDevServer } from '../../dev/environment.ts';
import { withStore } from '../access/store.ts';
import { HOOK_FOLDER } from '../../integrations/hook/hook-server.ts';
import { findTeamServer } from '../../integrations/hook/team/server.ts';
import { CommandError } from '../errors.ts';
import { printAnswer, printToStderr } from '../output.ts';
import { findRunningPageServer } from './running-server.ts';
import { createPageLink, type PageLink } from './page-link.ts';
import { startDetached } from './start-detached.ts';

export function addOpenCommand(program: Command): void {
  program
    .command('open')
    .description('open the web UI in your browser and sign in')
    .option('--json', 'print one JSON document instead of opening a browser: {page, signIn}')
    .addHelpText('after', '\nStarts Mandate in the background if it is not running.\n\nExample:\n  mandate open')
    .action(openPage);
}

async function openPage({ json = false }: { json?: boolean }): Promise<void> {
  const shown = await findPage(await omitOwnAddress(process.env));
  const link = shown.signIn?.replace('#', '?now#') ?? shown.page;
  printAnswer(json, shown, () => link);
  if (json) return;
  const { default: open } = await import('open');
  // The printed link serves a machine without a browser.
  await open(link).catch(() => undefined);
  printToStderr(
    shown.signIn === undefined
      ? 'Sign in with your personal token or single sign-on.'
      : 'If no browser opens, paste this link into one. It works once, and expires in ten minutes.',
  );
}

/** `mandate dev` tells you to export its TEMPORAL_ADDRESS, which otherwise stands for a server that others share. */
async function omitOwnAddress(env: NodeJS.ProcessEnv): Promise<NodeJS.ProcessEnv> {
  const { TEMPORAL_ADDRESS: address, ...others } = env;
  const server = await findDevServer(readConfig(env));
  return server !== undefined && server.address === address ? others : env;
}

async function findPage(env: NodeJS.ProcessEnv): Promise<PageLink> {
  const config = readConfig(env);
  const { dataFolder } = config;
  if (config.url !== undefined) return { page: config.url };
  const running = await findRunningPageServer(dataFolder);
  if (running !== undefined) return withStore((store) => createPageLink(running.page, config, store, env));
  const remote = config.isLocal ? findTeamServer(join(dataFolder, HOOK_FOLDER)) : config.page;
  if (remote?.url !== undefined) return { page: remote.url };
  if (!config.isLocal) {
    throw new CommandError('NoServer', "Can't find the web UI.", {
      hint: 'Set MANDATE_URL to its URL, or start it with: mandate serve',
    });
  }
  printToStderr('Starting Mandate in the background. Stop it with: mandate dev --stop');
  // The server inherits `no` anyway. Only `mandate dev` may pass on `yes`.
  await startDetached(config, {
    ...env,
    MANDATE_TRUST_NAMESPACE: undefined,
    MANDATE_STARTED_IN: process.cwd(),
  });
  return findPage(env);
}
