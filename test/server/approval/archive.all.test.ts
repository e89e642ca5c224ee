import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { create, Header } from 'tar';
import { expect, it, onTestFinished } from 'vitest';
import { listFirstFilesInArchive } from '../../../src/server/approval/archive.ts';

it.each([true, false])('lists the files of a tar archive (gzip: %s)', async (gzip) => {
  const folder = await mkdtemp(join(tmpdir(), 'archive-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await mkdir(join(folder, 'site'));
  await writeFile(join(folder, 'site', 'index.html'), 'Hello');
  await create({ cwd: folder, file: join(folder, 'site.tar'), gzip }, ['site']);

  const files = await listFirstFilesInArchive(await readFile(join(folder, 'site.tar')));

  expect(files).toEqual({ files: [{ path: 'site/index.html', size: 5 }], hasMore: false });
});

it('lists the files of a zip archive', async () => {
  expect(await listFirstFilesInArchive(aZip(1))).toEqual({ files: [{ path: 'a.txt', size: 7 }], hasMore: false });
});

it.each(['../../.bashrc', '/etc/hosts', 'größe.txt'])('lists the name %s in a zip archive as it is', async (path) => {
  expect(await listFirstFilesInArchive(aZip(1, { path }))).toMatchObject({ files: [{ path }] });
});

it.each([1, 3])('reports more files if a zip archive with 2 entries declares %i', async (declared) => {
  expect(await listFirstFilesInArchive(aZip(2, { declared }))).toMatchObject({ hasMore: true });
});

it.each([
  ['tar', aTar],
  ['zip', aZip],
])('reports that a %s archive has more files than it lists', async (_kind, create) => {
  const [all, first] = await Promise.all([5_000, 5_001].map((count) => listFirstFilesInArchive(create(count))));

  expect(all?.files.length).toBe(5_000);
  expect(all?.hasMore).toBe(false);
  expect(first?.files.length).toBe(5_000);
  expect(first?.hasMore).toBe(true);
});

it('reports that a tar archive has more content than it reads', async () => {
  // A file of 600 MB, in parts that compress to almost nothing.
  const part = gzipSync(Buffer.alloc(1024 * 1024));
  const bytes = Buffer.concat([gzipSync(aTarHeader(600 * 1024 * 1024)), ...Array.from({ length: 600 }, () => part)]);

  expect(await listFirstFilesInArchive(bytes)).toMatchObject({ files: [{ path: 'a.txt' }], hasMore: true });
});

it.each([
  ['text', Buffer.from('Hello')],
  ['compressed text', gzipSync('Hello')],
  ['a broken archive', Buffer.from([0x1f, 0x8b, 1, 2, 3])],
  ['a zip archive without its end', aZip(1).subarray(0, -5)],
])('takes %s for no archive', async (_what, bytes) => {
  expect(await listFirstFilesInArchive(bytes)).toBeUndefined();
});

/** Creates an archive with empty files. */
function aTar(count: number): Buffer {
  return Buffer.concat([...Array.from({ length: count }, () => aTarHeader(0)), Buffer.alloc(1_024)]);
}

function aTarHeader(size: number): Buffer {
  const header = new Header({ path: 'a.txt', mode: 0o644, size, type: 'File' });
  header.encode();
  return header.block ?? Buffer.alloc(0);
}

/** Creates an archive without data: a first header, the directory with files of 7 bytes, and its end. */
function aZip(count: number, { path = 'a.txt', declared = count } = {}): Buffer {
  const entry = Buffer.alloc(46 + Buffer.byteLength(path));
  entry.writeUInt32LE(0x02014b50, 0);
  entry.writeUInt32LE(7, 24);
  entry.writeUInt16LE(Buffer.byteLength(path), 28);
  entry.write(path, 46);
  const end = Buffer.alloc(22);
  end.writeUInt32LE(0x06054b50, 0);
  end.writeUInt16LE(declared, 10);
  end.writeUInt32LE(4, 16);
  return Buffer.concat([Buffer.from('PK\x03\x04'), ...Array.from({ length: count }, () => entry), end]);
}
