import { createGunzip } from 'node:zlib';
import { Readable } from 'node:stream';

export interface ArchivedFile {
  readonly path: string;
  readonly size: number;
}

export interface ArchiveListing {
  readonly files: readonly ArchivedFile[];
  /** Whether the archive may contain files that are not listed. */
  readonly hasMore: boolean;
}

// A small archive can list more files than fit in memory.
const MAX_FILES = 5_000;
const MAX_UNPACKED_BYTES = 512 * 1024 * 1024;

/** Returns the first files in a .tar, .tar.gz, .tgz or .zip file, or undefined for other files. */
export async function listFirstFilesInArchive(bytes: Uint8Array): Promise<ArchiveListing | undefined> {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  if (buffer.subarray(0, 2).equals(Buffer.of(0x1f, 0x8b)))
    return listFirstFilesInTar(Readable.from([buffer]).pipe(createGunzip()));
  if (buffer.toString('latin1', 257, 262) === 'ustar') return listFirstFilesInTar(Readable.from([buffer]));
  return buffer.toString('latin1', 0, 2) === 'PK' ? listFirstFilesInZip(buffer) : undefined;
}

async function listFirstFilesInTar(content: Readable): Promise<ArchiveListing | undefined> {
  const { list } = await import('tar');
  const files: ArchivedFile[] = [];
  let hasMore = false;
  const reader = list({
    strict: true,
    onReadEntry: ({ type, path, size }) => {
      if (type !== 'File') return;
      if (files.length < MAX_FILES) files.push({ path, size });
      else hasMore = true;
    },
  });
  let failed = false;
  reader.on('error', () => (failed = true));
  let unpacked = 0;
  try {
    for await (const chunk of content) {
      reader.write(chunk as Buffer);
      unpacked += (chunk as Buffer).length;
      hasMore ||= unpacked > MAX_UNPACKED_BYTES;
      if (failed || hasMore) break;
    }
    // Reports an error if the content was not read to its end.
    if (!hasMore) reader.end();
  } catch {
    // The file starts like an archive, but is not one.
    return undefined;
  }
  return failed || files.length === 0 ? undefined : { files, hasMore };
}

const DIRECTORY_ENTRY = 'PK\x01\x02';

async function listFirstFilesInZip(buffer: Buffer): Promise<ArchiveListing | undefined> {
  const { fromBufferPromise } = await import('yauzl');
  const files: ArchivedFile[] = [];
  try {
    // Decoding would refuse a name such as ../../.bashrc, which an approver needs to see.
    const zip = await fromBufferPromise(buffer, { decodeStrings: false, validateEntrySizes: false });
    for await (const { fileNameRaw, uncompressedSize } of zip.eachEntry()) {
      if (files.length === MAX_FILES) return { files, hasMore: true };
      const path = fileNameRaw.toString();
      if (!path.endsWith('/')) files.push({ path, size: uncompressedSize });
    }
    // Some programs also unpack the entries beyond the number that the archive declares.
    const end = Number(zip.readEntryCursor);
    const hasMore = buffer.toString('latin1', end, end + DIRECTORY_ENTRY.length) === DIRECTORY_ENTRY;
    return files.length === 0 ? undefined : { files, hasMore };
  } catch {
    // The directory is missing or damaged.
    return files.length === 0 ? undefined : { files, hasMore: true };
  }
}
