import type { ParameterExpansionPart, Word } from 'unbash';
import { toGlobRegExpSource } from '../../../values/glob.ts';
import { hasPlaceholder, createPlaceholder } from '../../../judge/shell/marks.ts';
import type { Scope } from './scope.ts';

/** Expands `${NAME…}`. */
export function expandParameter(
  part: ParameterExpansionPart,
  scope: Scope,
  expandOperand: (word: Word) => string,
): string {
  const { parameter: name, prefix, operation } = part;
  // Arrays are kept as one text.
  const element = /^\d+$/.exec(part.index?.value ?? '')?.[0];
  const whole = scope.valueOfVariable(name);
  const value = element === undefined ? whole : (whole.split(/\s+/)[Number(element)] ?? '');
  if (prefix === '#') return '1';
  if (prefix === '!')
    return hasPlaceholder(value) || !/^\w+$/.test(value)
      ? createPlaceholder('env', name)
      : scope.valueOfVariable(value);
  if (operation === undefined) return value;
  if (operation.type === 'Default') {
    const isKnown = scope.hasStoredVariable(name) || !hasPlaceholder(whole);
    const isGiven = isKnown && (value !== '' || !operation.operator.startsWith(':'));
    switch (operation.operator.replace(':', '')) {
      case '+': {
        if (isKnown || /^\d+$/.test(name)) return isGiven ? expandOperand(operation.operand) : '';
        // The environment may set the variable. Without a name, a path can be more dangerous: ~/${DIR:+cache}
        const operand = expandOperand(operation.operand);
        return /^\.?\w[\w./-]*$/.test(operand) ? '' : operand;
      }
      case '?':
        scope.checked.add(name);
        return isGiven ? value : createPlaceholder('checked', name);
      case '=':
        if (!isGiven) scope.variables.set(name, expandOperand(operation.operand));
        return scope.valueOfVariable(name);
      default:
        return isGiven ? value : expandOperand(operation.operand);
    }
  }
  if (hasPlaceholder(value)) return value;
  switch (operation.type) {
    case 'Remove':
      return trimMatch(value, operation.operator, expandOperand(operation.operand));
    case 'Replace': {
      const [from, to] = [expandOperand(operation.pattern), expandOperand(operation.replacement)];
      const pattern = new RegExp(toGlobRegExpSource(from), operation.operator === '//' ? 'gs' : 's');
      return from === '' ? value : value.replace(pattern, () => to);
    }
    case 'Slice': {
      const start = Number(expandOperand(operation.offset));
      const length = operation.length === undefined ? undefined : Number(expandOperand(operation.length));
      if (Number.isNaN(start) || Number.isNaN(length ?? 0)) return createPlaceholder('env', name);
      const rest = value.slice(start);
      return length === undefined ? rest : rest.slice(0, length);
    }
    case 'CaseModification':
      return operation.operator.startsWith('^') ? value.toUpperCase() : value.toLowerCase();
    case 'Transform':
    case 'Names':
    case 'Unknown':
      return value;
  }
}

function trimMatch(value: string, operator: string, pattern: string): string {
  const isEnd = operator.startsWith('%');
  const isLongest = operator.length === 2;
  const matches = new RegExp(`^(?:${toGlobRegExpSource(pattern)})$`, 's');
  const lengths = Array.from({ length: Math.min(value.length, 1_000) + 1 }, (_, length) => length);
  if (isLongest) lengths.reverse();
  const length = lengths.find((each) => matches.test(isEnd ? value.slice(value.length - each) : value.slice(0, each)));
  if (length === undefined) return value;
  return isEnd ? value.slice(0, value.length - length) : value.slice(length);
}
