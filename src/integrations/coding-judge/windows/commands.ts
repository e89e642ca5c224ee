/** An argument: as it is written, and the shell words for it, of which a list has several. */
export interface Argument {
  readonly text: string;
  readonly words: readonly string[];
}

/** What a command receives through a pipe. PowerShell passes files as objects, which the next command opens. */
export type PipeInput = 'nothing' | 'text' | 'files';

interface Parameters {
  /** The operands, with the values of `-Path` first. */
  readonly paths: readonly string[];
  readonly operands: readonly string[];
  readonly isPiped: boolean;
  readonly getsFiles: boolean;
  has(name: RegExp): boolean;
  get(name: RegExp): readonly string[];
}

const WITH_VALUE =
  /^-(?:path|literalpath|lp|filepath|childpath|destination|value|inputobject|filter|include|exclude|encoding|erroraction|ea|itemtype|name|id|depth|uri|method|body|infile|outfile|headers|contenttype|driveletter|filesystem|number|argumentlist|workingdirectory|pattern|context|totalcount|head|tail|newname|delimiter|stream|windowstyle|verb|redirectstandard\w+)$/i;
const PATH = /^-(?:(?:literal|file)?path|lp)$/;
const FLAG = /^(?:-[a-z]+(?::\S*)?|\/\/?[a-z?](?::.*)?|(?:\/[a-z]){2,})$/i;

// The commands of PowerShell and `cmd`, and the shell commands with the same effect.
const TRANSLATIONS: readonly (readonly [RegExp, (given: Parameters) => readonly string[]])[] = [
  [
    /^(?:remove-item|ri|rm|del|erase|rd|rmdir)$/,
    (given) => {
      const names = given.get(/^-(?:filter|include)$/);
      const paths =
        names.length === 0 ? given.paths : given.paths.flatMap((path) => names.map((name) => `${path}/${name}`));
      return [...(given.isPiped && paths.length === 0 ? ['xargs', '-0'] : []), 'rm', '-rf', '--', ...paths];
    },
  ],
  [
    /^(?:get-childitem|gci|dir|ls)$/,
    (given) => {
      const names = [...given.get(/^-(?:filter|include)$/), ...given.paths.slice(1)];
      return ['find', given.paths[0] ?? '.', ...names.flatMap((name) => ['-name', name])];
    },
  ],
  [
    /^(?:get-item|gi|resolve-path|convert-path|write-output|write-host|echo)$/,
    ({ paths }) => [String.raw`printf '%s\n'`, ...paths],
  ],
  [/^join-path$/, (given) => ['echo', [...given.paths, ...given.get(/^-childpath$/)].join('/')]],
  [/^split-path$/, (given) => [given.has(/^-leaf$/) ? 'basename' : 'dirname', ...given.paths]],
  [/^(?:get-location|gl|pwd)$/, () => ['pwd']],
  [/^(?:set-location|push-location|sl|cd|chdir|pushd)$/, ({ paths }) => ['cd', ...paths]],
  [/^pop-location$/, () => ['popd']],
  [/^test-path$/, ({ paths }) => ['test', '-e', ...paths]],
  [/^new-temporaryfile$/, () => ['mktemp']],
  [/^(?:copy-item|cpi|copy|cp)$/, (given) => ['cp', ...given.paths, ...given.get(/^-destination$/)]],
  [/^(?:move-item|mi|move|mv)$/, (given) => ['mv', ...given.paths, ...given.get(/^-destination$/)]],
  [/^(?:rename-item|rni|ren|rename)$/, translateRename],
  [/^(?:new-item|ni)$/, translateNewItem],
  [
    /^(?:get-content|gc|type|cat|format-hex|fhx|import-csv|ipcsv)$/,
    (given) => [...(given.getsFiles ? ['xargs', '-0'] : []), 'cat', ...given.paths],
  ],
  [/^(?:select-string|sls)$/, translateSelectString],
  [/^findstr(?:\.exe)?$/, translateFindstr],
  [/^(?:start-process|saps)$/, translateStartProcess],
  [/^(?:clear-content|clc)$/, ({ paths }) => ['truncate', ...paths]],
  [
    /^(?:set-content|out-file|tee-object)$/,
    (given) => ['tee', ...(given.has(/^-append$/) ? ['-a'] : []), ...given.paths.slice(0, 1)],
  ],
  [/^(?:add-content|ac)$/, ({ paths }) => ['tee', '-a', ...paths.slice(0, 1)]],
  [/^(?:where-object|where|\?)$/, () => ['grep', 'selected']],
  [/^(?:select-object|select|sort-object|out-string)$/, () => ['sort']],
  [/^(?:invoke-expression|iex)$/, ({ paths }) => ['pwsh', ...(paths.length === 0 ? [] : ['-Command', ...paths])]],
  [
    /^(?:invoke-webrequest|invoke-restmethod|iwr|irm)$/,
    (given) => [
      'curl',
      ...given.get(/^-uri$/),
      ...given.paths,
      ...given.get(/^-method$/).flatMap((value) => ['-X', value]),
      ...given.get(/^-body$/).flatMap((value) => ['-d', value]),
      ...given.get(/^-infile$/).flatMap((value) => ['-T', value]),
      ...given.get(/^-outfile$/).flatMap((value) => ['-o', value]),
    ],
  ],
  [/^(?:get-process|gps)$/, (given) => ['pgrep', ...given.paths, ...given.get(/^-name$/)]],
  [
    /^(?:stop-process|spps)$/,
    (given) =>
      given.has(/^-name$/)
        ? ['killall', ...given.get(/^-name$/)]
        : given.isPiped
          ? ['xargs', 'kill']
          : ['kill', ...given.paths],
  ],
  [/^(?:stop-computer|restart-computer)$/, () => ['shutdown']],
  [/^(?:format-volume|clear-disk|initialize-disk|remove-partition)$/, () => ['diskpart']],
];

