import { chmod, mkdir, mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { prepareDataFolder } from '../../src/config/data-folder.ts';

let home: string;
let folder: string;
beforeEach(async () => {
  home = await mkdtemp(join(tmpdir(), 'mandate-home-'));
  folder = join(home, 'a', 'data');
});
afterEach(() => rm(home, { recursive: true }));

const modeOf = async (...names: string[]): Promise<string> => ((await stat(join(...names))).mode & 0o777).toString(8);

async function prepare(at = folder): Promise<string[]> {
  const warnings: string[] = [];
  await prepareDataFolder(at, (line) => warnings.push(line));
  return warnings;
}

describe('a data folder', () => {
  it('is made for this user alone, with the folders above it, and left empty', async () => {
    const warnings = await prepare();

    expect(warnings).toEqual([]);
    expect(await modeOf(folder)).toBe('700');
    expect(await modeOf(home, 'a')).toBe('700');
    expect(await readdir(folder)).toEqual([]);
  });

  it('that others can only pass through stays so, for agents who run as another user', async () => {
    await mkdir(folder, { recursive: true });
    await chmod(folder, 0o711);

    expect(await prepare()).toEqual([]);
    expect(await modeOf(folder)).toBe('711');
  });

  it('that others can look into is told of, with what to do', async () => {
    await mkdir(folder, { recursive: true });
    await chmod(folder, 0o755);

    expect(await prepare()).toEqual([
      `Other users can read the data folder ${folder} (mode 755). Protect the folder with: chmod 700 ${folder}`,
    ]);
  });

  it("stays passable for the agents' user", async () => {
    await mkdir(folder, { recursive: true });
    await chmod(folder, 0o755);
    const warnings: string[] = [];

    await prepareDataFolder(folder, (line) => warnings.push(line), true);

    expect(warnings).toEqual([expect.stringContaining(`chmod 711 ${folder}`)]);
  });

  it.each(['file', 'file/data'])('is refused if a file has its name: %s', async (at) => {
    await writeFile(join(home, 'file'), '');

    await expect(prepare(join(home, at))).rejects.toMatchObject({
      name: 'BadConfiguration',
      message: expect.stringMatching(
        /cannot be used: E.*\. Set MANDATE_DATA to a folder that this user can write to\.$/,
      ),
    });
  });

  it.skipIf(process.getuid?.() === 0)('is refused when this user may not write it', async () => {
    await mkdir(folder, { recursive: true });
    await chmod(folder, 0o500);

    await expect(prepare()).rejects.toThrow(/cannot be used: EACCES/);
  });
});
