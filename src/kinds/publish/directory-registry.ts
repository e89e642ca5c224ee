import { access, constants, lstat, mkdir, readFile, rename, rm, stat } from 'node:fs/promises';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { z } from 'zod';
import { sha256Hex } from '../../contract/canonical.ts';
import type { JsonObject } from '../../contract/json.ts';
import { errorMessage, Name } from '../../contract/text.ts';
import { writeDurably } from '../../lib/durable-file.ts';
import type { LookupResult, Publication, Registry, PublicationQuery } from './registry.ts';

// Published files are readable for all users.
const FILE_MODE = 0o644;

const Metadata = z.strictObject({
  name: z.string(),
  version: z.string(),
  digest: z.string(),
  size: z.int(),
  file: Name,
  draftId: z.string(),
  publishedAt: z.string(),
});
type Metadata = z.infer<typeof Metadata>;

/**
 * A registry in a folder: `<root>/<registry>/<name>/<version>/` contains the artifact and its `metadata.json`. A
 * single rename publishes a complete version. Existing versions are never replaced.
 */
export function createDirectoryRegistry(root: string, registry: string): Registry {
  const folder = path.join(root, registry.slice('directory:'.length));
  const getPackageFolder = ({ name }: PublicationQuery): string => path.join(folder, name);
  const getVersionFolder = ({ name, version }: PublicationQuery): string => path.join(folder, name, version);

  async function findPublication(sought: PublicationQuery): Promise<LookupResult> {
    const { name, version } = sought;
    const goal = getVersionFolder(sought);
    if (!(await doesPathExist(goal))) return { absent: `The registry ${registry} has no ${name} ${version}.` };
    const metadata = await tryReadMetadata(goal);
    if (metadata?.draftId === sought.draftId && metadata.digest === sought.digest)
      return { ours: createReceipt(goal, metadata) };
    const taken =
      metadata === undefined
        ? `${goal} already exists, and its metadata.json is invalid. Publish another version, or move the folder away.`
        : `${registry} already has ${name} ${version} (${metadata.digest}). Publish another version.`;
    return { taken };
  }

  async function replaceStagingFolder(publication: Publication, staging: string, metadata: Metadata): Promise<void> {
    await rm(staging, { recursive: true, force: true });
    await mkdir(staging, { recursive: true });
    await writeDurably(path.join(staging, publication.file), publication.bytes, FILE_MODE);
    await writeDurably(path.join(staging, 'metadata.json'), `${JSON.stringify(metadata, null, 2)}\n`, FILE_MODE);
  }

  return {
    findPublication,

    async explainRefusal(publication) {
      try {
        await requireWritable(getPackageFolder(publication));
        return undefined;
      } catch (error) {
        return `Cannot publish to ${registry}: ${errorMessage(error)}`;
      }
    },

    async publish(publication) {
      const { name, version, digest, file, bytes, draftId } = publication;
      const publishedAt = new Date().toISOString();
      const metadata = { name, version, digest, size: bytes.length, file, draftId, publishedAt };
      const goal = getVersionFolder(publication);
      // In the package's folder, so that the rename stays on one file system. No version can have this name.
      const staging = path.join(getPackageFolder(publication), `+${sha256Hex(draftId).slice(0, 32)}`);
      const fault = await replaceStagingFolder(publication, staging, metadata).then(() => undefined, errorMessage);
      try {
        if (fault !== undefined) {
          return {
            failed: `Nothing was published to ${registry}: ${fault}. Correct the cause, then propose the action again.`,
          };
        }
        // Checked first, because a rename replaces an empty folder. It never replaces a folder with files.
        if (!(await doesPathExist(goal))) await rename(staging, goal);
      } catch (error) {
        // Another process may have been faster. Otherwise the outcome is unknown: a network file system may report a
        // failure for a completed call.
        if (!(await doesPathExist(goal))) throw error;
      } finally {
        // Files of a failed attempt are not a version, so they may remain.
        await rm(staging, { recursive: true, force: true }).catch(() => undefined);
      }
      const found = await findPublication(publication);
      if ('absent' in found)
        throw new Error(
          `The folder ${goal} was removed while Mandate published the version to it. Check whether the folder exists now.`,
        );
      return 'ours' in found ? { happened: found.ours } : { failed: found.taken };
    },
  };
}

/** Returns whether a path exists. A broken link counts as existing. */
async function doesPathExist(place: string): Promise<boolean> {
  try {
    await lstat(place);
    return true;
  } catch (error) {
    if (isMissingPath(error)) return false;
    throw error;
  }
}

/**
 * Throws if the folder is not writable. If it does not exist, the nearest existing folder above it must be writable.
 */
async function requireWritable(folder: string): Promise<void> {
  const found = await stat(folder).catch((error: unknown) => {
    if (isMissingPath(error)) return undefined;
    throw error;
  });
  if (found === undefined) return requireWritable(path.dirname(folder));
  if (!found.isDirectory()) throw new Error(`${folder} is a file, not a folder; move it away.`);
  await access(folder, constants.W_OK | constants.X_OK).catch((cause: unknown) => {
    throw new Error(
      `the executor cannot write to the folder ${folder}; change the owner or permissions of the folder.`,
      { cause },
    );
  });
}

function isMissingPath(error: unknown): boolean {
  return error instanceof Error && 'code' in error && (error.code === 'ENOENT' || error.code === 'ENOTDIR');
}

function createReceipt(folder: string, metadata: Metadata): JsonObject {
  const { name, version, digest, size, file } = metadata;
  return { url: pathToFileURL(path.join(folder, file)).href, name, version, digest, size };
}

async function tryReadMetadata(folder: string): Promise<Metadata | undefined> {
  try {
    return Metadata.parse(JSON.parse(await readFile(path.join(folder, 'metadata.json'), 'utf8')));
  } catch {
    return undefined;
  }
}
