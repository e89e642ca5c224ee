import { Socket } from 'node:net';
import { createInterface, type Interface } from 'node:readline';
import type { DecisionRequest } from '../../client.ts';
import { toEscapedJson } from '../../values/plain-text.ts';

const PROMPT = '> ';

// The input may be endless, as with `yes approve`.
const MAX_WAITING = 10_000;

/**
 * Lines from standard input. Piped lines wait until they are needed. Lines that are typed before a question is shown
 * are discarded, because they cannot be its answer.
 */
export class InputLines {
  private readonly waiting: string[] = [];
  private readonly reader: Interface;
  /** Whether lines are typed at a terminal, not piped. */
  readonly isTypedAtTerminal = process.stdin.isTTY;
  private readonly onStray: (line: string) => void;
  /** Whether the pipe is closed, so that no further line can arrive. */
  hasEnded = false;
  private asking = false;
  /** Lines entered since the last prompt. */
  private entered = 0;
  private arrived: () => void = () => undefined;
  private arrival = this.createNextLinePromise();

  constructor(onStray: (line: string) => void) {
    this.onStray = onStray;
    this.reader = createInterface({
      input: process.stdin,
      ...(this.isTypedAtTerminal ? { output: process.stderr, terminal: true, prompt: PROMPT } : { terminal: false }),
    });
    this.reader.on('line', (line) => {
      if (this.isTypedAtTerminal)
        this.entered += 1 + Math.floor((PROMPT.length + line.length) / (process.stderr.columns || 80));
      if (this.isTypedAtTerminal && !this.asking) return this.onStray(line);
      if (this.waiting.push(line) >= MAX_WAITING) this.reader.pause();
      this.announceArrival();
    });
    process.stdin.once('end', () => {
      this.hasEnded = true;
      this.announceArrival();
    });
    // With line editing, Ctrl-C is a key, not a signal.
    this.reader.on('SIGINT', () => process.emit('SIGINT', 'SIGINT'));
  }

  /** Shows an empty prompt, unless it is already shown. {@link takeLine} returns the typed line. */
  startPromptingAtTerminal(): void {
    if (this.asking) return;
    this.asking = true;
    if (!this.isTypedAtTerminal) return;
    this.discardUnfinishedLine();
    this.reader.prompt();
  }

  /** Number of typed lines above the cursor. */
  get rows(): number {
    return this.isTypedAtTerminal ? this.entered + this.reader.getCursorPos().rows : 0;
  }

  /** Writes the prompt again after other output. */
  redrawPrompt(): void {
    this.entered = 0;
    if (this.asking && this.isTypedAtTerminal) this.reader.prompt(true);
  }

  /** Resolves when a new line arrives, or the input ends. */
  waitForLineArrival(): Promise<void> {
    return this.arrival;
  }

  /** Returns the next line that `isWanted` accepts (default: any), if there is one. */
  takeLine(isWanted: (line: string) => boolean = () => true): string | undefined {
    const index = this.waiting.findIndex(isWanted);
    if (index !== -1 && this.waiting.length === MAX_WAITING) this.reader.resume();
    return index === -1 ? undefined : this.waiting.splice(index, 1)[0];
  }

  /** The piped lines that no request has used. */
  get unused(): readonly string[] {
    return this.isTypedAtTerminal ? [] : this.waiting.filter((line) => line.trim() !== '');
  }

  /** Removes the prompt and discards typed text, which cannot answer a later question. */
  cancelPrompt(): void {
    if (!this.asking) return;
    this.asking = false;
    if (!this.isTypedAtTerminal) return;
    for (const line of this.waiting.splice(0)) this.onStray(line);
    this.discardUnfinishedLine();
  }

  /** Leaves the terminal to another program until it ends. */
  async lendTerminal<T>(use: () => Promise<T>): Promise<T> {
    this.reader.pause();
    process.stdin.setRawMode(false);
    try {
      return await use();
    } finally {
      process.stdin.setRawMode(true);
      this.reader.resume();
    }
  }

  closeStandardInput(): void {
    this.reader.close();
    // Only a pipe or a terminal keeps the process alive. For a file such as /dev/null, this would free descriptor 0, and
    // Node aborts when it closes a socket that has taken it.
    if (process.stdin instanceof Socket) process.stdin.destroy();
  }

  private discardUnfinishedLine(): void {
    if (this.reader.line !== '') this.reader.write(null, { ctrl: true, name: 'u' });
  }

  private announceArrival(): void {
    this.arrived();
    this.arrival = this.createNextLinePromise();
  }

  private createNextLinePromise(): Promise<void> {
    return new Promise((resolve) => (this.arrived = resolve));
  }
}

export type DecisionOrProblem =
  | { readonly ok: true; readonly decision: Pick<DecisionRequest, 'verdict' | 'reason' | 'edits'> }
  | { readonly ok: false; readonly message: string };

// Longer lines were probably pasted by mistake.
const MAX_LENGTH = 10_000;

// Enough to recognise the line.
const SHOWN_LENGTH = 60;

export const HOW_TO_DECIDE = 'Type "approve", "approve because REASON" or "reject because REASON"';

const NAMED = /^\s*([^\s:]+):\s+(?=approve|answer|reject|correct|changes|diff)/u;

/** Returns the stage or request that a line names, as in `deploy: approve`. */
export function parseAddressee(line: string): string | undefined {
  return NAMED.exec(line.slice(0, MAX_LENGTH))?.[1];
}

/** Returns the text after a word that starts a line, as in `changes TEXT`, or undefined for other lines. */
export function readAfterWord(
  word: 'answer' | 'approve' | 'correct' | 'changes' | 'diff' | 'reject',
  line: string,
): string | undefined {
  if (line.length > MAX_LENGTH) return undefined;
  const [, first, rest = ''] = /^([a-z]+):?(?:\s+(.*))?$/su.exec(line.replace(NAMED, '').trim()) ?? [];
  return first === word ? rest : undefined;
}

/** Reads a line as a decision. Only the exact words count. `choices` says what the user can type. */
export function readTypedDecision(line: string, choices = HOW_TO_DECIDE): DecisionOrProblem {
  if (line.length > MAX_LENGTH) {
    const message = `Not a decision: ${quoteShortenedLine(line)}. The line has ${line.length} characters. Use at most ${MAX_LENGTH}.`;
    return { ok: false, message };
  }
  const match = /^(approve|reject)(?:\s+because\s+(\S.*))?$/u.exec(line.replace(NAMED, '').trim());
  if (match === null) return { ok: false, message: `Not a decision: ${quoteShortenedLine(line)}. ${choices}.` };
  const verdict = match[1] === 'approve' ? 'approve' : 'reject';
  const reason = match[2];
  if (verdict === 'reject' && reason === undefined) {
    return { ok: false, message: 'The reason is missing. Type "reject because REASON".' };
  }
  return { ok: true, decision: { verdict, ...(reason === undefined ? {} : { reason }) } };
}

function quoteShortenedLine(line: string): string {
  const cut = line.length > SHOWN_LENGTH ? `${line.slice(0, SHOWN_LENGTH)}...` : line;
  return toEscapedJson(cut);
}
