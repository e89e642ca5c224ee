import {
  forEachChild,
  parse,
  type Assignment,
  type Command,
  type Function as ShellFunction,
  type ParsedScript,
  type Redirection,
  type SyntaxNode,
  type Word,
} from 'unbash';
import { listPassedFiles, setSources } from '../loss/sources.ts';
import { findWrappedCommands, findCarriedCommands, type NestedCommand } from './carriers.ts';
import { forgetTestsAfter, isForkBomb, selectCaseItems, simulateAfterTest, simulateChain } from './branches.ts';
import { applyCommandToScope } from './builtins.ts';
import { expandHereDocument, expandToText, expandWord, TooManyWords } from './expand.ts';
import type { Files } from './files.ts';
import { hasPlaceholder, joinTexts, limitText } from '../../../judge/shell/marks.ts';
import { listTaintedFiles, predictOutput } from './output.ts';
import { findPackageCommands } from './packages.ts';
import type { Scope } from './scope.ts';
import { readInterpreterCall } from './shells.ts';
import type { Visitor } from './visitor.ts';

const MAX_LENGTH = 400_000;
const MAX_HERE_DOCUMENTS = 100;
const MAX_DEPTH = 200;
const MAX_CALLERS = 30;
// Each caller keeps a copy of the words that it passes on.
const MAX_CALLERS_WORDS = 250_000;
// After this many commands, loops run only for their first and last value, and functions and files are read only once.
const THOROUGH_COMMANDS = 500;

class Unreadable extends Error {}

/** Simulates a shell script without running anything, and reports each program to a visitor. */
export class ScriptSimulator {
  /** The commands that have started the current one, such as `npm test`, the outermost first. */
  callers: readonly (readonly string[])[] = [];
  readonly #visitor: Visitor;
  readonly #files: Files;
  readonly #uncalled = new Map<ShellFunction, Scope>();
  readonly #followed = new Set<ShellFunction | string>();
  /** The script files and package scripts that are being read. */
  #sources: readonly string[] = [];
  #commands = 0;
  #depth = 0;
  #pipes = 0;

  constructor(visitor: Visitor, files: Files) {
    this.#visitor = visitor;
    this.#files = files;
  }

  /** Simulates a script and returns its output. */
  simulateScript(script: string, scope: Scope): string {
    const printed = this.#simulateStatements(script, scope, '', true);
    // A persistent shell could call these functions later. The map may grow during the loop.
    for (const [definition, inner] of this.callers.length === 0 ? this.#uncalled : []) {
      this.#attempt(() => this.#simulateNode(definition.body, inner, ''), true);
    }
    return printed;
  }

