import { isSecretFile } from '../secrets.ts';
import { getProgramName, countArgumentsBeforeOperands } from '../../../judge/shell/arguments.ts';
import type { NestedCommand } from './carriers.ts';
import { hasPlaceholder } from '../../../judge/shell/marks.ts';
import { predictOutput } from './output.ts';
import type { Files } from './files.ts';
import type { Scope } from './scope.ts';

const SHELLS = /^(?:sh|bash|zsh|dash|ksh|ash|fish|rbash)$/;
const LANGUAGES: Readonly<Record<string, string>> = {
  python: 'python',
  py: 'python',
  pypy: 'python',
  node: 'javascript',
  nodejs: 'javascript',
  deno: 'javascript',
  bun: 'javascript',
  tsx: 'javascript',
  'ts-node': 'javascript',
  ruby: 'ruby',
  perl: 'perl',
  php: 'php',
  osascript: 'applescript',
  irb: 'ruby',
};

const EXTENSIONS: readonly (readonly [RegExp, string])[] = [
  [/\.[cm]?[jt]sx?$/i, 'javascript'],
  [/\.py$/i, 'python'],
  [/\.rb$/i, 'ruby'],
  [/\.pl$/i, 'perl'],
  [/\.php$/i, 'php'],
];

// Other options may come first, as in `python -uc`.
const CODE_OPTIONS: Readonly<Record<string, RegExp>> = {
  python: /^-[bBdEiIOPqsSuv]*c$/,
  php: /^-r$/,
  javascript: /^(?:-e|--eval|-p|--print|-pe)$/,
  perl: /^-[0-9alnpstwW]*[eE]$/,
};

/**
 * Returns the script or the code that a shell or an interpreter runs. Returns undefined for other programs, and if the
 * text is unknown.
 */
export function readInterpreterCall(
  words: readonly string[],
  input: string,
  scope: Scope,
  files: Files,
): readonly NestedCommand[] | undefined {
  const [program = '', ...args] = words;
  const name = getProgramName(program);
  if (SHELLS.test(name)) return readScriptOfShellCall(name, args, input, scope, files);
  if (program === '.' || name === 'source') {
    // The variables of the file remain, but values from a file of secrets must stay placeholders.
    const isShared = args.length === 1 && !isSecretFile(args[0] ?? '');
    return readScriptFile(args, scope, files)?.map(({ args: own, ...read }) =>
      isShared || own === undefined ? read : { ...read, args: own },
    );
  }
  if (/^(?:cmd|powershell|pwsh)$/i.test(name)) return readWindowsShellCode(name.toLowerCase(), args, input);
  const language = LANGUAGES[name.replace(/[\d.]+$/, '')];
  if (typeof language === 'string') return readCode(language, args, input, scope, files);
  // `./x.sh` is read if the file exists.
  return /[./]/.test(program) && !/^https?:/.test(program) ? readProgramFile(words, scope, files) : undefined;
}

