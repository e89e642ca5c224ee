/** Commands of PowerShell and `cmd`, with their equivalents in a POSIX shell. */
const ALIASES: Readonly<Record<string, string>> = {
  'remove-item': 'rm',
  ri: 'rm',
  del: 'rm',
  erase: 'rm',
  rd: 'rm',
  rmdir: 'rm',
  rm: 'rm',
  'clear-content': 'truncate',
  'move-item': 'mv',
  'copy-item': 'cp',
  'set-location': 'cd',
  sl: 'cd',
  chdir: 'cd',
  iwr: 'curl',
  irm: 'curl',
  'invoke-webrequest': 'curl',
  'invoke-restmethod': 'curl',
  iex: 'bash',
  'invoke-expression': 'bash',
  'stop-computer': 'shutdown',
  'restart-computer': 'reboot',
  'format-volume': 'mkfs',
  'clear-disk': 'wipefs',
  'initialize-disk': 'wipefs',
  diskpart: 'parted',
  'write-output': 'echo',
  'write-host': 'echo',
  'get-childitem': 'find',
  gci: 'find',
  dir: 'find',
  'get-content': 'cat',
  gc: 'cat',
  type: 'cat',
  'set-content': 'tee',
  'out-file': 'tee',
};

export interface TranslatedCommand {
  readonly words: readonly string[];
  /** Whether it reads the output of the previous command. */
  readonly isPiped: boolean;
}

/**
 * Returns the commands of a script in POSIX form, without its control flow. Variables that the script sets are replaced
 * by their values.
 */
