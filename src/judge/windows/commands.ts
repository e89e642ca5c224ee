/** An argument: as it is written, and the shell words for it, of which a list has several. */
export interface Argument {
  readonly text: string;
  readonly words: readonly string[];
}

interface Parameters {
  /** The operands, with the values of `-Path` first. */
  readonly paths: readonly string[];
  readonly isPiped: boolean;
  has(name: RegExp): boolean;
  get(name: RegExp): readonly string[];
}

const WITH_VALUE =
  /^-(?:path|literalpath|lp|filepath|childpath|destination|value|inputobject|filter|include|exclude|encoding|erroraction|ea|itemtype|name|id|depth|uri|method|body|infile|outfile|headers|contenttype|driveletter|filesystem|number|argumentlist|workingdirectory)$/i;
const FLAG = /^(?:-[a-z]+(?::\S*)?|\/\/?[a-z](?::\S*)?|(?:\/[a-z]){2,})$/i;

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
  [/^(?:get-content|gc|type|cat)$/, ({ paths }) => ['cat', ...paths]],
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

/** Returns the shell command with the same effect as a command of PowerShell or `cmd`. */
export function translateCommand(program: Argument, args: readonly Argument[], isPiped: boolean): string {
  const translate = TRANSLATIONS.find(([names]) => names.test(program.text.toLowerCase()))?.[1];
  if (translate === undefined) return [program, ...args].flatMap(({ words }) => words).join(' ');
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
  return translate({ paths: [...get(/^-(?:(?:literal|file)?path|lp)$/), ...operands], isPiped, has, get }).join(' ');
}
