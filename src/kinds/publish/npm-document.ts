import { createHash } from 'node:crypto';
import { z } from 'zod';
import coerce from 'semver/functions/coerce.js';
import type { JsonObject } from '../../contract/json.ts';
import type { Publication } from './registry.ts';

/** The field in the published manifest that contains the draft's id. Registries keep unknown fields. */
export const DRAFT_FIELD = '_mandateDraft';

/**
 * Creates the document that `npm publish` sends: the package's manifest with the digests of its bytes, and the bytes.
 */
export function createPublishDocument(
  publication: Publication,
  manifest: JsonObject,
  registryUrl: string,
  tag: string,
  access: 'public' | 'restricted' | null,
): string {
  const { name, version, bytes, draftId } = publication;
  const attachment = `${name}-${version}.tgz`;
  const dist = {
    integrity: computeIntegrity(bytes),
    shasum: createHash('sha1').update(bytes).digest('hex'),
    tarball: `${registryUrl}/${name}/-/${attachment}`,
  };
  return JSON.stringify({
    _id: name,
    name,
    description: manifest['description'],
    'dist-tags': { [tag]: version },
    versions: { [version]: { ...manifest, _id: `${name}@${version}`, dist, [DRAFT_FIELD]: draftId } },
    access,
    _attachments: {
      [attachment]: {
        content_type: 'application/octet-stream',
        data: Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('base64'),
        length: bytes.length,
      },
    },
  });
}

export function computeIntegrity(bytes: Uint8Array): string {
  return `sha512-${createHash('sha512').update(bytes).digest('base64')}`;
}

export function createPublishReceipt({ name, version, digest, bytes }: Publication, registryUrl: string): JsonObject {
  const file = `${name.replace(/^@[^/]*\//, '')}-${version}.tgz`;
  return {
    url: `${registryUrl}/${name}/-/${file}`,
    name,
    version,
    digest,
    integrity: computeIntegrity(bytes),
    size: bytes.length,
  };
}

/** A valid name for a new npm package. Only old packages have names with upper-case letters. */
export const NpmName = z
  .string()
  .max(214)
  .regex(
    /^(@[a-z0-9~-][a-z0-9._~-]*\/)?[a-z0-9~-][a-z0-9._~-]*$/,
    'the name must be valid for an npm package, such as left-pad or @acme/left-pad',
  );

// The form of semver.org 2.0.0, without build metadata, which npm registries drop.
const NUMBER = '(?:0|[1-9][0-9]*)';
const PART = `(?:${NUMBER}|[0-9]*[A-Za-z-][0-9A-Za-z-]*)`;

export const NpmVersion = z
  .string()
  .max(64)
  .regex(
    new RegExp(`^${NUMBER}\\.${NUMBER}\\.${NUMBER}(?:-${PART}(?:\\.${PART})*)?$`),
    'the version must have the form 1.2.3 or 1.2.3-beta.1',
  );

/**
 * Returns the npm tag of a version. Prereleases use their identifier (`2.0.0-beta.1`: beta), or `next` if that is not a
 * valid tag. Releases use `latest`. If a later release exists, they use `release-MAJOR.x`, because installations
 * without a version must not be downgraded.
 */
export function chooseDistTag(version: string, latest: string | undefined): string {
  const prerelease = /^\d+\.\d+\.\d+-([0-9A-Za-z-]+)/.exec(version)?.[1];
  if (prerelease !== undefined) return isValidPrereleaseTag(prerelease) ? prerelease : 'next';
  const current = coerce(latest);
  const given = coerce(version);
  const hasLaterRelease = current !== null && given !== null && current.compare(given) > 0;
  return hasLaterRelease ? `release-${given.major}.x` : 'latest';
}

/** npm refuses tags that look like a range of versions (`x`, `v1`), and a prerelease must not become `latest`. */
function isValidPrereleaseTag(name: string): boolean {
  return /^[A-Za-z][0-9A-Za-z-]*$/.test(name) && !/^(x|v\d.*|latest)$/i.test(name);
}
