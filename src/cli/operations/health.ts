import type { Command } from 'commander';
import { formatAddress, parseAddress } from '../../config/address.ts';
import { findDataFolder } from '../../config/data-folder.ts';
import { readServerFile } from '../../config/server-file.ts';
import { quoteInvalidValue } from '../../values/plain-text.ts';
import { EXIT, usageError } from '../errors.ts';
import { printAnswer, formatFields } from '../output.ts';
import { fetchReadiness } from './fetch-readiness.ts';

const PAGE = 'http://127.0.0.1:8320';

export function addHealthCommand(program: Command): void {
  program
    .command('health')
    .description('check whether a process is ready')
    .argument('[url]', `URL of a worker or the web UI (default: MANDATE_HEALTH, the data folder's server, or ${PAGE})`)
    .option('--json', 'print one JSON document: {ready, checks, stoppedItself?}')
    .addHelpText('after', '\nExample:\n  mandate health http://127.0.0.1:8321\n\nExit codes: 0 ready, 1 not ready')
    .action(async (given: string | undefined, { json = false }: { json?: boolean }) => {
      const readiness = await fetchReadiness(toBaseUrl(given ?? findDefaultAddress(process.env)));
      const rows = Object.entries(readiness.checks).map(([name, isOk]) => [name, isOk ? 'ok' : 'failed'] as const);
      const stop = readiness.stoppedItself && 'by Mandate itself. See why with: mandate paused';
      printAnswer(json, readiness, () => formatFields([...rows, ['stopped', stop]]));
      process.exitCode = readiness.ready ? EXIT.ok : EXIT.failed;
    });
}

function findDefaultAddress(env: NodeJS.ProcessEnv): string {
  return env['MANDATE_HEALTH'] || (readServerFile(findDataFolder(env))?.localUrl ?? PAGE);
}

function toBaseUrl(text: string): string {
  const address = parseAddress(text);
  const host = address !== undefined && ['0.0.0.0', '::'].includes(address.host) ? '127.0.0.1' : address?.host;
  const base = address === undefined || host === undefined ? text : `http://${formatAddress({ ...address, host })}`;
  if (/^https?:\/\//.test(base) && URL.canParse(base)) return base;
  throw usageError(`The address ${quoteInvalidValue(text)} is invalid: use a URL or HOST:PORT, such as ${PAGE}.`);
}