/** Reads the file in `./x.sh`. In `bun x.ts` and `uv run x.py`, it is a program in another language. */
function readProgramFile(words: readonly string[], scope: Scope, files: Files): readonly NestedCommand[] | undefined {
  const [file = ''] = words;
  const script = readScriptFile(words, scope, files, true);
  const [, language] = EXTENSIONS.find(([extension]) => extension.test(file)) ?? [];
  if (language === undefined || script?.[0]?.script?.startsWith('#!') === true) return script;
  const text = files.getWrittenText(scope.resolvePath(file));
  if (text === undefined) return undefined;
  // A shell that starts such a file itself reads it as a script, whatever its name.
  return [{ code: { language, text } }, ...(/^\.{0,2}\//.test(file) ? (script ?? []) : [])];
}

function readScriptOfShellCall(
  name: string,
  args: readonly string[],
  input: string,
  scope: Scope,
  files: Files,
): readonly NestedCommand[] | undefined {
  if (args.some((arg) => /^(?:-n|--version|--help)$/.test(arg))) return undefined;
  const at = countArgumentsBeforeOperands(args, '-o +o -O --rcfile --init-file -euo -eo -uo -euxo -exo -xeuo');
  const options = args.slice(0, at);
  const stopsAtUnset = options.some((arg) => /^-\w*u/.test(arg));
  const rest = args.slice(at);
  if (options.some((arg) => /^-\w*c\w*$/.test(arg))) {
    const [script, ...others] = rest[0] === '--' ? rest.slice(1) : rest;
    return script === undefined ? undefined : [{ script, args: others.length === 0 ? [name] : others, stopsAtUnset }];
  }
  if (rest.length > 0 && !options.some((arg) => /^-\w*s/.test(arg)) && rest[0] !== '-')
    return readScriptFile(rest, scope, files);
  return input === '' ? undefined : [{ script: input, args: [name, ...rest], stopsAtUnset, input: '' }];
}

function readScriptFile(
  words: readonly string[],
  scope: Scope,
  files: Files,
  isProgram = false,
): readonly NestedCommand[] | undefined {
  const [file] = words;
  if (file === undefined) return undefined;
  if (hasPlaceholder(file)) return isProgram ? undefined : [{ script: file }];
  const script = files.read(scope.resolvePath(file));
  if (script === undefined || (isProgram && /^#!(?!.*\b(?:ba|z|da|k)?sh\b)/.test(script))) return undefined;
  // A binary is not a script.
  return script.includes('\0') ? undefined : [{ script, args: words, source: { file: scope.resolvePath(file) } }];
}

function joinForCmd(args: readonly string[]): string {
  // cmd drops the quotes around its first argument, unless that is the path of a program.
  const isQuoted = (arg: string, index: number): boolean =>
    args.length > 1 && /\s/.test(arg) && !(index === 0 && /^\w+ /.test(arg));
  return args.map((arg, index) => (isQuoted(arg, index) ? `"${arg}"` : arg)).join(' ');
}

function readWindowsShellCode(
  name: string,
  args: readonly string[],
  input: string,
): readonly NestedCommand[] | undefined {
  if (name === 'cmd') {
    const at = args.findIndex((arg) => /^\/\/?[ck]$/i.test(arg));
    return at < 0 ? undefined : [{ code: { language: 'cmd', text: joinForCmd(args.slice(at + 1)) } }];
  }
  const encoded = args.findIndex((arg) => /^-e(?:nc|ncodedcommand|c)?$/i.test(arg));
  if (encoded >= 0) {
    const text = args[encoded + 1] ?? '';
    return [{ code: { language: 'powershell', text: Buffer.from(text, 'base64').toString('utf16le') } }];
  }
  const at = args.findIndex((arg) => /^-c(?:ommand)?$/i.test(arg));
  const text =
    at >= 0
      ? args.slice(at + 1).join(' ')
      : args.some((arg) => /^-f(?:ile)?$/i.test(arg))
        ? ''
        : args.filter((arg) => !arg.startsWith('-')).join(' ');
  return text === '' && input === ''
    ? undefined
    : [{ code: { language: 'powershell', text: text === '' || text === '-' ? input : text } }];
}

function findInlineCode(language: string, args: readonly string[]): string | undefined {
  const option = CODE_OPTIONS[language] ?? /^-[a-z]*e$/;
  const at = args.findIndex((arg) => option.test(arg) || arg.startsWith('--eval='));
  if (at >= 0) return /^--eval=(.*)/s.exec(args[at] ?? '')?.[1] ?? args[at + 1];
  return /^-[ce](.*[\s(].*)/s.exec(args[0] ?? '')?.[1];
}

function readCode(
  language: string,
  args: readonly string[],
  input: string,
  scope: Scope,
  files: Files,
): readonly NestedCommand[] | undefined {
  if (language === 'python' && args[0] === '-m') return undefined;
  const given = args[0] === 'eval' ? args[1] : findInlineCode(language, args);
  if (given !== undefined) return [{ code: { language, text: given } }];
  const valued = '-W -X -r --require --import --loader -I';
  const rest = args.slice(countArgumentsBeforeOperands(args, valued));
  const file = rest[0] === 'run' ? rest[1 + countArgumentsBeforeOperands(rest.slice(1), valued)] : rest[0];
  if (/^https?:/.test(file ?? ''))
    return [{ code: { language, text: predictOutput(['curl', file ?? ''], '', scope, files) } }];
  if (file === undefined || file === '-') return input === '' ? undefined : [{ code: { language, text: input } }];
  // Of programs in files, only those that the call itself has written or downloaded are judged.
  const text = files.getWrittenText(scope.resolvePath(file));
  if (text !== undefined) return [{ code: { language, text } }];
  // `node node_modules/.bin/prisma migrate reset` runs the program of that name.
  const isInstalled = language === 'javascript' && /(?:^|\/)(?:node_modules|bin)\//.test(file);
  return isInstalled
    ? [{ words: [getProgramName(file).replace(/\.[cm]?js$/, ''), ...args.slice(args.indexOf(file) + 1)] }]
    : undefined;
}
