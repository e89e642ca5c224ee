import { hasOption, listOperands, getOptionValue, getProgramName } from '../shell/arguments.ts';

export interface FileChange {
  readonly path: string;
  readonly how: 'delete' | 'overwrite' | 'append' | 'edit';
}

type FileChangeReader = (args: readonly string[]) => readonly FileChange[];

const createOperandChangeReader =
  (how: FileChange['how'], optionsWithValue = ''): FileChangeReader =>
  (args) =>
    listOperands(args, optionsWithValue).map((path) => ({ path, how }));

/** Returns the path that a copy writes: the target, or a file in the target folder. */
const readCopyTargetAsOverwrite: FileChangeReader = (args) => {
  const target = getOptionValue(args, '-t', '--target-directory');
  const paths = listOperands(args, '-t --target-directory -m -o -g -S');
  const path = target ?? (paths.length > 1 ? paths.at(-1) : undefined);
  if (path === undefined) return [];
  const name = (paths[0] ?? '').replace(/\/$/, '').split('/').at(-1) ?? '';
  return [
    {
      path: target !== undefined || /(?:^|\/)\.{0,2}$/.test(path) ? `${path.replace(/\/$/, '')}/${name}` : path,
      how: 'overwrite',
    },
  ];
};

const FILE_CHANGE_READERS: Readonly<Record<string, FileChangeReader | undefined>> = {
  rm: createOperandChangeReader('delete'),
  unlink: createOperandChangeReader('delete'),
  srm: createOperandChangeReader('delete'),
  rimraf: createOperandChangeReader('delete'),
  'del-cli': createOperandChangeReader('delete'),
  del: createOperandChangeReader('delete'),
  shred: createOperandChangeReader('delete', '-n -s'),
  'rm-rf': createOperandChangeReader('delete'),
  shx: (args) => (args[0] === 'rm' ? createOperandChangeReader('delete')(args.slice(1)) : []),
  truncate: createOperandChangeReader('overwrite', '-s -r --size --reference'),
  tee: (args) => createOperandChangeReader(hasOption(args, '-a', '--append') ? 'append' : 'overwrite')(args),
  sponge: createOperandChangeReader('overwrite'),
  dd: (args) => args.filter((arg) => arg.startsWith('of=')).map((arg) => ({ path: arg.slice(3), how: 'overwrite' })),
  sed: (args) =>
    hasOption(args, '-i', '--in-place') || args.some((arg) => /^-i./.test(arg))
      ? createOperandChangeReader('edit', '-e -f')(args)
      : [],
  perl: (args) =>
    args.some((arg) => /^-\w*i/.test(arg)) ? createOperandChangeReader('edit', '-e -pe -pie')(args) : [],
  cp: readCopyTargetAsOverwrite,
  install: readCopyTargetAsOverwrite,
  ln: readCopyTargetAsOverwrite,
  mv: (args) => {
    const paths = listOperands(args, '-t -S');
    const target = getOptionValue(args, '-t', '--target-directory') ?? paths.at(-1) ?? '';
    return [
      // A moved file still exists, unless the target is /dev/null.
      ...(paths.length > 1 ? paths.slice(0, -1) : []).map((path): FileChange => ({
        path,
        how: target === '/dev/null' ? 'delete' : 'edit',
      })),
      ...readCopyTargetAsOverwrite(args),
    ];
  },
  rsync: (args) => {
    const path = listOperands(args, '-e --exclude --include --rsh --filter').at(-1) ?? '';
    const deletes =
      args.some((arg) => /^--del(?:$|ete)/.test(arg)) && !hasOption(args, '-n', '--dry-run', '--list-only');
    return deletes && !path.includes(':') ? [{ path, how: 'delete' }] : [];
  },
};

/** Returns the files that a command changes or deletes, judged by its arguments. */
export function listFilesChangedByCommand([program = '', ...args]: readonly string[]): readonly FileChange[] {
  const name = getProgramName(program);
  if (args.includes('--help')) return [];
  return Object.hasOwn(FILE_CHANGE_READERS, name) ? (FILE_CHANGE_READERS[name]?.(args) ?? []) : [];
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