  /** Simulates a script, and continues after each statement that it cannot follow. */
  #simulateStatements(text: string, scope: Scope, input: string, isOwnText: boolean): string {
    return this.#attempt(() => {
      const { commands, errors = [] } = parseScript(text);
      for (const { message } of errors) this.#visitor.onSyntaxError(message);
      const simulate = (node: SyntaxNode): string =>
        forgetTestsAfter(scope, () => this.#simulateNode(node, scope, input));
      return joinTexts(commands, (each) => this.#attempt(() => simulate(each), isOwnText));
    }, isOwnText);
  }

  /** Runs a part of the simulation. Only text of the call itself is reported as unreadable, no file of the machine. */
  #attempt(simulate: () => string, isOwnText: boolean): string {
    const before = [this.callers, this.#sources, this.#depth] as const;
    try {
      return simulate();
    } catch (error) {
      const why = describeUnreadable(error);
      if (isOwnText) this.#visitor.onUnreadablePart(why);
      [this.callers, this.#sources, this.#depth] = before;
      return '';
    }
  }

  /** Returns whether to read a function or a file, which a long simulation does only once. */
  #shouldFollow(part: ShellFunction | string): boolean {
    const isNew = !this.#followed.has(part);
    this.#followed.add(part);
    return isNew || this.#commands <= THOROUGH_COMMANDS;
  }

  #simulateLoop(values: readonly string[], simulateBody: (value: string) => string): string {
    return joinTexts(values, (value, index) =>
      this.#commands <= THOROUGH_COMMANDS || index === 0 || index === values.length - 1 ? simulateBody(value) : '',
    );
  }

  #simulateNode(node: SyntaxNode, scope: Scope, input: string): string {
    if (this.#depth > MAX_DEPTH)
      throw new Unreadable(`the command is nested in more than ${MAX_DEPTH} levels; split the command`);
    this.#depth += 1;
    const printed = scope.effects.switches.track(node, () => this.#simulateNodeByType(node, scope, input));
    this.#depth -= 1;
    return printed;
  }

  #simulateNodes(nodes: readonly SyntaxNode[], scope: Scope, input: string): string {
    return joinTexts(nodes, (node) => this.#simulateNode(node, scope, input));
  }

  #simulateNodeByType(node: SyntaxNode, scope: Scope, input: string): string {
    switch (node.type) {
      case 'Script':
        for (const { message } of node.errors ?? []) this.#visitor.onSyntaxError(message);
        return this.#simulateNodes(node.commands, scope, input);
      case 'CompoundList': {
        // The body of an `if`, a `case` or a loop may not run.
        const before = scope.possibleFolders;
        const printed = this.#simulateNodes(node.commands, scope, input);
        scope.mayHaveStayedIn(before);
        return printed;
      }
      case 'Statement':
        return this.#simulateNode(node.command, node.background === true ? scope.fork() : scope, input);
      case 'AndOr':
        return simulateChain(node, scope, (command) => this.#simulateNode(command, scope, input));
      case 'Pipeline': {
        const isAlone = node.commands.length === 1;
        let given = input;
        const firstRead = scope.effects.read.length;
        const start = scope.effects.switches.latest;
        for (const command of node.commands) {
          scope.effects.switches.doubtSince(start);
          const own = isAlone ? scope : scope.fork();
          own.piped = listPassedFiles(scope, firstRead);
          given = this.#simulateNode(command, own, given);
        }
        return given;
      }
      case 'Command':
        return this.#simulateCommand(node, scope, input);
      case 'Redirected': {
        const firstRead = scope.effects.read.length;
        const given = this.#readRedirectedInput(node.redirects, scope, input);
        const printed = this.#simulateNode(node.command, scope, given);
        return this.#reportRedirectedOutput(node.redirects, printed, scope, firstRead);
      }
      case 'Subshell':
        return this.#simulateNode(node.body, scope.fork(), input);
      case 'BraceGroup':
        return this.#simulateNode(node.body, scope, input);
      case 'If': {
        const simulate = (nodes: readonly SyntaxNode[]): string => this.#simulateNodes(nodes, scope, input);
        const rest = [...node.elif.flatMap(({ clause, then }) => [clause, then]), ...(node.else ? [node.else] : [])];
        return limitText(
          simulate([node.clause]) +
            simulateAfterTest(node.clause, true, scope, () => simulate([node.then])) +
            simulateAfterTest(node.clause, false, scope, () => simulate(rest)),
        );
      }
      case 'For':
      case 'Select': {
        const values = node.wordlist?.flatMap((word) => expandWord(word, scope, this.#substitution));
        return this.#simulateLoop(values ?? scope.args.slice(1), (value) => {
          scope.variables.set(node.name.value, value);
          return this.#simulateNode(node.body, scope, input);
        });
      }
      case 'ArithmeticFor':
        return this.#simulateNode(node.body, scope, input);
      case 'While': {
        // `while read` runs its body once for each line.
        const lines = input === '' ? [''] : input.split('\n').filter((line) => line !== '');
        return this.#simulateLoop(lines, (line) => this.#simulateNodes([node.clause, node.body], scope, line));
      }
      case 'Case':
        return joinTexts(selectCaseItems(node, scope, this.#substitution), ({ body }) =>
          this.#simulateNode(body, scope, input),
        );
      case 'Function':
        if (isForkBomb(node)) this.#visitor.onForkBomb?.();
        scope.functions.set(node.name.value, node);
        if (this.#sources.length === 0) this.#uncalled.set(node, scope.fork());
        return '';
      case 'Coproc':
        return this.#simulateNode(node.body, scope.fork(), input);
      default:
        this.#simulateTest(node, scope);
        return '';
    }
  }

  /** Simulates the commands inside a test such as `[[ … ]]`. Variables in it count as checked. */
  #simulateTest(node: SyntaxNode, scope: Scope): void {
    const markCheckedVariables = (child: SyntaxNode): void => {
      if (child.type === 'SimpleExpansion') scope.checked.add(child.text.slice(1));
      if (child.type === 'ParameterExpansion') scope.checked.add(child.parameter);
      if (child.type === 'Word' && child.parts === undefined) scope.effects.tested.add(scope.resolvePath(child.value));
      if (child.type === 'Script') this.#simulateNode(child, scope.fork(), '');
      else forEachChild(child, markCheckedVariables);
    };
    forEachChild(node, markCheckedVariables);
  }

  #simulateCommand({ name, prefix, args, redirects }: Command, scope: Scope, input: string): string {
    this.#commands += 1;
    const firstRead = scope.effects.read.length;
    const assignments = prefix.flatMap((each) => (each.type === 'Assignment' ? [each] : []));
    const variables = assignments.map((each) => [each.name, this.#expandAssignedValue(each, scope)] as const);
    const given = this.#readRedirectedInput(redirects, scope, input);
    if (name === undefined) {
      for (const [variable, value] of variables) scope.variables.set(variable, limitText(value));
      return this.#reportRedirectedOutput(redirects, '', scope, firstRead);
    }
    let length = 0;
    const words = [name, ...args].flatMap((word) =>
      (length > MAX_LENGTH ? [] : this.#expandArgument(word, scope)).filter(
        (each) => (length += each.length + 1) <= MAX_LENGTH,
      ),
    );
    const printed = scope.withVariables(variables, () => {
      const exported = variables.map(([variable, value]) => `${variable}=${value}`);
      if (exported.length > 0) this.#reportProgram(['export', ...exported], '', scope, false);
      return words.length === 0 ? '' : this.#simulateProgram(words, scope, given);
    });
    return this.#reportRedirectedOutput(redirects, printed, scope, firstRead);
  }

  #expandArgument(word: Word | Assignment, scope: Scope): readonly string[] {
    if (word.type === 'Word') return expandWord(word, scope, this.#substitution);
    return [`${word.name}=${this.#expandAssignedValue(word, scope)}`];
  }

  #expandAssignedValue({ value, name, append }: Assignment, scope: Scope): string {
    const text =
      value.type === 'Word'
        ? expandToText(value, scope, this.#substitution)
        : value.elements.flatMap((element) => expandWord(element, scope, this.#substitution)).join(' ');
    return append === true && scope.hasStoredVariable(name)
      ? `${scope.valueOfVariable(name)}${value.type === 'Word' ? '' : ' '}${text}`
      : text;
  }

  /** Simulates one program and returns its output. */
  #simulateProgram(written: readonly string[], scope: Scope, input: string): string {
    const [program = '', ...args] = written;
    const definition = scope.functions.get(program);
    if (definition !== undefined) {
      this.#uncalled.delete(definition);
      if (!this.#shouldFollow(definition)) return '';
      // A function changes the folder and the variables of its caller.
      const { args: callersArgs } = scope;
      scope.functions.delete(program);
      scope.args = [program, ...args];
      const printed = this.#simulateNode(definition.body, scope, input);
      scope.args = callersArgs;
      scope.functions.set(program, definition);
      return printed;
    }
    const alias = scope.aliases.get(program);
    if (alias !== undefined) {
      const inner = scope.fork();
      inner.aliases.delete(program);
      return this.#simulateNode(parseScript([alias, ...args].join(' ')), inner, input);
    }
    applyCommandToScope(program, args, scope, input);
    const words = foldProgramName(written, scope);
    const call = readInterpreterCall(words, input, scope, this.#files);
    const carried = call ?? [
      ...findWrappedCommands(words, input, scope),
      ...findCarriedCommands(words, input, scope),
      ...findPackageCommands(words, scope, this.#files),
    ];
    this.#reportProgram(written, input, scope, carried.length > 0);
    const printed = joinTexts(carried, (each) =>
      this.#simulateCarriedCommand(written, each, scope, each.input ?? input),
    );
    this.#rememberDownloadsAndSecretCopies(words, scope);
    return carried.length > 0 && !/^(?:export|trap)$/.test(program)
      ? printed
      : limitText(predictOutput(words, input, scope, this.#files));
  }

  #reportProgram(writtenWords: readonly string[], input: string, scope: Scope, isCarrier: boolean): void {
    this.#visitor.onProgram({
      words: foldProgramName(writtenWords, scope),
      writtenWords,
      input,
      scope,
      isCarrier,
      getWrittenText: (path) => this.#files.getWrittenText(scope.resolvePath(path)),
    });
  }

  #simulateCarriedCommand(caller: readonly string[], carried: NestedCommand, scope: Scope, input: string): string {
    const { callers } = this;
    if (callers.length >= MAX_CALLERS)
      throw new Unreadable(`the programs call each other in more than ${MAX_CALLERS} levels; split the command`);
    if (callers.reduce((sum, words) => sum + words.length, 0) > MAX_CALLERS_WORDS)
      throw new Unreadable(`the programs pass on more than ${MAX_CALLERS_WORDS} words; split the command`);
    const { switches } = scope.effects;
    const start = switches.latest;
    this.callers = [...callers, caller];
    const printed = this.#simulateCarriedCommandInScope(carried, scope, input);
    this.callers = callers;
    // A caller such as `find -exec` can succeed although its command fails.
    switches.doubtSince(start);
    return printed;
  }

  #simulateCarriedCommandInScope(carried: NestedCommand, scope: Scope, input: string): string {
    const isSame = carried.place === undefined && carried.folder === undefined && carried.args === undefined;
    const inner = isSame && carried.script !== undefined && carried.variables === undefined ? scope : scope.fork();
    if (carried.place !== undefined) inner.place = carried.place;
    if (carried.folder !== undefined) inner.folder = inner.resolvePath(carried.folder);
    if (carried.args !== undefined) inner.args = carried.args;
    if (carried.stopsAtUnset === true) inner.stopsAtUnset = true;
    for (const [name, value] of carried.variables ?? []) inner.variables.set(name, value);
    if (carried.code !== undefined) this.#visitor.onCode(carried.code.language, carried.code.text, inner);
    if (carried.script !== undefined && carried.source !== undefined)
      return this.#simulateFile(carried.script, carried.source, inner, input);
    if (carried.script !== undefined) return this.#simulateNode(parseScript(carried.script), inner, input);
    return carried.words === undefined ? '' : this.#simulateProgram(carried.words, inner, input);
  }

  #simulateFile(script: string, source: NonNullable<NestedCommand['source']>, scope: Scope, input: string): string {
    const id = [source.file, source.name].join('#');
    const sources = this.#sources;
    if (sources.includes(id) || !this.#shouldFollow(id)) return '';
    this.#sources = [...sources, id];
    const isOwnText = this.#files.getWrittenText(source.file) !== undefined;
    const { isInFile } = scope;
    scope.isInFile = !isOwnText;
    scope.variables.set('BASH_SOURCE', source.file);
    const printed = this.#simulateStatements(script, scope, input, isOwnText);
    scope.isInFile = isInFile;
    this.#sources = sources;
    return printed;
  }

  /** Remembers files that a program writes, in case the script runs or sends them later. */
  #rememberDownloadsAndSecretCopies(words: readonly string[], scope: Scope): void {
    for (const [path, text] of listTaintedFiles(words, scope)) this.#files.write(scope.resolvePath(path), text);
  }

  /** Returns the standard input after `<`, `<<` and `<<<`. */
  #readRedirectedInput(redirects: readonly Redirection[], scope: Scope, input: string): string {
    let given = input;
    for (const redirect of redirects) {
      if (redirect.type === 'HereDoc') {
        if (redirect.closing === undefined)
          this.#visitor.onSyntaxError('a here-document is not closed; add its delimiter on a separate line');
        const { text, parts } = redirect.body;
        given = parts === undefined ? text : expandHereDocument(parts, scope, this.#substitution);
      } else if (redirect.type === 'HereString') given = expandToText(redirect.target, scope, this.#substitution);
      else if (redirect.operator === '<') {
        const path = scope.resolvePath(expandToText(redirect.target, scope, this.#substitution));
        this.#visitor.onFileRead?.(path);
        given = predictOutput(['cat', path], '', scope, this.#files);
      }
    }
    return given;
  }

  /** Reports output that is redirected to files, and returns the rest. */
  #reportRedirectedOutput(redirects: readonly Redirection[], printed: string, scope: Scope, firstRead: number): string {
    let rest = printed;
    for (const redirect of redirects) {
      if (redirect.type !== 'Redirect' || !redirect.operator.includes('>')) continue;
      const target = expandToText(redirect.target, scope, this.#substitution);
      if (target === '' || (redirect.operator.includes('&') && /^(?:\d+|-)$/.test(target))) continue;
      const isErrors = redirect.descriptor?.type === 'FileDescriptor' && redirect.descriptor.value === 2;
      const appends = redirect.operator.includes('>>');
      const path = scope.resolvePath(target);
      const content = isErrors ? '' : rest;
      this.#visitor.onFileWrite({ path: target, appends, content, scope });
      this.#files.write(path, limitText(appends ? (this.#files.getWrittenText(path) ?? '') + content : content));
      if (!isErrors) setSources(path, listPassedFiles(scope, firstRead), appends, scope);
      if (!isErrors) rest = '';
    }
    return rest;
  }

  readonly #substitution = {
    captureOutput: (script: ParsedScript | undefined, scope: Scope): string =>
      script === undefined ? '' : this.#simulateNode(script, scope.fork(), ''),
    simulateIntoVirtualFile: (script: ParsedScript | undefined, scope: Scope): string => {
      const path = `/dev/fd/${(this.#pipes += 1) + 10}`;
      this.#files.write(path, this.#substitution.captureOutput(script, scope));
      return path;
    },
  };
}

/** Returns a command with its program in lower case, if the platform finds the program under any case. */
function foldProgramName(words: readonly string[], { platform }: Scope): readonly string[] {
  if (platform !== 'windows' && platform !== 'macos') return words;
  const [program = '', ...args] = words;
  // A script keeps its name, because the judge may have to find it among the files that the call has written.
  const isInstalled = /^[\w-]+(?:\.(?:exe|cmd))?$|\.exe$/i.test(program) && !hasPlaceholder(program);
  return isInstalled ? [program.toLowerCase(), ...args] : words;
}

function parseScript(text: string): ParsedScript {
  if (text.length > MAX_LENGTH)
    throw new Unreadable(`the script has more than ${MAX_LENGTH} characters; split the script`);
  // The parser's memory grows with the square of their number.
  if (text.split('\n').some((line) => line.split('<<').length > MAX_HERE_DOCUMENTS))
    throw new Unreadable(`a line has ${MAX_HERE_DOCUMENTS} or more here-documents; split the script`);
  return parse(text);
}

/** Returns why a simulation has ended early. Throws other errors again. */
function describeUnreadable(error: unknown): string {
  if (error instanceof Unreadable) return error.message;
  if (error instanceof TooManyWords) return 'the braces in the command expand to too many words; split the command';
  if (error instanceof RangeError) return 'the command is nested too deeply or expands too far; split the command';
  throw error;
}
