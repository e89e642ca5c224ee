import { chmod, mkdir, readdir, readFile, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { createDirectoryRegistry } from '../../../src/kinds/publish/directory-registry.ts';
import { publishArtifact } from '../../../src/kinds/publish/publish-artifact.ts';
import { openPublishing, type Publishing } from '../../support/publishing.ts';

const NOBODY = 65_534;

let publishing: Publishing;
let digest: string;
let registry: string;
beforeEach(async () => {
  publishing = await openPublishing();
  digest = await publishing.keep('These bytes were checked.\n');
  registry = path.join(publishing.folder, 'registries', 'notes');
});
afterEach(() => publishing.close());

function context(draftId = 'draft-1', given = digest): ReturnType<Publishing['context']> {
  const target = { registry: 'directory:notes', name: 'notes', version: '1.0.0' };
  return publishing.context({ target, digest: given, draftId });
}

/** Returns the files in a folder, including hidden ones, or an empty list. */
async function filesIn(folder: string): Promise<string[]> {
  return (await readdir(folder, { recursive: true }).catch(() => [])).toSorted((a, b) => a.localeCompare(b));
}

describe('a registry that is a folder', () => {
  it('has the validated bytes under the version, and the lookup finds whose they are', async () => {
    const before = await publishArtifact.lookUp(context());
    const acted = await publishArtifact.execute(context());

    expect(before).toEqual({ unknown: 'The registry directory:notes has no notes 1.0.0.' });
    expect(acted).toMatchObject({ happened: { name: 'notes', version: '1.0.0', digest, size: 26 } });
    expect(await readFile(path.join(registry, 'notes', '1.0.0', 'package.tgz'), 'utf8')).toBe(
      'These bytes were checked.\n',
    );
    expect(await filesIn(path.join(registry, 'notes'))).toEqual(['1.0.0', '1.0.0/metadata.json', '1.0.0/package.tgz']);
    expect(await publishArtifact.lookUp(context())).toEqual(acted);
    expect(await publishArtifact.lookUp(context('draft-2'))).toMatchObject({ unknown: expect.any(String) });
  });

  it('has one of many publications that race for a version, whole', async () => {
    const drafts = Array.from({ length: 8 }, (_, index) => context(`draft-${index}`));

    const acted = await Promise.all(drafts.map((draft) => publishArtifact.execute(draft)));

    expect(acted.filter((each) => 'happened' in each)).toHaveLength(1);
    expect(acted.filter((each) => 'failed' in each && /already has notes 1\.0\.0/.test(each.failed))).toHaveLength(7);
    expect(await filesIn(path.join(registry, 'notes'))).toEqual(['1.0.0', '1.0.0/metadata.json', '1.0.0/package.tgz']);
  });

  it('is no obstacle to the draft that has published there: its outcome is still to be told', async () => {
    const acted = await publishArtifact.execute(context());

    expect(await publishArtifact.check(context())).toBeUndefined();
    expect(await publishArtifact.execute(context())).toEqual(acted);
  });
});

describe('reports obstacles before it consumes or changes anything', () => {
  const version = (): string => path.join(registry, 'notes', '1.0.0');

  it.each<[string, () => Promise<unknown>, RegExp]>([
    [
      'another version of that name',
      async () => publishArtifact.execute(context('other', await publishing.keep('other bytes'))),
      /^directory:notes already has notes 1\.0\.0 \(sha256:[0-9a-f]{64}\)\. Publish another version\.$/,
    ],
    [
      'an empty folder',
      async () => mkdir(version(), { recursive: true }),
      /1\.0\.0 already exists, and its metadata\.json is invalid/,
    ],
    [
      'a broken metadata.json',
      async () => {
        await mkdir(version(), { recursive: true });
        await writeFile(path.join(version(), 'metadata.json'), '{');
      },
      /1\.0\.0 already exists, and its metadata\.json is invalid\. Publish another version, or move/,
    ],
    [
      "somebody else's metadata.json",
      async () => {
        await mkdir(version(), { recursive: true });
        await writeFile(path.join(version(), 'metadata.json'), '{"name":"notes","author":"somebody"}');
      },
      /1\.0\.0 already exists, and its metadata\.json is invalid/,
    ],
    [
      'a file of that name',
      async () => {
        await mkdir(path.dirname(version()), { recursive: true });
        await writeFile(version(), '');
      },
      /1\.0\.0 already exists/,
    ],
    [
      'a link to nowhere of that name',
      async () => {
        await mkdir(path.dirname(version()), { recursive: true });
        await symlink('nowhere', version());
      },
      /1\.0\.0 already exists/,
    ],
    [
      'a file where the registry should be',
      async () => {
        await mkdir(path.dirname(registry), { recursive: true });
        await writeFile(registry, '');
      },
      /^Cannot publish to directory:notes: .*registries\/notes is a file, not a folder; move it away\.$/,
    ],
    [
      'a file where all registries should be',
      async () => writeFile(path.dirname(registry), ''),
      /registries is a file, not a folder; move it away\.$/,
    ],
  ])('%s', async (_what, put, message) => {
    await put();
    const before = await filesIn(publishing.folder);

    const obstacle = await publishArtifact.check(context());
    const acted = await publishArtifact.execute(context());

    expect(obstacle).toMatch(message);
    expect(acted).toEqual({ failed: expect.any(String) });
    expect(await publishArtifact.lookUp(context())).toEqual({ unknown: expect.any(String) });
    expect(await filesIn(publishing.folder)).toEqual(before);
  });

  // The system asks for the rights of who started the process, and root has all of them.
  it.skipIf(process.getuid?.() === 0)('a folder that may not be written to', async () => {
    await mkdir(path.join(registry, 'notes'), { recursive: true });
    await chmod(path.join(registry, 'notes'), 0o555);

    const obstacle = await publishArtifact.check(context());

    expect(obstacle).toMatch(/the executor cannot write to the folder .*notes\/notes; change the owner/);
  });
});

it('a publication that may not be written has certainly not happened', async () => {
  await mkdir(path.join(registry, 'notes'), { recursive: true });
  await chmod(path.join(registry, 'notes'), 0o555);
  await chmod(publishing.folder, 0o755);
  const folder = createDirectoryRegistry(path.dirname(registry), 'directory:notes');
  const publication = { name: 'notes', version: '1.0.0', digest, file: 'package.tgz', draftId: 'draft-1' };

  // Past the check of the permissions, as if they had changed since.
  const acted = await unprivileged(() => folder.publish({ ...publication, bytes: Buffer.from('bytes') }));

  expect(acted).toEqual({ failed: expect.stringMatching(/^Nothing was published to directory:notes: EACCES/) });
  expect(await filesIn(registry)).toEqual(['notes']);
});

/** Runs as an unprivileged user if the tests run as root. */
async function unprivileged<T>(work: () => Promise<T>): Promise<T> {
  const { geteuid, seteuid } = process;
  if (geteuid?.() !== 0) return work();
  seteuid?.(NOBODY);
  try {
    return await work();
  } finally {
    seteuid?.(0);
  }
}
