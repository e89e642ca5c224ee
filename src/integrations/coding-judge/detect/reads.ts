import { parseGitCommand } from '../../../judge/git/arguments.ts';
import { getProgramName, hasOption, listOperands, listOptionValues } from '../../../judge/shell/arguments.ts';

/** A file whose content a call shows or copies. Its path may have wildcards. */
export interface FileRead {
  readonly path: string;
  /** Set if the call also shows lines of the files below the path. */
  readonly search?: Search;
}

/** The files that a search opens in a folder. */
export interface Search {
  /** Globs for the only files to open. A glob with a leading `!` excludes files or folders. */
  readonly globs: readonly string[];
  readonly skipsHidden: boolean;
  /** Whether it skips the files that git ignores. */
  readonly skipsIgnored: boolean;
}

type Reader = (args: readonly string[]) => readonly FileRead[];

const PRINTERS =
  /^(?:[zx]?cat|bat(?:cat)?|tac|less|more|head|tail|nl|od|xxd|hexdump|strings|base64|base32|cut|sort|uniq|rev|paste|join|comm|column|fold|fmt|pr|expand|iconv|s?diff|vim?|view|nvim|nano)$/;
const SEARCH_VALUES =
  '-e -f -m -A -B -C --regexp --file --max-count --after-context --before-context --context --include --exclude --exclude-dir';
const RIPGREP_VALUES = `${SEARCH_VALUES} -g -t -T -r -M -j -d -E --glob --iglob --type --type-not --replace --max-depth --color --sort`;
// The types of ripgrep whose name is not their only extension.
const TYPES: Readonly<Record<string, string>> = {
  js: 'js,jsx,mjs,cjs,vue',
  ts: 'ts,tsx,mts,cts',
  yaml: 'yaml,yml',
  rust: 'rs',
  python: 'py',
  ruby: 'rb',
  markdown: 'md',
  config: 'cfg,conf,config,ini',
  sh: 'sh,bash,zsh,env',
};

/** Returns the glob for a type of ripgrep, such as `*.py` for `py`. */
export function toTypeGlob(type: string): string {
  return `*.{${Object.hasOwn(TYPES, type) ? TYPES[type] : type}}`;
}

const toReads = (paths: readonly string[]): readonly FileRead[] => paths.map((path) => ({ path }));

/** Returns the operands after the script or the pattern, which is the first operand unless an option gives it. */
function listInputs(args: readonly string[], optionsWithValue: string, givesScript: RegExp): readonly string[] {
  return listOperands(args, optionsWithValue).slice(args.some((arg) => givesScript.test(arg)) ? 0 : 1);
}

const GIVES_PATTERN = /^-[ef]|^--(?:regexp|file)(?:=|$)/;

function toSearches(paths: readonly string[], search: Search): readonly FileRead[] {
  return (paths.length === 0 ? ['.'] : paths).map((path) => ({ path, search }));
}

/** Returns whether a search prints only names or counts. */
function hidesLines(args: readonly string[]): boolean {
  const options = args.filter((arg) => !/^-[efgtT]./.test(arg));
  return hasOption(options, '-l', '-c', '-q', '--files-with-matches', '--count', '--quiet', '--name-only');
}

const readGrep: Reader = (args) => {
  const paths = listInputs(args, SEARCH_VALUES, GIVES_PATTERN);
  if (hidesLines(args) || !hasOption(args, '-r', '-R', '--recursive')) return toReads(paths);
  const excluded = listOptionValues(args, '--exclude', '--exclude-dir').map((glob) => `!${glob}`);
  const globs = [...listOptionValues(args, '--include'), ...excluded];
  return toSearches(paths, { globs, skipsHidden: false, skipsIgnored: false });
};

const readRipgrep: Reader = (args) => {
  if (args.includes('--files')) return [];
  const paths = listInputs(args, RIPGREP_VALUES, GIVES_PATTERN);
  if (hidesLines(args)) return toReads(paths);
  const unrestricted = args.flatMap((arg) => /^-[a-zA-Z]*?(u+)/.exec(arg)?.[1] ?? []).join('').length;
  return toSearches(paths, {
    globs: [
      ...listOptionValues(args, '-g', '--glob', '--iglob'),
      ...listOptionValues(args, '-t', '--type').map(toTypeGlob),
    ],
    skipsHidden: unrestricted < 2 && !hasOption(args, '--hidden', '-.'),
    skipsIgnored: unrestricted < 1 && !args.some((arg) => arg.startsWith('--no-ignore')),
  });
};

const readGit: Reader = (args) => {
  const command = parseGitCommand(args);
  const { name, operands, paths = [] } = command;
  if (name === 'grep') {
    const rest = args.slice(args.indexOf('grep') + 1);
    const given = listInputs(rest, SEARCH_VALUES, GIVES_PATTERN);
    const skipsIgnored = !command.has('--no-index', '--no-exclude-standard');
    return hidesLines(rest) ? toReads(given) : toSearches(given, { globs: [], skipsHidden: false, skipsIgnored });
  }
  const shows = /^(?:show|diff|blame|cat-file)$/.test(name) || (name === 'log' && command.has('-p', '--patch'));
  if (!shows || command.has('--stat', '--name-only', '--name-status', '--quiet')) return [];
  // `HEAD:.env` is a file of a commit.
  return toReads([...operands, ...paths].map((operand) => operand.replace(/^[^:]*:/, '')));
};

const readAwk: Reader = (args) => toReads(listInputs(args, '-F -v -f', /^-f/));
const readQuery: Reader = (args) => toReads(listOperands(args).filter((arg, index) => index > 0 || /^[\w/]/.test(arg)));
const readSources: Reader = (args) =>
  toReads(listOperands(args, '-t').slice(0, hasOption(args, '-t', '--target-directory') ? undefined : -1));

const READERS: Readonly<Record<string, Reader>> = {
  grep: readGrep,
  egrep: readGrep,
  fgrep: readGrep,
  zgrep: readGrep,
  rg: readRipgrep,
  ag: readRipgrep,
  git: readGit,
  sed: (args) => toReads(listInputs(args, '-e -f --expression --file', /^-[ef]|^--(?:expression|file)/)),
  awk: readAwk,
  gawk: readAwk,
  perl: (args) => (hasOption(args, '-n', '-p') ? toReads(listInputs(args, '-e', /^-e$/)) : []),
  jq: readQuery,
  yq: readQuery,
  dd: (args) => toReads(args.flatMap((arg) => /^if=(.+)/s.exec(arg)?.[1] ?? [])),
  // Under another name, the content would be free to read.
  cp: readSources,
  mv: readSources,
};

/** Returns the files whose content a command shows or copies, judged by its arguments. */
export function listFilesReadByCommand(
  [program = '', ...args]: readonly string[],
  isInFile: boolean,
): readonly FileRead[] {
  const name = getProgramName(program);
  // The scripts of a project load their settings in this way, and print none of them.
  if (name === 'source' || name === '.') return isInFile ? [] : toReads(args.slice(0, 1));
  if (PRINTERS.test(name)) return toReads(listOperands(args));
  return Object.hasOwn(READERS, name) ? (READERS[name]?.(args) ?? []) : [];
}
