import type { FileRead } from '../detect/reads.ts';
import { getOptionValue, getProgramName, listOperands } from '../../../judge/shell/arguments.ts';
import type { Scope } from '../shell/scope.ts';
import type { Invocation } from '../shell/visitor.ts';

/*
 * Follows the content of files through a call. Replacing a file is an edit, and no loss, if the new text is made of the
 * old one. Having looked at the file, as in `diff a b; cp a b`, is not enough.
 */

// They print nothing, or only differences and committed versions.
const COMPARING = /^(?:s?diff|git|cp|mv)$/;
const MAX_SOURCES = 200;

/** Records the files whose content a program passes on, and those that it writes from them. */
export function trackSources({ words, scope }: Invocation, reads: readonly FileRead[]): void {
  const [program = '', ...args] = words;
  const name = getProgramName(program);
  if (COMPARING.test(name)) return;
  const { read, sources } = scope.effects;
  const firstRead = read.length;
  for (const { path } of reads.slice(0, MAX_SOURCES)) read.push(path, ...(sources.get(path) ?? []));
  const targets = name === 'tee' ? listOperands(args) : [getOptionValue(args, '-o', '--output') ?? []].flat();
  for (const target of targets) setSources(scope.resolvePath(target), listPassedFiles(scope, firstRead), false, scope);
}

/** Returns the files whose content a command has got through its pipe, or has read since that position of `read`. */
export function listPassedFiles({ piped, effects }: Scope, firstRead: number): readonly string[] {
  return [...piped, ...effects.read.slice(firstRead, firstRead + MAX_SOURCES)].slice(0, MAX_SOURCES);
}

export function setSources(path: string, added: readonly string[], appends: boolean, { effects }: Scope): void {
  const earlier = appends ? (effects.sources.get(path) ?? []) : [];
  effects.sources.set(path, [...new Set([...earlier, ...added])].slice(0, MAX_SOURCES));
}
