import { groupByKey } from '../../values/group-by.ts';
import type { DiffFile } from './diff.ts';

export interface TreeFile {
  readonly name: string;
  readonly file: DiffFile;
}

export interface TreeFolder {
  /** Names several folders, such as `src/cart`, if each contains only the next. */
  readonly name: string;
  readonly entries: readonly FileTreeEntry[];
}

export type FileTreeEntry = TreeFile | TreeFolder;

// Further indentation would leave no room for names, so deeper files keep the rest of their path.
const MAX_DEPTH = 6;

/** Returns the files of a diff by folder. Keeps their order, so that the tree reads like the diff beside it. */
export function buildFileTree(files: readonly DiffFile[]): FileTreeEntry[] {
  return groupByFolder(
    files.map((file) => ({ name: file.path, file })),
    0,
  );
}

function groupByFolder(files: readonly TreeFile[], depth: number): FileTreeEntry[] {
  const groups = groupByKey(
    files,
    (each) => (depth < MAX_DEPTH && each.name.slice(0, each.name.indexOf('/', 1) + 1)) || each,
  );
  return [...groups].map(([key, group]) => {
    if (typeof key !== 'string') return key;
    const folder = findCommonFolder(group.map(({ name }) => name));
    const inside = group.map(({ name, file }) => ({ name: name.slice(folder.length), file }));
    return { name: folder.slice(0, -1), entries: groupByFolder(inside, depth + 1) };
  });
}

/** Returns the folder that contains all paths, with its final slash. */
function findCommonFolder([first = '', ...others]: readonly string[]): string {
  let length = first.length;
  for (const other of others) {
    let same = 0;
    while (same < length && other[same] === first[same]) same += 1;
    length = same;
  }
  return first.slice(0, first.lastIndexOf('/', length - 1) + 1);
}
