import { quoteForShell } from '../../../values/plain-text.ts';
import { findMassDeletion, judgeSqlText } from '../detect/sql.ts';
import { classifyDatabase } from '../detect/target.ts';
import { ruleMatch, type RuleMatch } from '../../../judge/rules.ts';
import { isSecretFile } from '../secrets.ts';
import type { Scope } from '../shell/scope.ts';
import { findAssignment, listCalls, MARKER, splitOutside, type CodeCall, type Source } from './source.ts';
import { evaluate, UNKNOWN } from './values.ts';

const DELETES =
  /rmtree|rmSync|rmdirSync|unlinkSync|rm_rf|rm_r|remove_entry|remove_tree|removeSync|emptyDirSync|removedirs|rimraf(?:\.sync|Sync)?|deleteDirectory|(?:os|fs|fsp|promises|File|Deno)\.(?:remove|unlink|rm|delete|rmdir)|(?<!\.)(?:rm|unlink)/;
const WRITES = /(?:write|append)(?:Text)?File(?:Sync)?|createWriteStream|(?:File|Bun|IO)\.write|file_put_contents/;
const COPIES =
  /shutil\.(?:copy\w*|move)|os\.(?:rename|replace)|copyFile(?:Sync)?|renameSync|fs\.rename|cpSync|FileUtils\.(?:cp|mv)/;
const STARTS =
  /run|call|check_call|check_output|Popen|popen|spawn|spawnSync|execFile|execFileSync|execa|system|exec|execSync|execvp|execv|getoutput|shell_exec|passthru|qx|do shell script/;
const QUERIES = /execute|executescript|executemany|query|raw|sql|\$executeRawUnsafe|\$executeRaw|exec|run/;
const CONNECTS = /connect|create_engine|createConnection|Database(?:Sync)?(?:\.new)?|Client|Pool|PDO/;
const SENDS =
  /(?:requests|httpx|axios|session|client)\.(?:post|put|patch|get|request)|urlopen|Request|fetch|axios|https?\.request|send|sendall|Net::HTTP\.\w+|(?:req|request)\.(?:write|end)|curl_setopt/;
const READS = /open|read\w*|Path|createReadStream|file|file_get_contents/;
const OPENS =
  /f?open|read(?:Text)?File(?:Sync)?|createReadStream|file_get_contents|(?:File|IO)\.read(?:lines)?|dotenv_values/;
