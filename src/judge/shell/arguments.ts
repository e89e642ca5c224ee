/** Returns the name of a program without its folder, its version and the file extension of Windows. */
export function getProgramName(program: string): string {
  const start =
    Math.max(program.lastIndexOf('/', program.length - 2), program.lastIndexOf('\\', program.length - 2)) + 1;
  const version = program.indexOf('@', start + 1);
  const name = program.slice(start, version < 0 ? undefined : version);
  return name.replace(/\.(?:exe|cmd|bat|ps1)$/i, '');
}

/**
 * Returns the index of the first operand. `optionsWithValue` lists the options that take a value, separated by spaces.
 */
export function countArgumentsBeforeOperands(args: readonly string[], optionsWithValue = ''): number {
  const takesValue = new Set(optionsWithValue.split(' '));
  let index = 0;
  while (index < args.length) {
    const arg = args[index] ?? '';
    if (arg === '--') return index + 1;
    if (!/^-./.test(arg)) return index;
    index += takesValue.has(arg) ? 2 : 1;
  }
  return index;
}

/** Returns the value of an option, written as `-o value`, `--option value`, `--option=value` or `-ovalue`. */
export function getOptionValue(args: readonly string[], ...names: readonly string[]): string | undefined {
  for (const [index, arg] of args.entries()) {
    for (const name of names) {
      if (arg === name) return args[index + 1];
      if (arg.startsWith(`${name}=`)) return arg.slice(name.length + 1);
      if (/^-\w$/.test(name) && arg.startsWith(name)) return arg.slice(2);
    }
  }
  return undefined;
}

const SWITCHED_OFF = /=(?:false|none|no|off)$/i;

/** Returns whether one of the options is set. `-rf` includes `-f`, and `--force=false` is not set. */
export function hasOption(args: readonly string[], ...names: readonly string[]): boolean {
  return args.some((arg) =>
    names.some((name) => {
      if (/^-\w$/.test(name)) return /^-[a-zA-Z0-9]+$/.test(arg) && arg.includes(name.slice(1));
      return arg === name || (arg.startsWith(`${name}=`) && !SWITCHED_OFF.test(arg));
    }),
  );
}

/**
 * Returns the arguments that are neither options nor values of options. `optionsWithValue` lists the options that take
 * a value, separated by spaces.
 */
export function listOperands(args: readonly string[], optionsWithValue = ''): readonly string[] {
  const takesValue = new Set(optionsWithValue.split(' '));
  const found: string[] = [];
  let isOver = false;
  for (let index = 0; index < args.length; index += 1) {
    const arg = args[index] ?? '';
    if (arg === '--' && !isOver) isOver = true;
    else if (isOver || !/^-./.test(arg)) found.push(arg);
    else if (takesValue.has(arg)) index += 1;
  }
  return found;
}

const ASSIGNMENT = /^[A-Za-z_]\w*=/;

/** Splits `A=1 B=2 program` into the variables and the rest. */
export function splitLeadingAssignments(args: readonly string[]): {
  readonly variables: readonly (readonly [string, string])[];
  readonly rest: readonly string[];
} {
  const end = args.findIndex((arg) => !ASSIGNMENT.test(arg));
  const count = end < 0 ? args.length : end;
  return { variables: args.slice(0, count).map(splitAssignment), rest: args.slice(count) };
}

export function splitAssignment(text: string): readonly [string, string] {
  const equals = text.indexOf('=');
  return [text.slice(0, equals), text.slice(equals + 1)];
}

/** Returns all values of an option that can be repeated, written as `-o value` or `--option=value`. */
export function listOptionValues(args: readonly string[], ...names: readonly string[]): readonly string[] {
  return args.flatMap((arg, index) => {
    if (names.includes(args[index - 1] ?? '')) return [arg];
    return names.some((name) => arg.startsWith(`${name}=`)) ? [splitAssignment(arg)[1]] : [];
  });
}
