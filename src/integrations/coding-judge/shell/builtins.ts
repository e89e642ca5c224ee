import {
  listOperands,
  listOptionValues,
  countArgumentsBeforeOperands,
  splitAssignment,
} from '../../../judge/shell/arguments.ts';
import { createPlaceholder, hasPlaceholder } from '../../../judge/shell/marks.ts';
import type { Scope } from './scope.ts';

/** Records in `scope` how a command affects later ones, for example by changing the current folder. */
export function applyCommandToScope(name: string, args: readonly string[], scope: Scope, input: string): void {
  switch (name) {
    case 'cd':
    case 'pushd':
    case 'chdir':
    case 'Set-Location': {
      const [folder = scope.valueOfVariable('HOME')] = listOperands(args);
      const before = scope.folder;
      scope.folder = folder === '-' ? scope.valueOfVariable('OLDPWD') : scope.resolvePath(folder);
      scope.variables.set('OLDPWD', before);
      if (folder.startsWith('/')) scope.otherFolders = [];
      if (name === 'pushd') scope.folderStack = [before, ...scope.folderStack];
      return;
    }
    case 'popd':
      // An earlier call may have pushed the folder.
      scope.folder = scope.folderStack[0] ?? scope.valueOfVariable('OLDPWD');
      scope.folderStack = scope.folderStack.slice(1);
      return;
    case 'export':
    case 'declare':
    case 'local':
    case 'readonly':
    case 'typeset':
      for (const arg of args.slice(countArgumentsBeforeOperands(args))) {
        if (arg.includes('=')) scope.variables.set(...splitAssignment(arg));
      }
      return;
    case 'unset':
      for (const arg of args) scope.variables.delete(arg);
      return;
    case 'alias':
      for (const arg of args) if (arg.includes('=')) scope.aliases.set(...splitAssignment(arg));
      return;
    case 'set': {
      const options = args.filter((arg) => arg.startsWith('-'));
      if (options.some((arg) => /^-\w*u/.test(arg)) || args.includes('nounset')) scope.stopsAtUnset = true;
      const at = args.indexOf('--');
      if (at >= 0) scope.args = [scope.args[0] ?? 'sh', ...args.slice(at + 1)];
      return;
    }
    case 'shift':
      scope.args = [scope.args[0] ?? 'sh', ...scope.args.slice(2)];
      return;
    case 'read':
    case 'mapfile':
    case 'readarray': {
      const names = listOperands(args, '-d -rd -n -N -p -rp -t -u -a -i');
      const value = input.replace(/\n$/, '');
      const values = names.length > 1 ? splitFields(value, scope.valueOfVariable('IFS')) : [value];
      const unknown = createPlaceholder('output', 'read');
      // A placeholder or a wildcard may stand for several fields.
      const absent = hasPlaceholder(value) || value.includes('*') ? unknown : '';
      for (const [index, variable] of names.entries()) {
        scope.variables.set(variable, input === '' ? unknown : (values[index] ?? absent));
      }
      return;
    }
    case 'test':
    case '[':
      // Variables that the call does not set are placeholders, which contain their names.
      for (const arg of args) for (const found of arg.matchAll(/env:(\w+)/g)) scope.checked.add(found[1] ?? '');
      for (const path of listOptionValues(args, '-e', '-f', '-s')) scope.effects.tested.add(scope.resolvePath(path));
      return;
    case 'mkdir':
      if (!args.some((arg) => /^-\w*p|^--parents/.test(arg))) rememberCreatedFolders(listOperands(args, '-m'), scope);
      return;
    case 'cp':
      for (const path of listOperands(args).slice(0, -1)) scope.effects.copied.add(scope.resolvePath(path));
      return;
    default:
  }
}

function splitFields(line: string, separator: string): string[] {
  // A separator such as `:` would cut a placeholder in two.
  return line.split(/^[^ ]$/.test(separator) && !hasPlaceholder(line) ? separator : /\s+/);
}

function rememberCreatedFolders(paths: readonly string[], scope: Scope): void {
  for (const path of paths) scope.effects.created.add(scope.resolvePath(path));
}
