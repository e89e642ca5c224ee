import { lstatSync } from 'node:fs';
import { findRulesFile, isEmptyRulesFile, loadRulesFile, loadRulesText } from './file.ts';
import type { SourceChange } from '../store/agent/rules.ts';

/** Returns a source as its file is now. Returns undefined if this machine does not have the file. */
export function readSourceFile(source: SourceChange): SourceChange | undefined {
  if (source.kind === 'applied') return undefined;
  const own = source.folder === null ? undefined : findRulesFile(source.folder);
  const file = own ?? source.file;
  if (file === null || isGone(file)) return undefined;
  // Coding agents treat an emptied file like a deleted one.
  if (source.kind === 'project' && isEmptyRulesFile(loadRulesFile(file))) return undefined;
  return readInto({ ...source, folder: own === undefined ? source.folder : null }, file);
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
  const loaded = loadRulesFile(file);
  if (isEmptyRulesFile(loaded)) return readEmptyFile(source, file, loaded.version);
  const { faults, version = null, text } = loaded;
  return faults === undefined ? { ...source, file, version, text, faults: null } : { ...source, file, faults };
}

/**
 * A file that has lost all its rules is treated as invalid. Following it would drop its `deny` rules, and following the
 * last version would keep `allow` rules that its owner may have meant to withdraw.
 */
function readEmptyFile(source: SourceChange, file: string, ownVersion: string | undefined): SourceChange {
  // All empty files are stored as one version, so that editing a comment doesn't look like a loss of rules.
  const { version = null, text } = loadRulesText(file, '');
  const hadRules = source.file === file && ![null, version, ownVersion].includes(source.version);
  if (!hadRules) return { ...source, file, version, text, faults: null };
  const remedy = 'restore its rules, or remove them on purpose by writing the line "version: 2"';
  return { ...source, faults: `${file} is now empty; ${remedy}` };
}

/** Returns a source whose file has not been read yet. */
export function createSource(owner: string, kind: SourceChange['kind'], file: string | null): SourceChange {
  return { owner, kind, file, folder: null, version: null, faults: null };
}