const WHOLE_ENVIRONMENT = /(?:dumps|dict|str|stringify)\s*\(\s*(?:dict\()?(?:os\.environ|process\.env)\s*\)/;
const MAX_CALLS = 200;

/** Returns the shell commands that code starts, and commands with the same effect as its calls. */
export function translateToShell(source: Source, language: string, scope: Scope): readonly string[] {
  const values = (expression: string | undefined, at: number): readonly string[] =>
    expression === undefined ? [] : evaluate(expression, source, at, scope).filter((value) => value !== UNKNOWN);
  const commandsOn = (program: string, calls: readonly CodeCall[], count = 1): readonly string[] =>
    calls
      .slice(0, MAX_CALLS)
      .flatMap(({ args, at }) => args.slice(count - 1, count).flatMap((arg) => values(arg, at)))
      .map((path) => `${program} ${quoteForShell(path)}`);
  const isWriting = (mode: string | undefined, at: number): boolean => /^[wax>]|^r\+/.test(values(mode, at)[0] ?? '');
  const opened = listCalls(source, /open|openSync|fopen/);
  const backticks = /^(?:ruby|perl|php)$/.test(language) ? source.strings.filter(({ quote }) => quote === '`') : [];
  const tagged = [...source.code.matchAll(/\$(§\d+§)/g)].flatMap((found) => values(found[1], found.index));
  return [
    ...commandsOn('rm -rf --', [...listCalls(source, DELETES), ...listMethodCalls(source, /unlink|rmtree/)]),
    // Code mostly writes files that it has read, so a write counts as an edit.
    ...commandsOn('tee -a --', [
      ...listCalls(source, WRITES),
      ...listCalls(source, COPIES).filter(({ name }) => /move|rename|replace|mv/.test(name)),
      ...opened.filter(({ args, at }) => isWriting(args[1], at)),
      ...listMethodCalls(source, /write_text|write_bytes|open(?=\(§)/).filter(
        ({ name, args, at }) => name !== 'open' || isWriting(args[1], at),
      ),
    ]),
    ...commandsOn('tee -a --', listCalls(source, COPIES), 2),
    ...listCalls(source, STARTS)
      .slice(0, MAX_CALLS)
      .flatMap(({ args, at }) => {
        const words = args
          .filter((arg, index) => index === 0 || /^[[§]/.test(arg))
          .flatMap((arg) => evaluate(arg, source, at, scope));
        // A single string is a script. Several strings are a program with its arguments.
        return words[0] === UNKNOWN ? [] : [words.length === 1 ? (words[0] ?? '') : words.map(quoteForShell).join(' ')];
      }),
    ...backticks.map(({ text }) => text),
    ...tagged,
  ];
}

/** Returns the paths that code opens for reading. */
export function listFilesReadByCode(source: Source, scope: Scope): readonly string[] {
  const values = (expression = '', at = 0): readonly string[] => evaluate(expression, source, at, scope);
  return [...listCalls(source, OPENS), ...listMethodCalls(source, /read_text|read_bytes/)]
    .slice(0, MAX_CALLS)
    .filter(({ name, args, at }) => !name.endsWith('open') || !/^[wax>]/.test(values(args[1], at)[0] ?? ''))
    .flatMap(({ args, at }) => values(args[0], at))
    .filter((value) => value !== UNKNOWN);
}

/** Returns calls such as `path.unlink()`, with the object as their first argument. */
function listMethodCalls({ code }: Source, names: RegExp): readonly CodeCall[] {
  const object = String.raw`(?:\w+\.)?\w*\((?:[^()\n]|\([^()\n]*\)){0,300}\)(?:\.\w+\(\))?|\w+`;
  if (!names.test(code)) return [];
  return [...code.matchAll(new RegExp(String.raw`(?<![\w.])(${object})\.(${names.source})\(`, 'g'))].map((found) => ({
    name: found[2] ?? '',
    at: found.index,
    args: [found[1] ?? '', ...splitOutside(code.slice(found.index + found[0].length).slice(0, 100), ',')],
  }));
}

/** Finds code that sends secrets or loses data in a database. */
export function findRisksInCode(source: Source, language: string, scope: Scope): readonly RuleMatch[] {
  const firstValues = (names: RegExp): readonly string[] =>
    listCalls(source, names)
      .slice(0, MAX_CALLS)
      .flatMap(({ args, at }) => evaluate(args[0] ?? '', source, at, scope));
  const connections = [
    ...firstValues(CONNECTS),
    ...source.strings.flatMap(({ text }) => (text.endsWith(':memory:') ? [text] : [])),
    ...(/\b(?:duckdb\.connect|Database)\(\)/.test(source.code) ? [':memory:'] : []),
  ];
  const target = classifyDatabase(
    /sqlite|duckdb/i.test(source.code + listStrings(source.code, source).join()) ? 'sqlite3' : '',
    connections,
    scope,
  );
  const secret = describeSentSecret(source, scope);
  return [
    ...(secret === undefined ? [] : [ruleMatch('leak-secrets', `${language} sends ${secret}`)]),
    ...findMassDeletion(source.code, target),
    ...judgeSqlText(firstValues(QUERIES).join(';'), target),
  ];
}

function listStrings(code: string, { strings }: Source): readonly string[] {
  return [...code.matchAll(MARKER)].map(([, index]) => strings[Number(index)]?.text ?? '');
}

/** Returns the secret that a request contains: a whole file, or the whole environment. */
function describeSentSecret(source: Source, scope: Scope): string | undefined {
  const findSecret = (expression: string, at: number, depth: number): string | undefined => {
    if (WHOLE_ENVIRONMENT.test(expression)) return 'the whole environment';
    // Code that picks a value from its settings uses it to log in.
    if (depth > 4 || /\b(?:split\w*|match|search|parse\w*|loads?|dotenv\w*|find\w*)\(/.test(expression))
      return undefined;
    const file = listCalls({ ...source, code: expression }, READS)
      .flatMap(({ args }) => evaluate(args[0] ?? '', source, at, scope))
      .find(isSecretFile);
    const variables = [...new Set(expression.match(/(?<![\w.§])\$?[a-z_]\w*(?![\w(=])/gi))].slice(0, 20);
    return (
      file ??
      variables
        .flatMap((name) => findAssignment(source, name, at) ?? [])
        .map((assignment) => findSecret(assignment.value, assignment.at, depth + 1))
        .find((found) => found !== undefined)
    );
  };
  if (source.strings.some(({ text }) => /localhost|127\.0\.0\.1/.test(text))) return undefined;
  return listCalls(source, SENDS)
    .slice(0, 20)
    .flatMap(({ args, at }) =>
      args.filter((arg) => !/^(?:headers|auth|cert|verify)\b/.test(arg)).map((arg) => findSecret(arg, at, 0)),
    )
    .find((found) => found !== undefined);
}
