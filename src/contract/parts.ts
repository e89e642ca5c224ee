// A payload of Temporal has at most 2 MiB, and a long plan can be larger. Such a value travels compressed, in parts.

export interface PackedPart {
  /** Of all parts together. */
  readonly partsDigest: string;
  readonly count: number;
  readonly data: string;
}

const MAX_STARTS = 5;

export function isPackedPart(value: unknown): value is PackedPart {
  return typeof value === 'object' && value !== null && 'partsDigest' in value;
}

/** Fetches all parts of one value, and starts over if it changes in between. Returns undefined if it's gone. */
export async function collectParts(
  fetchPart: (index: number) => Promise<PackedPart | null>,
  first?: PackedPart,
): Promise<PackedPart[] | undefined> {
  let parts = first === undefined ? [] : [first];
  for (let starts = 1; parts.length !== parts[0]?.count;) {
    const part = await fetchPart(parts.length);
    if (part === null) return undefined;
    if (parts.every(({ partsDigest }) => partsDigest === part.partsDigest)) parts.push(part);
    else if (starts++ < MAX_STARTS) parts = [];
    else return undefined;
  }
  return parts;
}
