import { posix } from 'node:path';
import type { Context } from '../../../judge/context.ts';

// Programs generate these files, so losing changes to them does no harm.
const GENERATED_FILE =
  /(?:^|\/)(?:package-lock\.json|npm-shrinkwrap\.json|yarn\.lock|pnpm-lock\.yaml|bun\.lockb?|Cargo\.lock|poetry\.lock|uv\.lock|Gemfile\.lock|composer\.lock|go\.sum|flake\.lock|\.DS_Store|next-env\.d\.ts)$|\.(?:snap|pyc|log|orig|rej|tsbuildinfo)$/;
// Only tools write here, even if git doesn't ignore the folder.
const TOOL_FOLDER = /(?:^|\/)(?:node_modules|\.next|\.nuxt|\.turbo|\.cache|\.venv|__pycache__|\.\w+_cache)(?:\/|$)/;
// These usually hold output, but `build/release.sh` is somebody's work. `src/build` holds sources.
const BUILD_FOLDER =
  /(?:^|\/)(?:dist|(?<!\/(?:src|lib|app|cmd|internal)\/.*)(?:build|out|target|coverage|tmp|vendor)|__snapshots__|test-results|generated)(?:\/|$)/;

// The following names count only where git ignores them, because `lib` and `bin` hold sources in other projects.
// They are for paths in lower case.
const OUTPUT_NAMES = [
  // Builds
  'bin obj lib libs es esm cjs debug release releases x64 x86 arm64 win32 binaries intermediate classes gen compiled',
  'pkg artifacts bld ebin blib cmakefiles deriveddata xcuserdata _site site public/assets public/packs staticfiles',
  '.output .svelte-kit .angular .astro .docusaurus .expo .vite .vitepress .vercel .netlify .serverless .aws-sam .nx',
  '.swc .webpack .react-router .vinxi .nitro .contentlayer .gradle .kotlin .cxx .dart_tool .stack-work .bloop .metals',
  '.vs .libs .deps .godot .import .docz .grunt .fusebox .firebase storybook-static cdk.out doc/api docs/api javadoc',
  'builds cython_debug .pybuilder .externalnativebuild .yardoc _yardoc rdoc _deps .elixir_ls .hpc public/packs-test',
  // Installed packages
  'venv .virtualenv site-packages __pypackages__ eggs .eggs wheels sdist .tox .nox .pixi .conda bower_components',
  'jspm_packages web_modules .npm .yarn .pnpm-store .bundle deps pods carthage .swiftpm packages .terraform elm-stuff',
  '.direnv .devenv .husky/_ .pnp.js .pnp.cjs .pnp.loader.mjs .pnp develop-eggs lib64 vcpkg_installed',
  // Reports and temporary files
  'log logs temp .tmp .temp pids htmlcov cover .nyc_output .hypothesis .ipynb_checkpoints testresults test-output',
  'playwright-report blob-report allure-results allure-report .playwright-mcp junit.xml nosetests.xml tags thumbs.db',
  '.pyre .pytype .vscode-test .jekyll-metadata .flutter-plugins .flutter-plugins-dependencies codecoverage',
  'desktop.ini compile_commands.json cmake_install.cmake install_manifest.txt config.status cmakecache.txt',
].join(' ');
// A folder with one of these words, such as `cmake-build-debug`. `data/target.csv` is no such folder.
const OUTPUT_FOLDER = /[/._-](?:\w*caches?|build|dist|out|target|coverage|cov|generated|bazel)(?:[_-][\w-]*)?(?:\/|$)/;
const OUTPUT_FILE = /\.(?:log|so)\.[\d.]+$|[._](?:generated|gen|g|pb|pb2|freezed)\.\w+$|\/\.?coverage\.[^/]+$|~$/;
const OUTPUT_EXTENSIONS = [
  'o a so dylib dll exe lib obj lo la ko elf hex d gch pch pdb ilk idb exp dsym app wasm node rlib test prof',
  'class jar war ear beam hi pyo pyd egg egg-info whl gem nupkg apk aab ipa dex vsix msi deb rpm dmg tgz elc mo',
  'map min.js min.css lcov gcda gcno profraw cpuprofile pid lock tmp swp swo stackdump dmp iml suo tfplan',
  'aux toc lof lot fls bbl blg bcf nav snm fdb_latexmk synctex.gz coverprofile cover hprof binlog rbc hie dwo slo snupkg',
].join(' ');
// The sources from which a compiler writes a file of the same name beside them.
const SOURCES: Readonly<Record<string, readonly string[] | undefined>> = {
  '.js': ['.ts', '.tsx', '.coffee'],
  '.d.ts': ['.ts', '.tsx'],
  '.css': ['.scss', '.sass', '.less'],
  '.pdf': ['.tex'],
  '.html': ['.md', '.rmd', '.qmd'],
  '.c': ['.pyx'],
};

