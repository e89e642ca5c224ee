import { isTranslated, listsFiles, translateCommand, type Argument, type PipeInput } from './commands.ts';
import { toVariableName, translateMethod, translateText, translateVariable } from './values.ts';

export type WindowsShell = 'powershell' | 'cmd';

interface Token extends Argument {
  /** The shell script for `{ … }`. */
  readonly block?: string;
}

const KEYWORDS =
  /^(?:if|elseif|else|while|do|until|for|switch|try|catch|finally|function|param|begin|process|end|return)$/i;

interface Translation {
  /** A POSIX shell script with the same effects, without the conditions. */
  readonly script: string;
  /** The commands that have another name in `script`, as they were written. */
  readonly renamed: readonly (readonly string[])[];
}

/** Translates a script of PowerShell or `cmd`. */
export function translateWindowsScript(text: string, shell: WindowsShell): Translation {
  const translator = new Translator(text, shell);
  const script = translator.readScript('');
  return { script, renamed: translator.renamed };
}

class Translator {
  readonly renamed: (readonly string[])[] = [];
  readonly #text: string;
  readonly #isCmd: boolean;
  #at = 0;

  constructor(text: string, shell: WindowsShell) {
    this.#text = text;
    this.#isCmd = shell === 'cmd';
  }

  /** Reads statements up to a closing bracket. */
  readScript(end: string): string {
    let script = '';
    let input: PipeInput = 'nothing';
    while (this.#at < this.#text.length) {
      const tokens = this.#readTokens();
      this.#noteRenamed(tokens);
      script += translateStatement(tokens, input, this.#isCmd) || ':';
      const separator = this.#take(/\|\||&&|[^]/y)?.[0] ?? '';
      if (separator === end) break;
      if (separator === '|') {
        input = listsFiles(tokens[0]?.text ?? '', input) ? 'files' : 'text';
        this.#take(/\s*/y);
        script += ' | ';
      } else {
        input = 'nothing';
        script += separator === '&&' ? ' && ' : '\n';
      }
    }
    return script.endsWith('| ') || script.endsWith('&& ') ? `${script}:` : script;
  }

  #noteRenamed(tokens: readonly Token[]): void {
    const command = tokens[1]?.text === '=' ? tokens.slice(2) : tokens;
    if (!isTranslated(command[0]?.text ?? '')) return;
    this.renamed.push(command.map(({ text }) => text.replace(/^(["'])(.*)\1$/s, '$2').replaceAll('\\', '/')));
  }

  #take(pattern: RegExp): RegExpExecArray | undefined {
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#text) ?? undefined;
    if (found !== undefined) this.#at = pattern.lastIndex;
    return found;
  }

  #readTokens(): readonly Token[] {
    const tokens: Token[] = [];
    for (;;) {
      this.#take(this.#isCmd ? /(?:[ \t\r@(]|\^\r?\n)*/y : /(?:[ \t\r]|`\r?\n|<#[^]*?#>|#.*|&(?!&))*/y);
      const start = this.#at;
      if (/^[;|&\n)}]?$/.test(this.#text.charAt(start))) return tokens;
      const operator = this.#take(/[\d*]?>&\d|[\d*]?>>?|\+?=(?!\S*=)/y)?.[0];
      if (operator !== undefined) tokens.push({ text: operator, words: [operator.replace('*', '')] });
      else if (this.#take(/@?\{/y) !== undefined) tokens.push({ text: '{', words: [], block: this.readScript('}') });
      else tokens.push({ words: this.#readList(), text: this.#text.slice(start, this.#at) });
      if (this.#at === start) this.#at += 1;
    }
  }

  #readList(): readonly string[] {
    const words = [this.#readWord()];
    while (this.#take(/[ \t]*,\s*/y) !== undefined) words.push(this.#readWord());
    return words.filter((word) => word !== '');
  }

  #readWord(): string {
    // PowerShell ends a word that starts with a quote at the next one, even after a backslash.
    if (!this.#isCmd && this.#take(/"(?=[^"`$]*\\"[^\s"])/y) !== undefined) return this.#readQuoted(/"/y);
    let word = this.#take(/["']?~(?=[\\/\s"';]|$)/y)?.[0] ?? '';
    const isQuoted = word.length > 1;
    if (isQuoted)
      word = word.startsWith('"') ? this.#readQuoted(/"/y) : translateText(this.#take(/([^']*)'?/y)?.[1] ?? '');
    else if (word !== '') word = "''";
    if (word !== '') word = `"$HOME"${word}`;
    for (let part = this.#readPart(); part !== undefined; part = this.#readPart()) word += part;
    return word;
  }

  #readPart(): string | undefined {
    if (this.#take(/"/y) !== undefined) return this.#readQuoted(/"/y);
    if (this.#isCmd) return this.#readValue() ?? this.#readText(/[^\s"&|<>%),;]+|%/y);
    const literal = this.#take(/@'([^]*?)\n'@|'((?:[^']|'')*)'/y);
    if (literal !== undefined) return translateText((literal[1] ?? literal[2] ?? '').replaceAll("''", "'"));
    if (this.#take(/@"/y) !== undefined) return this.#readQuoted(/\n"@/y);
    const method = this.#take(/(\[[\w.]+\]::\w+|\.\w+)\(\s*/y)?.[1];
    if (method !== undefined) {
      const args = this.#readList();
      this.readScript(')');
      const command = translateMethod(method, args);
      return command === undefined ? '"${result:?}"' : `"$( ${command} )"`;
    }
    if (this.#take(/@?\(/y) !== undefined) return this.#readSubexpression();
    const value = this.#readValue();
    if (value !== undefined) this.#take(/\.(?:FullName|Path|ProviderPath)\b/iy);
    // `$dir=1` is an assignment, and `--name=1` one word.
    if (value !== undefined && /^\+?=/.test(this.#text.slice(this.#at, this.#at + 2))) return value;
    const isAssigned =
      /\$[\w:]+$/.test(this.#text.slice(Math.max(0, this.#at - 50), this.#at)) && this.#text.charAt(this.#at) === '=';
    return value ?? (isAssigned ? undefined : this.#readText(/`[^\r\n]|[^\s"'`$;|&(){},>]+|\$/y));
  }

  #readText(pattern: RegExp): string | undefined {
    const text = this.#take(pattern)?.[0];
    return text === undefined ? undefined : translateText(text.replace(/^`/, ''));
  }

  #readQuoted(end: RegExp): string {
    let word = "''";
    while (this.#at < this.#text.length && this.#take(end) === undefined)
      word += this.#readValue() ?? this.#readText(/`[^]|[^"`$%\n]+|[^]/y) ?? '';
    return word;
  }

  #readValue(): string | undefined {
    if (this.#isCmd) {
      const name = this.#take(/%(\w+)%/y)?.[1];
      return name === undefined ? undefined : translateVariable(`env:${name}`);
    }
    if (this.#take(/\$\(/y) !== undefined) return this.#readSubexpression();
    const found = this.#take(/\$(?:\{((?:\w+:)?\w+)\}|((?:\w+:)?\w+))/y);
    return found === undefined ? undefined : translateVariable(found[1] ?? found[2] ?? '');
  }

  #readSubexpression(): string {
    const script = this.readScript(')');
    this.#take(/\.(?:FullName|Path|ProviderPath|Content)\b/iy);
    return `"$( ${script}\n)"`;
  }
}

function translateStatement(tokens: readonly Token[], input: PipeInput, isCmd: boolean): string {
  const [first, second, ...rest] = tokens;
  if (first === undefined) return '';
  const blocks = tokens.flatMap(({ block }) => (block === undefined ? [] : [`${block}\n`])).join('') || ':\n';
  const variable = /^(?:\[[\w.[\]]+\])?\$([\w:]+)$/.exec(first.text)?.[1];
  if (variable !== undefined && /^\+?=$/.test(second?.text ?? '')) {
    // PowerShell refuses to change $HOME, and continues with the real home folder.
    const name = variable.toLowerCase() === 'home' ? 'refused' : toVariableName(variable);
    return `${name}="$( ${translateStatement(rest, 'nothing', isCmd) || ':'}\n)"`;
  }
  if (isCmd && /^set$/i.test(first.text))
    return `export ${tokens
      .slice(1)
      .flatMap(({ words }) => words)
      .join('')
      .replace(/\w+(?==)/, (name) => name.toUpperCase())}`;
  if (isCmd && /^(?:if|not|call|start)$/i.test(first.text)) return translateStatement(tokens.slice(1), input, isCmd);
  if (isCmd && /^exist$/i.test(first.text)) return translateStatement(rest, input, isCmd);
  if (/^(?:foreach|foreach-object|%)$/i.test(first.text)) {
    // The head `($dir in LIST)` has become a substitution that prints its words.
    const [, name = '_', list] = /^"\$\( printf \S+ "\$\{(\w+)\}" in ([^]*)\)"$/.exec(second?.words[0] ?? '') ?? [];
    const loop = `while read -r ${name}; do ${blocks}done`;
    return list === undefined
      ? loop
      : `{ ${/^[A-Z]\w+-\w+ /.test(list) ? ':' : String.raw`printf '%s\n'`} ${list}} | ${loop}`;
  }
  if (KEYWORDS.test(first.text) || first.block !== undefined)
    return `{ : ${tokens.flatMap(({ words }) => words).join(' ')}\n${blocks}}`;
  const redirect = tokens.findIndex(({ text }) => /^[\d*]?>/.test(text));
  const args = tokens.slice(1, redirect < 1 ? undefined : redirect);
  const redirects = redirect < 1 ? [] : tokens.slice(redirect).flatMap(({ words }) => words);
  // A value by itself is printed. A quoted program has arguments.
  const isValue = /^[$([@\d]/.test(first.text) || (/^["']/.test(first.text) && /^\+?$/.test(args[0]?.text ?? ''));
  const words = [first, ...args]
    .flatMap((each) => each.words)
    .join(' ')
    .replaceAll(" '+' ", '');
  const command = isValue ? `printf '%s\\n' ${words}` : translateCommand(first, args, input);
  return [command, ...redirects].join(' ');
}
