import { forEachChild, type Case, type Function as ShellFunction, type SyntaxNode, type Word } from 'unbash';
import { toGlobRegExpSource } from '../../../values/glob.ts';
import { expandToText, type Substitution } from './expand.ts';
import { hasPlaceholder, listRuntimePlaceholders, joinTexts } from '../../../judge/shell/marks.ts';
import type { Scope } from './scope.ts';

/**
 * Returns the branches of `case` that may run. In a script file, these are the ones for its arguments: `./db.sh status`
 * does not run the branch `reset`.
 */
export function selectCaseItems({ word, items }: Case, scope: Scope, substitution: Substitution): Case['items'] {
  const value = expandToText(word, scope, substitution);
  const args = scope.args.slice(1);
  const isAbsent = listRuntimePlaceholders(value).some(({ name }) => /^\d$/.test(name));
  const isArgument = isAbsent || args.includes(value) || (args.length === 0 && !hasPlaceholder(value));
  if (!scope.isInFile || !isArgument || args.some(hasPlaceholder)) return items;
  const selected = [isAbsent ? '' : value, ...args].map((text) =>
    items.find(({ pattern }) =>
      pattern.some((each) =>
        new RegExp(`^${toGlobRegExpSource(expandToText(each, scope, substitution))}$`, 's').test(text),
      ),
    ),
  );
  return items.filter((item) => selected.includes(item));
}

/** Returns whether a function starts itself in the background, as `:(){ :|:& };:` does. */
export function isForkBomb({ name, body }: ShellFunction): boolean {
  const startsItself = (node: SyntaxNode, isBackground: boolean): boolean => {
    if (node.type === 'Command') return isBackground && node.name?.value === name.value;
    if (node.type === 'If' || node.type === 'AndOr') return false;
    let found = false;
    forEachChild(node, (child) => {
      found ||= startsItself(child, isBackground || (node.type === 'Statement' && node.background === true));
    });
    return found;
  };
  return startsItself(body, false);
}

/** A test whether a file exists, such as `[ ! -f .env ]`. */
interface FileTest {
  readonly file: Word;
  readonly isNegated: boolean;
}

const EXISTS = /^-[efs]$/;

/**
 * Simulates commands that run only after a test has succeeded, or only after it has failed. If that result means that a
 * file exists, the test does not protect the file from them.
 */
export function simulateAfterTest(
  test: SyntaxNode | undefined,
  hasSucceeded: boolean,
  scope: Scope,
  simulate: () => string,
): string {
  const found = readFileTest(test);
  if (found === undefined || found.isNegated === hasSucceeded) return simulate();
  const path = scope.resolvePath(found.file.value);
  const wasTested = scope.effects.tested.delete(path);
  const printed = simulate();
  if (wasTested) scope.effects.tested.add(path);
  return printed;
}

/** Simulates commands that are joined by `&&` and `||`. */
export function simulateChain(
  { commands, operators }: Extract<SyntaxNode, { type: 'AndOr' }>,
  scope: Scope,
  simulateCommand: (command: SyntaxNode) => string,
): string {
  const { switches } = scope.effects;
  const start = switches.latest;
  const visited = new Set<string>();
  const printed = joinTexts(commands, (command, index) => {
    const operator = operators[index - 1];
    // In `a || b && c`, b runs after a failure, and c may run without b.
    if (operator === '||' || operators[index - 2] === '||') {
      switches.doubtSince(start);
      scope.mayHaveStayedIn([...visited]);
    }
    if (index > 0) for (const folder of scope.possibleFolders) visited.add(folder);

    const simulate = (): string => simulateCommand(command);
    const isGuarded = index > 0 && operator === operators[0];
    return isGuarded ? simulateAfterTest(commands[0], operator === '&&', scope, simulate) : simulate();
  });
  scope.mayHaveStayedIn([...visited]);
  return printed;
}

/** Simulates a statement. Its tests protect no file from later ones, as in `test -f .env; cp .env.example .env`. */
export function forgetTestsAfter({ effects: { tested } }: Scope, simulate: () => string): string {
  const earlier = new Set(tested);
  const printed = simulate();
  for (const path of tested) if (!earlier.has(path)) tested.delete(path);
  return printed;
}

function readFileTest(node: SyntaxNode | undefined, isNegated = false): FileTest | undefined {
  switch (node?.type) {
    case 'CompoundList':
      return readFileTest(node.commands.at(-1), isNegated);
    case 'Statement':
      return readFileTest(node.command, isNegated);
    case 'Pipeline':
      return readFileTest(node.commands.at(-1), isNegated !== node.prefixes.some(({ type }) => type === 'Negation'));
    case 'TestCommand':
      return readFileTest(node.expression, isNegated);
    case 'TestNot':
      return readFileTest(node.operand, !isNegated);
    case 'TestUnary':
      return EXISTS.test(node.operator) ? { file: node.operand, isNegated } : undefined;
    case 'Command': {
      const words = node.args.flatMap((arg) => (arg.type === 'Word' ? [arg] : []));
      const hasNot = words[0]?.value === '!';
      const [operator, file] = words.slice(hasNot ? 1 : 0);
      const isTest = /^(?:test|\[)$/.test(node.name?.value ?? '') && EXISTS.test(operator?.value ?? '');
      return isTest && file !== undefined ? { file, isNegated: isNegated !== hasNot } : undefined;
    }
    default:
      return undefined;
  }
}