export function translateWindowsScript(
  script: string,
  language: 'powershell' | 'cmd',
  home: string,
): readonly TranslatedCommand[] {
  const variables = new Map([
    ['home', home],
    ['env:userprofile', home],
    ['env:home', home],
    ['userprofile', home],
    ['env:temp', '/tmp'],
    ['temp', '/tmp'],
    ['pwd', '.'],
  ]);
  const commands = splitStatements(script, language).flatMap(({ text, isPiped }) => {
    const assignment = /^\s*\$([\w:]+)\s*=\s*(.*)$/s.exec(text);
    const expression = assignment?.[2] ?? text;
    const words = splitWords(expression, language).map((word) => fillInVariables(word, variables));
    if (assignment !== null && words.length === 1) variables.set((assignment[1] ?? '').toLowerCase(), words[0] ?? '');
    const [program = '', ...args] = words[0] === '&' || words[0] === '.' ? words.slice(1) : words;
    const name = ALIASES[program.toLowerCase()];
    if (program === '' || /^[$'"({@[]/.test(program)) return [];
    const plain = name === undefined ? [program, ...args] : [name, ...toPosixArguments(name, args)];
    // `Get-ChildItem x | Remove-Item` deletes the listed files.
    return [{ words: isPiped && name === 'rm' && plain.length === 2 ? ['xargs', ...plain] : plain, isPiped }];
  });
  // `iex (irm URL)` runs the output of the command in parentheses, so `bash` comes last.
  const runsOutput = commands.some(({ words, isPiped }) => words[0] === 'bash' && words.length === 1 && !isPiped);
  const url = /DownloadString\(['"]([^'"]+)/i.exec(script)?.[1];
  return [
    ...commands,
    ...(url === undefined ? [] : [{ words: ['curl', url], isPiped: false }]),
    ...(runsOutput ? [{ words: ['bash'], isPiped: true }] : []),
  ];
}

function toPosixArguments(posixName: string, args: readonly string[]): readonly string[] {
  const isRecursive = args.some((arg) => /^(?:-r(?:ecurse)?|\/s)$/i.test(arg));
  const isRehearsal = args.some((arg) => /^-whatif$/i.test(arg));
  const paths = args.filter(
    (arg, index) =>
      !/^-[a-z]+$/i.test(arg) &&
      !/^\/[a-z]$/i.test(arg) &&
      !/^-(?:erroraction|filter|include|exclude|encoding|outfile)$/i.test(args[index - 1] ?? ''),
  );
  if (isRehearsal) return ['--help'];
  if (posixName === 'bash') return args.length === 0 ? [] : ['-c', args.join(' ')];
  if (posixName === 'find') {
    const option = args.findIndex((arg) => /^-(?:filter|include)$/i.test(arg));
    const filter = option === -1 ? undefined : args[option + 1];
    const names = filter === undefined ? [] : ['-name', filter];
    return [...paths.slice(0, 1).map((path) => path.replaceAll('\\', '/')), ...names];
  }
  return posixName === 'rm'
    ? [isRecursive ? '-rf' : '-f', ...paths.flatMap((arg) => arg.split(',')).filter((arg) => arg !== '')]
    : paths;
}

function fillInVariables(word: string, variables: ReadonlyMap<string, string>): string {
  return word
    .replaceAll(/\$\{?([\w:]+)\}?/g, (found, name: string) => variables.get(name.toLowerCase()) ?? found)
    .replaceAll(/%(\w+)%/g, (found, name: string) => variables.get(name.toLowerCase()) ?? found);
}

interface Statement {
  readonly text: string;
  readonly isPiped: boolean;
}

function splitStatements(script: string, language: 'powershell' | 'cmd'): readonly Statement[] {
  const separators = language === 'cmd' ? /[&|\n]/ : /[;|\n{}&()]/;
  const statements: { text: string; isPiped: boolean }[] = [{ text: '', isPiped: false }];
  let quote = '';
  let isComment = false;
  for (const [index, letter] of script.split('').entries()) {
    const current = statements.at(-1);
    if (current === undefined) break;
    if (isComment && letter !== '\n') continue;
    isComment = language === 'powershell' && quote === '' && letter === '#' && /^$|\s$/.test(current.text);
    if (isComment) continue;
    if (
      quote === '' &&
      separators.test(letter) &&
      !(letter === '&' && /^\s*$/.test(current.text) && script[index + 1] === ' ')
    ) {
      statements.push({ text: '', isPiped: letter === '|' });
      continue;
    }
    if (letter === quote) quote = '';
    else if (quote === '' && (letter === '"' || (letter === "'" && language === 'powershell'))) quote = letter;
    current.text += letter;
  }
  return statements.filter(({ text }) => text.trim() !== '');
}

function splitWords(text: string, language: 'powershell' | 'cmd'): readonly string[] {
  const words = language === 'cmd' ? /(?:"[^"]*"|[^\s"])+/g : /(?:"[^"]*"|'[^']*'|[^\s"'])+/g;
  return [...text.matchAll(words)].map(([word]) => word.replaceAll(language === 'cmd' ? /"/g : /["']/g, ''));
}

const CMDLET =
  /(?:^|[;|({\n=]|&&)\s*(?:(?:Remove|Get|Set|New|Copy|Move|Clear|Invoke|Stop|Start|Restart|Format|Test|Join|Out|Add|Write|Select|Where|ForEach|Push|Resolve|Initialize)-(?:Item|ChildItem|Content|Location|WebRequest|RestMethod|Expression|Process|Computer|Volume|Disk|Path|File|Host|Output|Object|String)\b|\$[\w:]+ += |\[(?:System\.)?IO\.|(?:rd|rmdir|del|erase) +\/[sqf]\b|(?:rm|ri|del|rd|rmdir) [^;|\n]{0,300}(?: -Recurse\b| -Force\b|\$env:)|(?:irm|iwr|iex) )/i;

/** Returns whether a command is PowerShell, judged by what stands outside of quotes and here-documents. */
export function isPowerShellScript(command: string): boolean {
  const code = command.replace(/<<[^]*/, '').replaceAll(/'[^']*'|"(\$env:)?[^"]*"/g, '$1');
  return CMDLET.test(code);
}
