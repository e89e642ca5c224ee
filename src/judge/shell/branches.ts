import { forEachChild } from 'unbash';
import type { Case, Function as ShellFunction, SyntaxNode } from 'unbash';
import { toGlobRegExpSource } from '../glob.ts';
import { expandToText } from './expand.ts';
import type { Substitution } from './expand.ts';
import { hasPlaceholder, listRuntimePlaceholders } from './marks.ts';
import type { Scope } from './scope.ts';

/**
 * Returns the branches of `case` that may run. In a script file, these are the ones for its arguments: `./db.sh status`
 * does not run the branch `reset`.
 */
export function selectCaseItems({ word, items }: Case, scope: Scope, substitution: Substitution): Case['items'] {
  const value = expandToText(word, scope, substitution);
  const args = scope.args.slice(1);
  const isAbsent = listRuntimePlaceholders(value).some(({ name }) => /^\d$/.test(name));
  const isArgument = isAbsent || args.includes(value) || (args.length === 0 && !hasPlaceholder(value));
  if (!scope.isInFile || !isArgument || args.some(hasPlaceholder)) return items;
  const selected = [isAbsent ? '' : value, ...args].map((text) =>
    items.find(({ pattern }) =>
      pattern.some((each) =>
        new RegExp(`^${toGlobRegExpSource(expandToText(each, scope, substitution))}$`, 's').test(text),
      ),
    ),
  );
  return items.filter((item) => selected.includes(item));
}

/** Returns whether a function starts itself in the background, as `:(){ :|:& };:` does. */
export function isForkBomb({ name, body }: ShellFunction): boolean {
  const startsItself = (node: SyntaxNode, isBackground: boolean): boolean => {
    if (node.type === 'Command') return isBackground && node.name?.value === name.value;
    if (node.type === 'If' || node.type === 'AndOr') return false;
    let found = false;
    forEachChild(node, (child) => {
      found ||= startsItself(child, isBackground || (node.type === 'Statement' && node.background === true));
    });
    return found;
  };
  return startsItself(body, false);
}
