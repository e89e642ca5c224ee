import { existsSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { execa } from 'execa';
import { combineRuns, compareResults, type Comparison } from './compare.ts';
import type { PartResult } from './part-result.ts';
import { measurePart, ON_POSTGRESQL, PARTS, progress } from './parts.ts';
import { formatComparison, formatReport, toJson } from './print.ts';
import { FULL, QUICK } from './sizes.ts';

const HERE = fileURLToPath(new URL('..', import.meta.url));

const { values: options } = parseArgs({
  options: {
    quick: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
    only: { type: 'string' },
    postgresql: { type: 'string' },
    against: { type: 'string' },
    rounds: { type: 'string' },
  },
});
const { only, postgresql, quick } = options;
// npm runs scripts in the project's root, wherever the user is.
const against = options.against && path.resolve(process.env['INIT_CWD'] ?? '', options.against);
const rounds = Number(options.rounds ?? (against === undefined ? 1 : 2));
const onlyPart = only === undefined ? undefined : PARTS[only];

if (only !== undefined && onlyPart === undefined)
  throw new Error(`--only takes one of ${Object.keys(PARTS).join(', ')}; given "${only}".`);
if (postgresql !== undefined && !(ON_POSTGRESQL.includes(only ?? '') && URL.canParse(postgresql)))
  throw new Error(`--postgresql takes the URL of a server, and needs --only with one of ${ON_POSTGRESQL.join(', ')}.`);
if (!Number.isInteger(rounds) || rounds < 1)
  throw new Error(`--rounds takes a whole number from 1; given "${options.rounds}".`);
if (against !== undefined && !['bench/main.ts', 'dist'].every((name) => existsSync(path.join(against, name))))
  throw new Error(`--against takes a built checkout of Mandate; given "${options.against}". Run "npm ci" there.`);

const results: PartResult[] = [];
const compared: Comparison[] = [];
if (onlyPart !== undefined && against === undefined && rounds === 1)
  results.push(await measurePart(onlyPart, quick ? QUICK : FULL, postgresql));
else for (const part of only === undefined ? Object.keys(PARTS) : [only]) await alternate(part);

if (options.json) console.log(JSON.stringify({ ...toJson(results), ...(against && { compared }) }, null, 2));
else {
  console.log(formatReport(results));
  if (against !== undefined) console.log(`\n${formatComparison(compared, path.basename(against))}`);
}

/** Measures a part in both checkouts. They take turns at being first, so that a drift of the machine meets both alike. */
async function alternate(part: string): Promise<void> {
  const [ours, theirs]: [PartResult[], PartResult[]] = [[], []];
  const sides = [
    { checkout: HERE, runs: ours },
    ...(against === undefined ? [] : [{ checkout: against, runs: theirs }]),
  ];
  for (let round = 0; round < rounds; round += 1) {
    for (const { checkout, runs } of round % 2 === 0 ? sides : sides.toReversed()) {
      const result = await runInProcess(part, checkout);
      if (result !== undefined) runs.push(result);
      else if (runs === ours) process.exitCode = 1;
    }
  }
  const result = combineRuns(ours);
  if (result === undefined) return;
  results.push(result);
  compared.push(...compareResults(result, combineRuns(theirs)));
}

/** Runs a checkout's own benchmark. Returns undefined if it fails, for example because an older release lacks the part. */
async function runInProcess(part: string, checkout: string): Promise<PartResult | undefined> {
  progress(`Part ${part}, in ${path.basename(checkout)}`);
  const args = [
    '--only',
    part,
    '--json',
    ...(quick ? ['--quick'] : []),
    ...(postgresql ? ['--postgresql', postgresql] : []),
  ];
  const { stdout, failed } = await execa(process.execPath, ['--import', 'tsx', 'bench/main.ts', ...args], {
    cwd: checkout,
    stdio: ['ignore', 'pipe', 'inherit'],
    reject: false,
  });
  if (!failed) return JSON.parse(stdout) as PartResult;
  progress(`Part ${part} has failed in ${checkout}, and is left out.`);
  return undefined;
}