const DATA = /\.(?:db|sqlite3?|duckdb|mdb|mdf|rdb|aof|tfstate)(?:-wal|\.backup)?$/;
// Tests, editors and Terraform's folder of plugins keep files of the same types, and fill them again.
const GENERATED_DATA = /\/(?:[^/]*[._-])?(?:\w*cache|test|e2e|thumbs|vc)\.[\w.-]+$|\/\.terraform\//;

/** Returns whether a file's own name shows that a program writes it, such as a lock file or a log. */
export function isGeneratedFile(path: string, root: string): boolean {
  return GENERATED_FILE.test(path.replace(root, ''));
}

/** Returns whether a path is in a folder of installed packages, or in a tool's cache. */
export function isInToolFolder(path: string, root: string): boolean {
  return TOOL_FOLDER.test(path.replace(root, ''));
}

/** Returns whether a path is in a folder that is named like output. That alone proves nothing about a file. */
export function isInBuildFolder(path: string, root: string): boolean {
  return BUILD_FOLDER.test(path.replace(root, ''));
}

/** Returns whether a file is a database or has the state of a tool, judged by its name. */
export function isDataFile(path: string, root: string): boolean {
  const name = path.slice(root.length).toLowerCase();
  return DATA.test(name) && !GENERATED_DATA.test(name);
}

/**
 * Returns whether a file or folder that git ignores is a cache or the output of a build. People also have git ignore
 * their databases, settings and notes, so an unknown name counts as work.
 */
export function isIgnoredOutput(path: string, root: string, context: Context): boolean {
  const name = path.slice(root.length).toLowerCase();
  if (DATA.test(name)) return GENERATED_DATA.test(name);
  if (posix.basename(name).startsWith('.env')) return false;
  return hasOutputName(name) || isCompiled(path, context);
}

/** Returns whether a tool has marked a folder as a cache, or as an environment of Python. */
export function isMarkedAsCache(folder: string, { exists }: Context): boolean {
  return ['CACHEDIR.TAG', 'pyvenv.cfg'].some((name) => exists?.(`${folder}/${name}`) === true);
}

/** Returns whether a path is in a build folder that a tool has marked as its cache, as Cargo does with `target`. */
export function isInMarkedBuildFolder(path: string, root: string, context: Context): boolean {
  const name = path.replace(root, '');
  const found = BUILD_FOLDER.exec(name);
  return found !== null && isMarkedAsCache(root + name.slice(0, found.index + found[0].length), context);
}

let outputName: RegExp | undefined;

function hasOutputName(name: string): boolean {
  const toChoice = (words: string): string => words.replaceAll('.', String.raw`\.`).replaceAll(' ', '|');
  outputName ??= new RegExp(`(?:/(?:${toChoice(OUTPUT_NAMES)})|\\.(?:${toChoice(OUTPUT_EXTENSIONS)}))(?:/|$)`);
  return outputName.test(name) || OUTPUT_FOLDER.test(name) || OUTPUT_FILE.test(name);
}

function isCompiled(path: string, { exists, readFile, readTimes }: Context): boolean {
  const extension = path.endsWith('.d.ts') ? '.d.ts' : posix.extname(path);
  // A script is text, and a compiled program is large or has zeros.
  if (extension === '') return readTimes?.(path)?.isExecutable === true && readFile?.(path)?.includes('\0') !== false;
  const stem = path.slice(0, -extension.length);
  return SOURCES[extension]?.some((source) => exists?.(stem + source) === true) === true;
}
