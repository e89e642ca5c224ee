import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import Database from 'libsql';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openStore } from '../../src/store/open.ts';
import { factsOf } from '../store/facts.ts';
import { ALLOW_TAMPERING } from '../support/databases.ts';
import { openCli, type Cli } from './support/mandate-cli.ts';

let cli: Cli;
let head: string;
let lines: string[];
beforeAll(async () => {
  cli = await openCli();
  const store = await openStore({ file: join(cli.folder, 'mandate.db') });
  await store.migrate();
  await store.ledger.append([...factsOf('one', 6), ...factsOf('two', 6)]);
  await store.close();
  lines = (await cli.run(['ledger', 'export'])).stdout.split('\n');
  head = (JSON.parse(lines.at(-1) ?? '') as { hash: string }).hash;
});
afterAll(async () => cli.remove());

describe('mandate ledger', () => {
  it('verifies the database, one run of it, and an export', async () => {
    const [whole, run, exported] = await Promise.all([
      cli.json(['ledger', 'verify']),
      cli.json(['ledger', 'verify', '--run', 'one']),
      cli.run(['ledger', 'verify', '-', '--head', head], { input: lines.join('\n') }),
    ]);

    expect(whole).toEqual({ ok: true, entries: lines.length, runs: 2, head });
    expect(run).toMatchObject({ ok: true, runs: 1 });
    expect(exported).toMatchObject({ exitCode: 0, stdout: `intact: ${lines.length} entries of 2 runs, head ${head}` });
  });

  it('detects a shortened export with an earlier head', async () => {
    const file = join(cli.folder, 'cut.jsonl');
    await writeFile(file, `${lines.slice(0, -1).join('\n')}\n`);
    const { exitCode, stdout } = await cli.run(['ledger', 'verify', file, '--head', head]);

    expect(exitCode).toBe(1);
    expect(stdout).toMatch(/^broken: .*the end of the ledger is missing/);
  });

  it('refuses an unknown run', async () => {
    const { exitCode, stderr } = await cli.run(['ledger', 'export', '--run', 'three']);

    expect({ exitCode, stderr }).toEqual({
      exitCode: 1,
      stderr: 'mandate: Run "three" is not in the ledger. List runs with: mandate runs',
    });
  });

  it('reports the first changed entry in the database', async () => {
    const tampered = JSON.parse(lines[4] ?? '') as { entryId: string };
    const database = new Database(join(cli.folder, 'mandate.db'));
    database.exec(`${ALLOW_TAMPERING.sqlite}; update ledger set body = '{"forged":true}' where position = 5`);
    database.close();
    const human = await cli.run(['ledger', 'verify']);
    const json = await cli.run(['ledger', 'verify', '--json']);

    expect(human.exitCode).toBe(1);
    expect(human.stdout).toContain(`broken: entry ${tampered.entryId} at position 5: the entry was changed`);
    expect(json.exitCode).toBe(1);
    expect(JSON.parse(json.stdout)).toMatchObject({
      ok: false,
      entries: 4,
      broken: { position: 5, entryId: tampered.entryId },
    });
  });
});
