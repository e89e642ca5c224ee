import { lstatSync } from 'node:fs';
import { findRulesFile, loadRulesFile } from './file.ts';
import type { SourceChange } from '../store/agent/rules.ts';

/** Returns a source as its file is now. Returns undefined if this machine does not have the file. */
export function readSourceFile(source: SourceChange): SourceChange | undefined {
  if (source.kind === 'applied') return undefined;
  const own = source.folder === null ? undefined : findRulesFile(source.folder);
  const file = own ?? source.file;
  if (file === null || isGone(file)) return undefined;
  return readInto({ ...source, file, folder: own === undefined ? source.folder : null }, file);
}

/** A link without a target is not gone, but unreadable. */
function isGone(file: string): boolean {
  try {
    lstatSync(file);
    return false;
  } catch {
    return true;
  }
}

/** Returns a source with the content of a file. A file with mistakes keeps the last version. */
export function readInto(source: SourceChange, file: string): SourceChange {
  const { faults, version = null, text } = loadRulesFile(file);
  return faults === undefined ? { ...source, file, version, text, faults: null } : { ...source, file, faults };
}

/** Returns a source whose file has not been read yet. */
export function createSource(owner: string, kind: SourceChange['kind'], file: string | null): SourceChange {
  return { owner, kind, file, folder: null, version: null, faults: null };
}
