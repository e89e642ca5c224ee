import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, it } from 'vitest';
import { LEDGER_START, computeLedgerHash, type LedgerEntry } from '../../src/contract/ledger.ts';
import { verifyLedger } from '../../src/policy/verify-ledger.ts';

const MB = 2 ** 20;
const RUNS = 320;

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

function usedMemory(): number {
  collectGarbage();
  return process.memoryUsage().heapUsed;
}

it('keeps no entries in memory, only the end of each run', async () => {
  let growth = 0;
  function* entries(): Iterable<LedgerEntry> {
    let previous = LEDGER_START;
    const before = usedMemory();
    for (let position = 1; position <= RUNS; position += 1) {
      const common = { agent: null, type: 'run.started', time: '2026-03-01T09:00:00.000Z' } as const;
      const body = { numbers: Array.from({ length: 12_000 }, (_, index) => index + position) };
      const place = { position, sequence: 1, runPrevious: LEDGER_START, previous };
      const entry = { entryId: `e${position}`, run: `r${position}`, ...common, body, ...place };
      previous = computeLedgerHash(entry);
      yield { ...entry, hash: previous };
    }
    growth = usedMemory() - before;
  }

  // The bodies take 30 MB together.
  expect(await verifyLedger(entries())).toMatchObject({ ok: true, runs: RUNS });
  expect(growth).toBeLessThan(10 * MB);
});
