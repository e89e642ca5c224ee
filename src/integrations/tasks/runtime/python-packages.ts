import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { followLinks } from '../../../files/inside.ts';
import { readOptionalText } from '../../../files/read-file.ts';
import { findProgram } from '../../../lib/find-program.ts';

/** A Python package that was installed from the user's checkout. */
export interface LocalPackage {
  /** The file that says so. */
  readonly file: string;
  /** The folders of the checkout from which an editable install imports. */
  readonly importFolders: readonly string[];
  /** What an ordinary install has copied from the checkout. */
  readonly copies: readonly string[];
}

const PROGRAMS = ['python', 'python3', 'pytest'];

/** Returns the packages from a checkout in the environments on a PATH. It runs no Python, which would run their code. */
export async function findLocalPackages(
  searchPath: string,
  home: string,
  isSource: (file: string) => boolean,
): Promise<LocalPackage[]> {
  const found: LocalPackage[] = [];
  for (const site of await listSites(searchPath, home)) {
    for (const name of await listNames(site)) {
      const file = path.join(site, name);
      const importFolders = listImportFolders(file).map(followLinks).filter(isSource);
      const copies = name.endsWith('.dist-info') ? listCopies(file, isSource) : [];
      if (importFolders.length + copies.length > 0) found.push({ file, importFolders, copies });
    }
  }
  return found;
}

/** Returns the folders in which the Pythons on a PATH may have packages. */
async function listSites(searchPath: string, home: string): Promise<string[]> {
  const below = async (folder: string, pattern = /(?:)/): Promise<string[]> =>
    (await listNames(folder)).filter((name) => pattern.test(name)).map((name) => path.join(folder, name));
  const prefixes = new Set<string>();
  for (const name of PROGRAMS) {
    const { path: program } = await findProgram(name, '/', searchPath);
    if (program === undefined) continue;
    const prefix = path.resolve(program, '../..');
    // Only pyenv knows which version its program starts.
    const versions = program.endsWith(`/shims/${name}`) ? await below(path.join(prefix, 'versions')) : [];
    const isIsolated = existsSync(path.join(prefix, 'pyvenv.cfg'));
    const shared = isIsolated ? [] : [path.join(home, '.local'), path.join(prefix, 'local')];
    for (const each of [prefix, ...versions, ...shared]) prefixes.add(each);
  }
  const libraries = await Promise.all([...prefixes].map((each) => below(path.join(each, 'lib'), /^(?:python|pypy)/)));
  return (await Promise.all(libraries.flat().map((each) => below(each, /^(?:site|dist)-packages$/)))).flat();
}

function listNames(folder: string): Promise<string[]> {
  return readdir(folder).catch(() => []);
}

/** An editable install is a list of folders, or with setuptools a module that maps each package to its folder. */
function listImportFolders(file: string): string[] {
  if (file.endsWith('.pth')) return readOptionalText(file).match(/^\/.*\S/gm) ?? [];
  if (!/\/__editable__[^/]*finder\.py$/.test(file)) return [];
  const mapping = /^MAPPING\b.*/m.exec(readOptionalText(file))?.[0] ?? '';
  const pairs = [...mapping.matchAll(/'([\w.]+)': '(\/[^']+)'/g)];
  return [
    ...new Set(pairs.map(([, name = '', folder = '']) => path.resolve(folder, name.replaceAll(/\w+\.?/g, '../')))),
  ];
}

function listCopies(info: string, isSource: (file: string) => boolean): string[] {
  const origin = readOptionalText(path.join(info, 'direct_url.json'));
  const url = /"(file:\/\/\/[^"]+)"/.exec(origin)?.[1];
  // A wheel that the repository keeps is a dependency, and not a copy of its sources.
  if (url === undefined || !origin.includes('"dir_info"') || /"editable":\s*true/.test(origin)) return [];
  if (!isSource(followLinks(fileURLToPath(url)))) return [];
  const names = new Set(readOptionalText(path.join(info, 'RECORD')).match(/^\w+(?:\.py)?(?=[/,])/gm));
  names.delete('__pycache__');
  return [...names].map((name) => path.join(info, '..', name)).filter((each) => existsSync(each));
}

/** Returns a set-up that installs a Python project and its tests' tools into a new environment in the clone. */
export function proposePipSetup(root: string, folder: string): string {
  const read = (name: string): string => readOptionalText(path.join(root, name));
  const manifest = read('pyproject.toml');
  const findTests = (table: string): string | undefined =>
    /^(tests?|testing|dev)\s*=/m.exec(manifest.split(`\n[${table}]`)[1]?.split('\n[')[0] ?? '')?.[1];
  const [extra, group] = [findTests('project.optional-dependencies'), findTests('dependency-groups')];
  const isPackage = /^\[(?:project|build-system)\]/m.test(manifest) || existsSync(path.join(root, 'setup.py'));
  const lists = ['requirements.txt', 'requirements-dev.txt', 'requirements-test.txt'].filter((name) => read(name));
  const install = `${folder}/bin/pip install`;
  const wanted = [
    isPackage && (extra === undefined ? '-e .' : `-e ".[${extra}]"`),
    group !== undefined && `--group ${group}`,
    ...lists.map((name) => `-r ${name}`),
    'pytest',
  ];
  return [
    `python3 -m venv ${folder}`,
    // Python writes this file itself only from 3.13 on.
    !read('.gitignore').includes(folder) && `echo "*" > ${folder}/.gitignore`,
    group !== undefined && `${install} --upgrade pip`,
    `${install} ${wanted.filter(Boolean).join(' ')}`,
  ]
    .filter(Boolean)
    .join(' && ');
}
