import { createHash } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { openCli, type Cli } from '../support/mandate-cli.ts';

let cli: Cli;
beforeAll(async () => {
  cli = await openCli();
});
afterAll(async () => cli.remove());

const digestOf = (text: string): string => createHash('sha256').update(text).digest('hex');

it('prints a file by its digest, and refuses changed and missing files', async () => {
  const folder = join(cli.folder, 'artifacts', 'sha256');
  await mkdir(folder, { recursive: true });
  await writeFile(join(folder, digestOf('notes')), 'notes');
  await writeFile(join(folder, digestOf('other')), 'changed');

  const [found, changed, missing, short] = await Promise.all(
    [digestOf('notes'), digestOf('other'), digestOf('none'), 'abc'].map((hex) =>
      cli.run(['artifact', `sha256:${hex}`]),
    ),
  );

  expect(found).toEqual({ exitCode: 0, stdout: 'notes', stderr: '' });
  expect(changed).toMatchObject({
    exitCode: 1,
    stdout: '',
    stderr: expect.stringContaining('was changed: its digest is now'),
  });
  expect(missing).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining(`No file with the digest sha256:${digestOf('none')} found in `),
  });
  expect(short).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('64 lower-case hex digits') });
});