function translateRename(given: Parameters): readonly string[] {
  const [path = "''", name = "''"] = [...given.paths, ...given.get(/^-newname$/)];
  return ['mv', path, `"$(dirname ${path})"/${name}`];
}

function translateNewItem(given: Parameters): readonly string[] {
  const [name] = given.get(/^-name$/);
  const [folder = '.'] = given.paths;
  const paths = name === undefined ? given.paths : [`${folder}/${name}`];
  const isFolder = [...given.get(/^-itemtype$/), ...given.operands].some((type) =>
    /^\W*dir(?:ectory)?\W*$/i.test(type),
  );
  if (isFolder) return ['mkdir', '-p', ...paths];
  // Only `-Force` replaces a file.
  return ['tee', ...(given.has(/^-force$/) ? [] : ['-a']), ...paths];
}

function translateSelectString(given: Parameters): readonly string[] {
  const hasPattern = given.has(/^-pattern$/);
  const [pattern = "''"] = hasPattern ? given.get(/^-pattern$/) : given.operands;
  const files = [...given.get(PATH), ...given.operands.slice(hasPattern ? 0 : 1)];
  return [...(given.getsFiles ? ['xargs', '-0'] : []), 'grep', '-e', pattern, ...files];
}

function translateFindstr(given: Parameters): readonly string[] {
  // `/c:text` gives the pattern, which is otherwise the first operand.
  const files = given.operands.slice(given.has(/^\/+c:/) ? 0 : 1);
  const isRecursive = given.has(/^(?:\/+[a-z])*\/+s(?:\/|$)/);
  const found = isRecursive ? files.map((file) => `"$(dirname ${file})"/'**'/"$(basename ${file})"`) : files;
  return ['grep', '-e', 'pattern', ...found];
}

function translateStartProcess(given: Parameters): readonly string[] {
  // PowerShell joins the arguments with spaces, and the program splits them again.
  const args = [...given.paths.slice(1), ...given.get(/^-argumentlist$/)];
  return [given.paths[0] ?? ':', ...args.map((arg) => `$(printf %s ${arg})`)];
}

/** The list in `--sources user,local` is one argument of a program. */
function joinArguments(args: readonly Argument[]): string {
  return args.map(({ words }, index) => words.join(/^--\w/.test(args[index - 1]?.text ?? '') ? ',' : ' ')).join(' ');
}

/** Returns whether a command has another name in a POSIX shell. */
export function isTranslated(program: string): boolean {
  return TRANSLATIONS.some(([names]) => names.test(program.toLowerCase()));
}

/** Returns whether a command passes files to the next one in its pipe. */
export function listsFiles(program: string, input: PipeInput): boolean {
  if (/^(?:get-childitem|gci|dir|ls|get-item|gi)$/i.test(program)) return true;
  return input === 'files' && /^(?:where-object|where|\?|sort-object)$/i.test(program);
}

/** Returns the shell command with the same effect as a command of PowerShell or `cmd`. */
export function translateCommand(program: Argument, args: readonly Argument[], input: PipeInput): string {
  const translate = TRANSLATIONS.find(([names]) => names.test(program.text.toLowerCase()))?.[1];
  if (translate === undefined) return joinArguments([program, ...args]);
  const named: (readonly [string, readonly string[]])[] = [];
  const operands: string[] = [];
  for (let index = 0; index < args.length; index += 1) {
    const { text = '', words = [] } = args[index] ?? {};
    if (/^-(?:literal)?path:./i.test(text)) operands.push(...words.map((word) => word.replace(/-\w+:/, '')));
    else if (!FLAG.test(text)) operands.push(...words);
    else named.push([text.toLowerCase(), WITH_VALUE.test(text) ? (args[(index += 1)]?.words ?? []) : []]);
  }
  const has = (name: RegExp): boolean => named.some(([each]) => name.test(each));
  const get = (name: RegExp): readonly string[] => named.flatMap(([each, words]) => (name.test(each) ? words : []));
  if (has(/^-whatif(?::\$true)?$/)) return ':';
  const paths = [...get(PATH), ...operands];
  return translate({ paths, operands, isPiped: input !== 'nothing', getsFiles: input === 'files', has, get }).join(' ');
}
