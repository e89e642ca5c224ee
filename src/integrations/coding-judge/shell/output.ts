import { posix } from 'node:path';
import { isSecretFile, isSecretVariable } from '../secrets.ts';
import {
  hasOption,
  listOperands,
  getOptionValue,
  getProgramName,
  countArgumentsBeforeOperands,
} from '../../../judge/shell/arguments.ts';
import type { Files } from './files.ts';
import { listPathPatternsPrintedByFind } from './find.ts';
import { hasPlaceholder, createPlaceholder, joinTexts, keepOnlyPlaceholders } from '../../../judge/shell/marks.ts';
import type { Scope } from './scope.ts';

const PROCESSES = createPlaceholder('output', 'ps');

/** Predicts the output of a program. Placeholders show the sources of unknown parts. */
export function predictOutput(words: readonly string[], input: string, scope: Scope, files: Files): string {
  const [program = '', ...args] = words;
  const name = getProgramName(program);
  const known = Object.hasOwn(APPROXIMATE_OUTPUTS_IF_KNOWN, name)
    ? APPROXIMATE_OUTPUTS_IF_KNOWN[name]?.(args, input, scope, files)
    : undefined;
  if (known !== undefined) return known;
  const secret = describePrintedSecret(name, args);
  if (secret !== undefined) return createPlaceholder('secret', secret);
  // The program may be a filter, whose output still contains secrets from its input.
  const kept = keepOnlyPlaceholders([input, ...args.filter((arg) => !/^https?:/.test(arg))].join(' '));
  return kept === '' ? createPlaceholder('output', name) : kept;
}

type PredictOutput = (args: readonly string[], input: string, scope: Scope, files: Files) => string | undefined;

const approximateFilterOutput: PredictOutput = (_args, input) => (input === '' ? undefined : input);

