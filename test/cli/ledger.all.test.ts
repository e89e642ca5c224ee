import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import Database from 'libsql';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openStore } from '../../src/store/open.ts';
import { factsOf } from '../store/facts.ts';
import { ALLOW_TAMPERING } from '../support/databases.ts';
import { openCli, type Cli } from './support/mandate-cli.ts';

const RECORDED = new URL('../store/database/format-6.db.gz', import.meta.url);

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

    expect(whole).toMatchObject({ ok: true, entries: lines.length, runs: 2, head, pinned: 0, report: { rows: 0 } });
    expect(run).toMatchObject({ ok: true, runs: 1, run: 'one' });
    expect(run).not.toHaveProperty('report');
    expect(exported.exitCode).toBe(0);
    expect(exported.stdout.split('\n')).toEqual([
      `intact: ${lines.length} entries of 2 runs, head ${head}`,
      'Signatures:  No decisions.',
      'Erased:      None.',
      'Report:      Not checked. That needs direct access to the database.',
      'End:         Pinned by --head at the last entry.',
    ]);
  });

  it('verifies the file of one run without being told, and says that it has only that run', async () => {
    const input = (await cli.run(['ledger', 'export', '--run', 'two'])).stdout;

    const { exitCode, stdout } = await cli.run(['ledger', 'verify', '-'], { input });

    expect(exitCode).toBe(0);
    expect(stdout).toMatch(/^intact: 6 entries of only one run, two, /);
  });

  it('fails for the file of another run than the one that it was asked about', async () => {
    const input = lines.slice(0, 6).join('\n');

    expect(await cli.run(['ledger', 'verify', '-', '--run', 'two'], { input })).toMatchObject({
      exitCode: 1,
      stdout: '',
    });
  });

  it.each([
    ['a byte order mark', (text: string) => Buffer.from(`\ufeff${text}\n`)],
    ['blank lines at its end', (text: string) => Buffer.from(`${text}\n\n\n`)],
  ])('verifies an export with %s', async (_name, encode) => {
    const file = join(cli.folder, 'saved.jsonl');
    await writeFile(file, encode(lines.join('\n')));

    expect(await cli.json(['ledger', 'verify', file])).toMatchObject({ ok: true, entries: lines.length, head });
  });

  it.each([
    ['Latin-1', Buffer.from('{"reason":"café"}\n', 'latin1')],
    ['UTF-16', Buffer.from('\ufeff{}\r\n', 'utf16le')],
    ['UTF-16 without a mark', Buffer.from('{}\n', 'utf16le')],
  ])("refuses an export in %s, and doesn't call it broken", async (_name, bytes) => {
    const file = join(cli.folder, 'encoded.jsonl');
    await writeFile(file, bytes);

    expect(await cli.run(['ledger', 'verify', file])).toMatchObject({
      stdout: '',
      stderr: expect.stringContaining(`${file} is not UTF-8 text`),
    });
  });

  it.each(['', '\ufeff\n'])('fails for the empty file %j', async (text) => {
    const file = join(cli.folder, 'empty.jsonl');
    await writeFile(file, text);

    expect(await cli.run(['ledger', 'verify', file])).toMatchObject({
      exitCode: 1,
      stdout: 'broken: the file has no entries, so nothing was verified.',
    });
  });

  it('names the rows of the report that differ from the ledger', async () => {
    const data = join(cli.folder, 'recorded');
    await mkdir(data);
    await writeFile(join(data, 'mandate.db'), gunzipSync(await readFile(RECORDED)));
    const store = await openStore({ file: join(data, 'mandate.db') });
    await store.migrate();
    await store.close();
    const database = new Database(join(data, 'mandate.db'));
    database.exec(`update requests set state = replace(state, '"cents":150000', '"cents":150')`);
    database.close();

    const { exitCode, stdout } = await cli.run(['ledger', 'verify'], { env: { MANDATE_DATA: data } });
    const json = await cli.run(['ledger', 'verify', '--json'], { env: { MANDATE_DATA: data } });

    expect(exitCode).toBe(1);
    expect(stdout).toMatch(/^broken: the report differs from the ledger/);
    expect(stdout).toContain('request sKZfLE3L5qpA3SCpjTHiSVqF, amount: the report has 150, but the ledger has 150000');
    expect(JSON.parse(json.stdout)).toMatchObject({ ok: false, broken: { reason: expect.any(String) } });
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
