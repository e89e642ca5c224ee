import path from 'node:path';
import { fileURLToPath } from 'node:url';

/** Returns an absolute path. Relative ones start at the working folder. */
export function toPath(place: string | URL): string {
  return place instanceof URL || place.startsWith('file:') ? fileURLToPath(place) : path.resolve(place);
}

export function isPathOrUrl(value: unknown): value is string | URL {
  return typeof value === 'string' || value instanceof URL;
}
