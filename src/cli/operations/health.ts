import type { Command } from 'commander';
import { formatAddress, parseAddress } from '../../config/address.ts';
import { formatTwoColumns, quoteInvalidValue } from '../../policy/plain-text.ts';
import type { Readiness } from '../../server/health.ts';
import { CommandError, EXIT, usageError } from '../errors.ts';
import { printAnswer } from '../output.ts';

const PAGE = 'http://127.0.0.1:8320';
// The process needs at most two seconds for its checks.
const ANSWER_WITHIN_MS = 5_000;

export function addHealthCommand(program: Command): void {
  program
    .command('health')
    .description('check whether a process is ready')
    .argument('[url]', `address of a worker or of the page (default: MANDATE_HEALTH, else ${PAGE})`)
    .option('--json', 'print one JSON document: {ready, checks}')
    .addHelpText('after', '\nExample:\n  mandate health http://127.0.0.1:8321\n\nExit codes: 0 ready, 1 not ready')
    .action(async (given: string | undefined, { json = false }: { json?: boolean }) => {
      const readiness = await fetchReadiness(toReadyUrl(given ?? (process.env['MANDATE_HEALTH'] || PAGE)));
      const rows = Object.entries(readiness.checks).map(([name, isOk]) => [name, isOk ? 'ok' : 'failed'] as const);
      printAnswer(json, readiness, () => formatTwoColumns(rows));
      process.exitCode = readiness.ready ? EXIT.ok : EXIT.failed;
    });
}

function toReadyUrl(text: string): URL {
  const address = parseAddress(text);
  const host = address !== undefined && ['0.0.0.0', '::'].includes(address.host) ? '127.0.0.1' : address?.host;
  const base = address === undefined || host === undefined ? text : `http://${formatAddress({ ...address, host })}`;
  if (/^https?:\/\//.test(base) && URL.canParse(base)) return new URL('/ready', base);
  throw usageError(`The address ${quoteInvalidValue(text)} is invalid: use a URL or HOST:PORT, such as ${PAGE}.`);
}

async function fetchReadiness(url: URL): Promise<Readiness> {
  const response = await fetch(url, { signal: AbortSignal.timeout(ANSWER_WITHIN_MS) }).catch((cause: unknown) => {
    throw new CommandError('NoServer', `No process answers at ${url.origin}.`, {
      cause,
      hint: 'Workers answer at the address in their MANDATE_HEALTH, and the page at its own.',
    });
  });
  const { ready, checks } = ((await response.json().catch(() => undefined)) ?? {}) as Partial<Readiness>;
  if (typeof ready === 'boolean' && typeof checks === 'object') return { ready, checks };
  throw new CommandError(
    'NoServer',
    `${url.origin} is not a health address of Mandate: it answers ${response.status}.`,
  );
}