const APPROXIMATE_OUTPUTS_IF_KNOWN: Readonly<Record<string, PredictOutput | undefined>> = {
  echo: (args) => {
    const words = args.slice(args.findIndex((arg) => !/^-[neE]+$/.test(arg)));
    const text = joinTexts(words, (word, index) => (index === 0 ? word : ` ${word}`));
    return `${args.some((arg) => /^-\w*e/.test(arg)) ? unescapeText(text) : text}\n`;
  },
  printf: (args) => predictPrintfOutput(args[0] === '--' ? args.slice(1) : args),
  cat: predictCatOutput,
  bat: predictCatOutput,
  less: predictCatOutput,
  tac: predictCatOutput,
  pwd: (_args, _input, scope) => scope.folder,
  whoami: (_args, _input, scope) => scope.valueOfVariable('USER'),
  mktemp: () => '/tmp/tmp.new',
  dirname: (args) => args.map((path) => (hasPlaceholder(path) ? path : posix.dirname(path))).join('\n'),
  basename: (args) => (args[0] === undefined || hasPlaceholder(args[0]) ? undefined : posix.basename(args[0], args[1])),
  realpath: (args, _input, scope) =>
    listOperands(args)
      .map((path) => scope.resolvePath(path))
      .join('\n'),
  readlink: (args, _input, scope) =>
    listOperands(args)
      .map((path) => scope.resolvePath(path))
      .join('\n'),
  cygpath: (args) => listOperands(args, '-t').join('\n'),
  wslpath: (args) => listOperands(args).join('\n'),
  'xdg-user-dir': ([name = ''], _input, scope) => `${scope.valueOfVariable('HOME')}/${name}`,
  ps: (args) => (hasOption(args, '-p') ? undefined : PROCESSES),
  pgrep: predictProcessIds,
  pidof: predictProcessIds,
  seq: () => '1',
  date: () => '1',
  true: () => '',
  git: (args, _input, scope, files) => predictGitOutput(args, scope, files),
  ls: (args, _input, scope) => {
    const paths = listOperands(args);
    const toPatternPrintedByLs = (path: string): string => (hasOption(args, '-d') || /[*?[]/.test(path) ? path : '*');
    return paths.length === 0
      ? '*'
      : paths.map((path) => (path === scope.folder ? '*' : toPatternPrintedByLs(path))).join('\n');
  },
  find: (args, _input, scope) => listPathPatternsPrintedByFind(args, scope).join('\n'),
  fd: (args) => `./**/*${args.find((arg) => !arg.startsWith('-')) ?? ''}*`,
  env: (args) => (args.length === 0 ? createPlaceholder('secret', 'env') : undefined),
  printenv: ([name]) =>
    name === undefined
      ? createPlaceholder('secret', 'env')
      : createPlaceholder(isSecretVariable(name) ? 'secret' : 'env', name),
  base64: (args, input, scope, files) => {
    const text = input === '' ? (predictCatOutput(listOperands(args, '-w -b -i'), '', scope, files) ?? '') : input;
    if (!hasOption(args, '-d', '-D', '--decode')) return keepOnlyPlaceholders(text) || undefined;
    return hasPlaceholder(text) ? keepOnlyPlaceholders(text) : Buffer.from(text, 'base64').toString();
  },
  xxd: (args, input) => {
    if (!hasOption(args, '-r')) return undefined;
    return hasPlaceholder(input) || input === ''
      ? createPlaceholder('decoded', 'xxd')
      : Buffer.from(input.replaceAll(/\s/g, ''), 'hex').toString();
  },
  rev: (_args, input) =>
    input === '' || hasPlaceholder(input) ? undefined : input.trimEnd().split('').reverse().join(''),
  tr: approximateTrOutput,
  openssl: (args, input) =>
    hasOption(args, '-d') && !hasPlaceholder(input) ? createPlaceholder('decoded', 'openssl') : undefined,
  grep: approximateGrepOutput,
  egrep: approximateGrepOutput,
  rg: approximateGrepOutput,
  sort: approximateFilterOutput,
  uniq: approximateFilterOutput,
  head: (args, input, scope, files) => predictCatOutput(listOperands(args, '-n -c'), input, scope, files),
  tail: (args, input, scope, files) => predictCatOutput(listOperands(args, '-n -c'), input, scope, files),
  tee: approximateFilterOutput,
  sed: approximateFilterOutput,
  cut: approximateFilterOutput,
  awk: approximateFilterOutput,
  curl: createDownloadPlaceholder,
  wget: (args) =>
    /^(?:-|\/dev\/stdout)$/.test(getOptionValue(args, '-O', '--output-document') ?? '') ||
    args.some((arg) => /^-\w*O-$/.test(arg))
      ? createDownloadPlaceholder(args)
      : '',
  fetch: createDownloadPlaceholder,
  http: createDownloadPlaceholder,
};

function predictProcessIds(args: readonly string[]): string {
  return createPlaceholder(
    'output',
    hasOption(args, '-P', '-n') ? 'pgrep' : `pgrep:${listOperands(args, '-u').join(' ')}`,
  );
}

function createDownloadPlaceholder(args: readonly string[]): string {
  const url = args.find((arg) => /^https?:|^[\w.-]+\.[a-z]{2,}(?:\/|$)/i.test(arg));
  return createPlaceholder('network', url?.replace(/^https?:\/\/([^/?#]*).*$/s, '$1') ?? 'the network');
}

const MAX_FILES = 20;
const MAX_VALUES = 200;

/** Returns the text of the named files, or the input if none is named. */
function predictCatOutput(args: readonly string[], input: string, scope: Scope, files: Files): string | undefined {
  const paths = listOperands(args, '-n -c -l');
  if (paths.length === 0) return input;
  return paths
    .slice(0, MAX_FILES)
    .map((path) => {
      if (path === '-' || path === '/dev/stdin') return input;
      const full = scope.resolvePath(path);
      const read = files.read(full);
      if (read !== undefined && hasPlaceholder(read)) return read;
      return isSecretFile(full) ? createPlaceholder('secret', path) : (read ?? createPlaceholder('output', path));
    })
    .join('\n');
}

function predictGitOutput(args: readonly string[], scope: Scope, files: Files): string | undefined {
  const { project } = files;
  const at = countArgumentsBeforeOperands(args, '-C -c --git-dir --work-tree');
  const rest = args.slice(at + 1);
  const folder = scope.resolvePath(getOptionValue(args.slice(0, at), '-C') ?? '.');
  const root = folder === project || folder.startsWith(`${project}/`) ? project : folder;
  if (args[at] === 'rev-parse' && rest.includes('--show-toplevel')) return root;
  if (args[at] === 'rev-parse' && rest.includes('--git-common-dir'))
    return `${files.findMainCheckout(folder) ?? root}/.git`;
  if (args[at] === 'rev-parse' && hasOption(rest, '--git-dir', '--absolute-git-dir')) return `${root}/.git`;
  if (
    /^(?:branch --show-current|rev-parse --abbrev-ref HEAD|symbolic-ref --short HEAD)$/.test(args.slice(at).join(' '))
  )
    return 'HEAD';
  if (args[at] !== 'ls-files') return undefined;
  const paths = listOperands(rest, '-x -X --exclude');
  return paths.length === 0 ? './**' : paths.join('\n');
}

/** Narrows the patterns of a file list to the names that `grep` searches for. */
function approximateGrepOutput(args: readonly string[], input: string): string | undefined {
  if (input.trim() === PROCESSES && !hasOption(args, '-v')) return predictProcessIds(listOperands(args));
  if (input === '') return undefined;
  const [pattern = ''] = listOperands(args, '-e -m -A -B -C');
  if (hasOption(args, '-v', '--invert-match') || pattern === '.') return input;
  const name = pattern.replaceAll(/[^\w.-]/g, '');
  return input.replaceAll(/\*+(?=\n|$)/g, `*${name}*`);
}

function approximateTrOutput(args: readonly string[], input: string): string | undefined {
  if (input === '' || hasPlaceholder(input)) return undefined;
  const [from = '', to = ''] = args;
  if (/^-d$/.test(from))
    return input
      .split('')
      .filter((letter) => !to.includes(letter))
      .join('');
  // This form of `tr` is ROT13, which can hide a command.
  if (!/a-z/i.test(from) || !/[nN]-[zZ]/.test(to)) return input;
  return input.replaceAll(/[a-z]/gi, (letter) => {
    const start = letter <= 'Z' ? 65 : 97;
    return String.fromCodePoint(((letter.codePointAt(0)! - start + 13) % 26) + start);
  });
}

function predictPrintfOutput([format = '', ...values]: readonly string[]): string {
  const plain = unescapeText(format);
  const places = plain.match(/%(?!%)[-\d.]*[a-z]/gi)?.length ?? 0;
  if (places === 0) return plain;
  const lines: string[] = [];
  for (let index = 0; index === 0 || index < Math.min(values.length, MAX_VALUES); index += places) {
    let place = index;
    lines.push(
      plain.replaceAll(/%(?!%)[-\d.]*([a-z])/gi, (_found, type: string) => {
        const value = values[place++] ?? '';
        return type === 'b' ? unescapeText(value) : value;
      }),
    );
  }
  return joinTexts(lines, (line) => line);
}

function unescapeText(text: string): string {
  const letters: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r', '\\': '\\', '0': '' };
  return text.replaceAll(/\\(?:x([0-9a-fA-F]{1,2})|0?([0-7]{3})|([ntr\\0]))/g, (_found, hex, octal, letter) => {
    if (typeof hex === 'string') return String.fromCodePoint(Number.parseInt(hex, 16));
    if (typeof octal === 'string') return String.fromCodePoint(Number.parseInt(octal, 8));
    return letters[String(letter)] ?? '';
  });
}

/** Returns the source of the secret that a program prints, or undefined if it prints none. */
function describePrintedSecret(name: string, args: readonly string[]): string | undefined {
  const line = [name, ...args].join(' ');
  const found =
    /^(?:gh auth token|glab auth status -t|op (?:read|item get)|security find-\S+-password|pass (?:show )?\S|vault (?:read|kv get)|aws secretsmanager get-secret-value|aws ssm get-parameter.*--with-decryption|gcloud (?:secrets versions access|auth print-\S+-token)|kubectl get secrets?\b|doppler secrets|heroku config\b|gpg --export-secret-keys|az account get-access-token|aws configure (?:get|export-credentials)|git credential fill)/.exec(
      line,
    );
  if (found !== null) return found[0];
  if (/^(?:pg_dump|pg_dumpall|mysqldump|mongodump)$/.test(name)) return 'database-dump';
  return /^(?:gpg|gzip|zip|tar|xz|bzip2|jq|yq|strings|od|hexdump|uuencode|dd|sqlite3|plutil|cp)$/.test(name)
    ? args.find((arg) => isSecretFile(arg.replace(/^@/, '')))
    : undefined;
}

/**
 * Returns the files that a download, a copy or an archive creates, with a placeholder for the source of their content.
 */
export function listTaintedFiles(words: readonly string[], scope: Scope): readonly (readonly [string, string])[] {
  const [program = '', ...args] = words;
  const name = getProgramName(program);
  if (/^(?:cp|tar|zip|7z|gpg|openssl|base64|install)$/.test(name)) {
    const secret = args.find((arg) => isSecretFile(scope.resolvePath(arg)));
    const others = listOperands(args).filter((arg) => arg !== secret);
    return secret === undefined ? [] : others.map((path) => [path, createPlaceholder('secret', secret)] as const);
  }
  if (!/^(?:curl|wget)$/.test(name)) return [];
  const at = args.findIndex((arg) => /^(?:-\w*[oO]|--output|--output-document|--remote-name)$/.test(arg));
  const url = args.find((arg) => /^https?:/.test(arg)) ?? '';
  const isNamed = /o$|output/.test(args[at] ?? '') || name === 'wget';
  const file = at >= 0 && isNamed ? args[at + 1] : url.replace(/[?#].*$/s, '').replace(/^.*\//s, '');
  return file === undefined || file === '' || file === '-' ? [] : [[file, createDownloadPlaceholder(args)]];
}
