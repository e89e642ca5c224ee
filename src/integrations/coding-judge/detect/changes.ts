import { hasOption, listOperands, getOptionValue, getProgramName } from '../../../judge/shell/arguments.ts';
import { hasDrive } from '../windows/paths.ts';

export interface FileChange {
  readonly path: string;
  readonly how: 'delete' | 'overwrite' | 'append' | 'edit';
}

type FileChangeReader = (args: readonly string[], isFolder?: (path: string) => boolean) => readonly FileChange[];

const createOperandChangeReader =
  (how: FileChange['how'], optionsWithValue = ''): FileChangeReader =>
  (args) =>
    listOperands(args, optionsWithValue).map((path) => ({ path, how }));

function readCopy(args: readonly string[]): { sources: readonly string[]; target: string | undefined } {
  const folder = getOptionValue(args, '-t', '--target-directory');
  const paths = listOperands(args, '-t --target-directory -m -o -g -S');
  if (folder !== undefined) return { sources: paths, target: `${folder.replace(/\/$/, '')}/` };
  return { sources: paths.slice(0, -1), target: paths.at(-1) };
}

/** Returns each source of `cp`, `mv` or a similar program, with the path that it gets. */
export function listCopies(
  args: readonly string[],
  isFolder: (path: string) => boolean,
): readonly { readonly from: string; readonly to: string }[] {
  const { sources, target = '' } = readCopy(args);
  const isInto = !hasOption(args, '-T') && (sources.length > 1 || namesFolder(target) || isFolder(target));
  return sources.map((from) => ({ from, to: isInto ? joinInside(target, from) : target }));
}

function namesFolder(path: string): boolean {
  return /(?:^|\/)\.{0,2}$/.test(path);
}

function joinInside(folder: string, source: string): string {
  return `${folder.replace(/\/$/, '')}/${source.replace(/\/$/, '').split('/').at(-1) ?? ''}`;
}

/** Returns the paths that a copy writes: the target, or the files in the target folder. */
const readCopyTargetAsOverwrite: FileChangeReader = (args, isFolder) => {
  const { sources, target } = readCopy(args);
  if (target === undefined || sources.length === 0) return [];
  const inside = sources.map((source) => joinInside(target, source));
  const isInto = namesFolder(target) || isFolder?.(target) === true;
  // What looks like a second source may be the value of an unknown option.
  const paths = isInto ? inside : [target, ...(sources.length > 1 ? inside : [])];
  return paths.map((path) => ({ path, how: 'overwrite' }));
};

const readSedEdits: FileChangeReader = (args) => {
  if (!hasOption(args, '--in-place') && !args.some((arg) => /^-[a-zA-Z]*i/.test(arg))) return [];
  // On macOS, an empty argument follows `-i`.
  const operands = listOperands(args, '-e -f --expression --file').filter((operand) => operand !== '');
  const hasScriptOption = args.some((arg) => /^-[a-zA-Z]*[ef]|^--(?:exp|file)/.test(arg));
  return operands.slice(hasScriptOption ? 0 : 1).map((path) => ({ path, how: 'edit' }));
};

const FILE_CHANGE_READERS: Readonly<Record<string, FileChangeReader | undefined>> = {
  rm: createOperandChangeReader('delete'),
  unlink: createOperandChangeReader('delete'),
  srm: createOperandChangeReader('delete'),
  rimraf: createOperandChangeReader('delete'),
  'del-cli': createOperandChangeReader('delete'),
  // In `del a.log /q`, the last word is an option of Windows.
  del: (args) => createOperandChangeReader('delete')(args.filter((arg) => !/^(?:\/[afpqs?])+$/i.test(arg))),
  shred: createOperandChangeReader('delete', '-n -s'),
  'rm-rf': createOperandChangeReader('delete'),
  shx: (args) => (args[0] === 'rm' ? createOperandChangeReader('delete')(args.slice(1)) : []),
  truncate: createOperandChangeReader('overwrite', '-s -r --size --reference'),
  tee: (args) => createOperandChangeReader(hasOption(args, '-a', '--append') ? 'append' : 'overwrite')(args),
  sponge: createOperandChangeReader('overwrite'),
  dd: (args) => args.filter((arg) => arg.startsWith('of=')).map((arg) => ({ path: arg.slice(3), how: 'overwrite' })),
  sed: readSedEdits,
  perl: (args) =>
    args.some((arg) => /^-\w*i/.test(arg)) ? createOperandChangeReader('edit', '-e -pe -pie')(args) : [],
  cp: readCopyTargetAsOverwrite,
  install: readCopyTargetAsOverwrite,
  ln: readCopyTargetAsOverwrite,
  mv: (args, isFolder) => {
    const { sources, target } = readCopy(args);
    // A moved file still exists, unless the target is /dev/null.
    const how = target === '/dev/null' ? 'delete' : 'edit';
    return [...sources.map((path): FileChange => ({ path, how })), ...readCopyTargetAsOverwrite(args, isFolder)];
  },
  rsync: (args) => {
    const path = listOperands(args, '-e --exclude --include --rsh --filter').at(-1) ?? '';
    const deletes =
      args.some((arg) => /^--del(?:$|ete)/.test(arg)) && !hasOption(args, '-n', '--dry-run', '--list-only');
    return deletes && (!path.includes(':') || hasDrive(path)) ? [{ path, how: 'delete' }] : [];
  },
};

/** Returns the folder that a generator of projects empties first, as in `npm create vite . -- --overwrite`. */
function listEmptiedFolders(name: string, args: readonly string[]): readonly FileChange[] {
  const isManager = /^(?:npm|pnpm|yarn|bun)$/.test(name) && /^(?:create|init)$/.test(args[0] ?? '');
  if (!isManager && !name.startsWith('create-')) return [];
  const operands = listOperands(
    args.filter((arg) => arg !== '--'),
    '-t --template',
  );
  const [generator = '', path] = isManager ? operands.slice(1) : [name, ...operands];
  const empties = hasOption(args, '--overwrite') || (/\bvue(?:@|$)/.test(generator) && hasOption(args, '--force'));
  return empties && path !== undefined ? [{ path, how: 'delete' }] : [];
}

/** Returns the files that a command changes or deletes, judged by its arguments. */
export function listFilesChangedByCommand(
  [program = '', ...args]: readonly string[],
  isFolder?: (path: string) => boolean,
): readonly FileChange[] {
  const name = getProgramName(program);
  if (args.includes('--help')) return [];
  return Object.hasOwn(FILE_CHANGE_READERS, name)
    ? (FILE_CHANGE_READERS[name]?.(args, isFolder) ?? [])
    : listEmptiedFolders(name, args);
}

/** Returns the files in a patch of the form that OpenAI's models write. */
export function listPatchedFiles(patch: string): readonly FileChange[] {
  return [...patch.matchAll(/^[ \t]*\*\*\* (Add File|Update File|Delete File|Move to): (.+)$/gm)].map(
    ([, kind, path = '']) => ({
      path: path.trim(),
      how: kind === 'Update File' ? 'append' : kind === 'Delete File' ? 'delete' : 'overwrite',
    }),
  );
}
