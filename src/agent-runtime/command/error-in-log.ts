import { stripVTControlCharacters } from 'node:util';
import { truncate } from '../../contract/text.ts';

// Longer lines are data, and matching them would be slow.
const MAX_LINE = 1_000;
const LAST_LINES = 5;
// An error followed by more lines was probably handled.
const MAX_LINES_AFTER_ERROR = 20;

// Uncaught errors as runtimes print them, with their prefixes.
const NAMED_ERROR =
  /^(?:Uncaught |error: |Unhandled exception\. |Exception in thread "[^"]{0,99}" |PHP Fatal error: {1,2}Uncaught )?(?:Uncaught )?(?:\(in promise\) )?\[?[\w$.:\\]{0,200}(?:Error|Exception|Rejection|Interrupt)(?: \[\w+\])?(?:: |$)/;
// Errors as Go, Rust, git and loggers label them.
const LABELLED_ERROR =
  /^(?:panic|fatal|fatal error|[Ee]rror(?:\[\w+\])?): |^thread '[^']{0,99}'.{0,20} panicked at |^.{0,60}?\b(?:ERROR|FATAL|CRITICAL)\b/;
const RUBY_ERROR = /^[^:\s]{1,200}:\d+:in .{1,700} \([A-Z][\w:]*\)$/;

const STACK_FRAME = /^\s+at \S/;
const OTHER_FRAME = /^\s+(?:from \S+:\d|File ")|^#\d+ /;
const TRACEBACK = /^\s*(?:Traceback \(most recent call last\)|Stack trace):$/;
const CARETS = /^\s*[~^]*\^[~^]*\s*$/;
const CAUSE = /^\s*(?:\[cause\]|Caused by): (.+?)(?: \{)?$/;
// Node starts a crash with the place that threw, which is often its own code, and ends it with its version.
const NODE_INTERNALS = /^node:\S+:\d+\n.*\n *\^+$|^Node\.js v\d.*/gm;
// The first line of a multi-line message.
const NAME = /^\[?[A-Z][\w$.]{0,200}(?: \[\w+\])?: /;
const REJECTED = /The promise rejected with the reason "(.*)"\.\]?/;
// Lines that runtimes and wrappers print after an error.
const EPILOGUE =
  /^(?:\s+\.\.\. \d+ (?:more|lines)|Node\.js v\d|Bun v\d|exit status \d|note: run with|\(Use `|npm (?:ERR!|error|notice|warn)|make: \*\*\*|goroutine \d|\s+thrown in |[\s\])}]*$)/;

/** The error that a failed program's log reports. */
export interface LoggedError {
  /** Undefined if no line looks like an error. */
  readonly error?: string;
  /** The last other lines, oldest first. */
  readonly lastLines: readonly string[];
}

/** Finds the error in a log. It is seldom the last line, because runtimes print a stack trace after it. */
export function excerptLog(log: string): LoggedError {
  const lines = stripVTControlCharacters(log)
    .split('\n')
    .map((line) => truncate(line, MAX_LINE).trimEnd());
  const last = lines.findLastIndex((_, index) => isErrorLine(lines, index));
  const first = findStartOfErrorMessage(lines, last);
  const others = lines.flatMap((line, index) =>
    (index >= first && index <= last) || isNoise(lines, index) ? [] : [{ index, text: line.trim() }],
  );
  const lastLines = others.slice(-LAST_LINES).map(({ text }) => text);
  if (last === -1 || others.filter(({ index }) => index > last).length > MAX_LINES_AFTER_ERROR) return { lastLines };
  const end = lines[last]?.endsWith(':') === true ? last + 2 : last + 1;
  const text = lines.slice(first, end).join(' ').trim();
  const error = REJECTED.exec(text)?.[1] ?? text;
  const cause = lines.slice(last).flatMap((line) => CAUSE.exec(line)?.[1] ?? []);
  return { error: [error, ...cause.slice(-1)].join('; caused by ').replace(/ \{$/, ''), lastLines };
}

/** Returns the lines of a log without stack traces, which would push the error's message off the screen. */
export function removeStackTraces(lines: readonly string[]): string[] {
  const rest = lines.join('\n').replaceAll(NODE_INTERNALS, '').split('\n');
  // After the last frame, Node prints the error's properties in braces.
  let isInProperties = false;
  return rest.filter((line, index) => {
    const wasInProperties = isInProperties;
    const isFrame = STACK_FRAME.test(line) && /:\d+|\)( \{)?$/.test(line);
    isInProperties = (isFrame && line.endsWith(' {')) || (wasInProperties && /^\s/.test(line));
    if (wasInProperties && (isInProperties || line === '}')) return CAUSE.test(line);
    const isPythonSource = /^\s+File "/.test(rest[index - 1] ?? '') && /^\s/.test(line);
    return !(
      line === '' ||
      isFrame ||
      isPythonSource ||
      [OTHER_FRAME, TRACEBACK, CARETS].some((each) => each.test(line))
    );
  });
}

function isErrorLine(lines: readonly string[], index: number): boolean {
  const line = lines[index] ?? '';
  if (/^\s|^$/.test(line) || EPILOGUE.test(line) || TRACEBACK.test(line) || CAUSE.test(line)) return false;
  if (NAMED_ERROR.test(line) || LABELLED_ERROR.test(line) || RUBY_ERROR.test(line)) return true;
  // A thrown value may have any name. It is followed by the stack trace, or follows the location.
  return STACK_FRAME.test(lines[index + 1] ?? '') || followsStackTrace(lines, index);
}

function followsStackTrace(lines: readonly string[], index: number): boolean {
  let before = index - 1;
  if (lines[before] === '') before -= 1;
  if (CARETS.test(lines[before] ?? '')) return true;
  while (/^\s+\S/.test(lines[before] ?? '') && !TRACEBACK.test(lines[before] ?? '')) before -= 1;
  return before < index - 1 && TRACEBACK.test(lines[before] ?? '');
}

/** Returns the index of a message's first line, which contains the error's name. */
function findStartOfErrorMessage(lines: readonly string[], last: number): number {
  for (let index = last; index >= 0 && index > last - 10; index -= 1) {
    const line = lines[index] ?? '';
    if (line === '' || CARETS.test(line) || STACK_FRAME.test(line)) break;
    if (NAMED_ERROR.test(line) || NAME.test(line)) return index;
  }
  return last;
}

function isNoise(lines: readonly string[], index: number): boolean {
  const [line, before] = [lines[index] ?? '', lines[index - 1] ?? ''];
  if ([STACK_FRAME, OTHER_FRAME, TRACEBACK, CARETS, CAUSE, EPILOGUE].some((pattern) => pattern.test(line))) return true;
  // Node prints the location and source line above a caret, Python the source line below the location.
  return OTHER_FRAME.test(before) || lines.slice(index + 1, index + 3).some((next) => CARETS.test(next));
}
