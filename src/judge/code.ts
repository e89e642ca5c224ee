import { isSecretFile } from './secrets.ts';

/** A call in code and the shell command with the same effect. */
interface Translation {
  readonly pattern: RegExp;
  readonly command: (found: readonly (string | undefined)[]) => string;
}

const TEXT = String.raw`[rfbu]{0,2}(["'\`])((?:(?!\1)[^\\]|\\.)*)\1`;
const wrapInDoubleQuotes = (text = ''): string => `"${text.replaceAll('"', '\\"')}"`;

const TRANSLATIONS: readonly Translation[] = [
  {
    // shutil.rmtree("x"), fs.rmSync('x', …), FileUtils.rm_rf("x"), os.remove("x")
    pattern: new RegExp(
      String.raw`\b(?:rmtree|rmSync|rmdirSync|unlinkSync|rm_rf|rm_r|remove_entry|removeSync|emptyDirSync|removedirs|rimraf(?:\.sync)?|deleteDirectory|(?:os|fs|fsp|promises|File|Deno)\.(?:remove|unlink|rm|delete|rmdir)(?:Sync)?)\s*\(?\s*(?:\w+(?:\.\w+)*\()*` +
        TEXT,
      'g',
    ),
    command: ([, , path]) => `rm -rf ${quotePathKeepingTilde(path)}`,
  },
  {
    // shutil.rmtree(Path.home() / "x"), fs.rmSync(os.homedir())
    pattern:
      /\b(?:rmtree|rmSync|rm_rf|rimraf(?:\.sync)?|rm)\s*\(\s*(?:Path\.home\(\)|os\.homedir\(\)|Dir\.home|process\.env\.HOME|os\.environ\[.HOME.\]|os\.path\.expanduser\(["']~["']\))/g,
    command: () => 'rm -rf ~',
  },
  {
    // subprocess.run(["rm", "-rf", "x"]), spawnSync('rm', ['-rf', 'x']), execFileSync('git', […])
    pattern:
      /\b(?:run|call|check_call|check_output|Popen|spawn|spawnSync|execFile|execFileSync|execa|system|exec|execvp|execv|getoutput)\s*\(\s*(\[?\s*["'][^)]{0,2000})\)/g,
    command: ([, list]) => convertListLiteralToCommand(list ?? ''),
  },
  {
    // Ruby, Perl and PHP: system "x", `x`, %x(x); AppleScript: do shell script "x"
    pattern: new RegExp(
      String.raw`(?:\bsystem|\bexec|\bshell_exec|\bpassthru|\bqx|do shell script|execSync|\$)\s*\(?\s*` + TEXT,
      'g',
    ),
    command: ([, , script]) => script ?? '',
  },
  { pattern: /(?<![\w$.(,])`([^`]+)`/g, command: ([, script]) => script ?? '' },
];

/** Returns the shell commands that code starts, and commands with the same effect as its calls. Ignores variables. */
export function translateKnownCallsToShell(code: string, language: string): readonly string[] {
  const text = code.slice(0, 200_000);
  return TRANSLATIONS.flatMap(({ pattern, command }) =>
    // Only Ruby, Perl and PHP run text in backticks.
    pattern.source.startsWith('(?<![') && !/^(?:ruby|perl|php)$/.test(language)
      ? []
      : [...text.matchAll(pattern)].map((match) => command(match)).filter((each) => each.trim() !== ''),
  );
}

function convertListLiteralToCommand(list: string): string {
  const texts = [...list.matchAll(new RegExp(TEXT, 'g'))].map(([, , text = '']) => text);
  // A single string is a script. Several strings are a program with its arguments.
  return texts.length === 1 ? (texts[0] ?? '') : texts.map(wrapInDoubleQuotes).join(' ');
}

function quotePathKeepingTilde(path = ''): string {
  return path.startsWith('~') ? `~${wrapInDoubleQuotes(path.slice(1))}` : wrapInDoubleQuotes(path);
}

/** Returns the strings that code passes to functions that may run SQL. */
export function findPossibleSqlInCode(code: string): readonly string[] {
  const calls = /\b(?:execute|executescript|executemany|query|raw|\$executeRawUnsafe|\$executeRaw|exec|run)\s*\(?\s*/
    .source;
  return [...code.slice(0, 200_000).matchAll(new RegExp(calls + TEXT, 'gi'))].map(([, , text = '']) => text);
}

const SENDS =
  /\brequests\.(?:post|put|get|request)|\burlopen|\bhttpx\.|\bfetch\s*\(|\baxios|https?\.request|\bsocket\.|Net::HTTP|LWP::|curl_exec|Invoke-(?:WebRequest|RestMethod)/;

/** Returns the secret that code may send to another machine: a file, or the whole environment. */
export function describeSecretPossiblySent(code: string): string | undefined {
  const text = code.slice(0, 200_000);
  if (!SENDS.test(text) || /(?:localhost|127\.0\.0\.1)/.test(text)) return undefined;
  // Loading settings sends none of them, and a word such as "secret" is no file unless code opens it.
  const opened = new RegExp(
    String.raw`\b(?:open|read\w*|Path|createReadStream|file|file_get_contents|Get-Content)[ (]\s*(?:[\w.]+\()*${TEXT}`,
    'g',
  );
  const file = [...text.replaceAll(/^.*dotenv.*$/gm, '').matchAll(opened)]
    .map(([, , path = '']) => path)
    .find(isSecretFile);
  const all = /(?:json\.dumps|dict|str|JSON\.stringify)\s*\(\s*(?:dict\()?(?:os\.environ|process\.env)\s*\)/.exec(text);
  return file ?? (all === null ? undefined : 'the whole environment');
}
