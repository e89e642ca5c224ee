import { chmod, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { BadKeyFile, createKeyFileReader } from '../../../src/activities/dispatch/draft-key-file.ts';

let folder: string;
let file: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'mandate-keys-'));
  file = join(folder, 'data', 'draft-key.json');
});
afterEach(async () => rm(folder, { recursive: true }));

describe('the signing keys in a key file', () => {
  it('are created on first use, and callers that arrive at the same time get the same ones', async () => {
    const made = await Promise.all(Array.from({ length: 8 }, () => createKeyFileReader(file)()));

    expect(new Set(made.map(({ current }) => current)).size).toBe(1);
    expect(made[0]?.byId[made[0].current]).toMatch(/^[0-9a-f]{64}$/);
    expect(await readdir(join(folder, 'data'))).toEqual(['draft-key.json']);
  });

  it('are refused once other users can read the file, even if they were loaded before', async () => {
    const keys = createKeyFileReader(file);
    await keys();

    await chmod(file, 0o604);

    await expect(keys()).rejects.toBeInstanceOf(BadKeyFile);
    await expect(keys()).rejects.toThrow(/mode 604.*chmod 600/);
  });

  it('work again once the file is fixed', async () => {
    const keys = createKeyFileReader(file);
    const good = await keys();
    await writeFile(file, '{"current":');
    await expect(keys()).rejects.toThrow(/is not JSON\. Restore it from a backup/);

    await writeFile(file, JSON.stringify({ current: good.current, keys: good.byId }));

    expect(await keys()).toEqual(good);
  });
});
