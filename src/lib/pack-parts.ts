import { createHash } from 'node:crypto';
import { promisify } from 'node:util';
import { gunzip, gzip } from 'node:zlib';
import type { PackedPart } from '../contract/parts.ts';

// Leaves room for a codec that writes base64.
const PART_CHARACTERS = 1_000_000;

export async function packPart(value: unknown, index: number): Promise<PackedPart> {
  const packed = (await promisify(gzip)(JSON.stringify(value))).toString('base64');
  return {
    partsDigest: createHash('sha256').update(packed).digest('hex'),
    count: Math.ceil(packed.length / PART_CHARACTERS),
    data: packed.slice(index * PART_CHARACTERS, (index + 1) * PART_CHARACTERS),
  };
}

export async function unpackParts(parts: readonly PackedPart[]): Promise<unknown> {
  const packed = Buffer.from(parts.map(({ data }) => data).join(''), 'base64');
  return JSON.parse((await promisify(gunzip)(packed)).toString());
}
