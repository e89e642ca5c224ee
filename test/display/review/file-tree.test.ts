import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { DiffFile } from '../../../src/display/review/diff.ts';
import { buildFileTree, type FileTreeEntry } from '../../../src/display/review/file-tree.ts';

const aFile = (path: string): DiffFile => ({
  path,
  status: 'changed',
  notes: [],
  flags: [],
  added: 0,
  removed: 0,
  lines: [],
});

const outline = (entries: readonly FileTreeEntry[]): unknown[] =>
  entries.map((entry) => ('file' in entry ? entry.name : [entry.name, outline(entry.entries)]));

const joinPaths = (entries: readonly FileTreeEntry[], folder = ''): string[] =>
  entries.flatMap((entry) =>
    'file' in entry ? folder + entry.name : joinPaths(entry.entries, `${folder}${entry.name}/`),
  );

describe('the tree of a diff', () => {
  it('keeps the order of the diff, and joins folders that contain only one folder', () => {
    const paths = [
      'README.md',
      'src/shop/cart/add.js',
      'src/shop/cart/all.js',
      'src/shop/carts/x/y.js',
      'src/shop/z.js',
    ];

    expect(outline(buildFileTree(paths.map(aFile)))).toEqual([
      'README.md',
      ['src/shop', [['cart', ['add.js', 'all.js']], ['carts/x', ['y.js']], 'z.js']],
    ]);
  });

  it('shows a file that a folder of the same name replaces', () => {
    expect(outline(buildFileTree(['docs', 'docs/a.md'].map(aFile)))).toEqual(['docs', ['docs', ['a.md']]]);
  });

  it('stops indenting in very deep folders', () => {
    const paths = Array.from({ length: 500 }, (_, depth) => `${'a/'.repeat(depth)}x`);

    expect(JSON.stringify(outline(buildFileTree(paths.map(aFile)))).match(/\["a",/g)).toHaveLength(6);
  });

  it('has each file once, under names that add up to its path', () => {
    const path = fc.string({ unit: fc.constantFrom('a', 'b', '/', '.', ' ', '__proto__'), maxLength: 20 });
    fc.assert(
      fc.property(fc.array(path, { maxLength: 20 }), (paths) => {
        expect(joinPaths(buildFileTree(paths.map(aFile))).toSorted()).toEqual(paths.toSorted());
      }),
    );
  });
});
