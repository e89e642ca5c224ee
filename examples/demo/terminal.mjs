// Prints the demo's output, and reads your answers.
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import pc from 'picocolors';

const { stdin, stdout } = process;
const bold = stdout.isTTY ? pc.bold : String;
const CLEAR_LINE = stdout.isTTY ? '\r\u001b[K' : '';
const PIPE_WAIT_MS = 20_000;
const CANCELLED = Symbol('cancelled');

const input = createInterface(stdin);
const inputEnded = once(input, 'close').then(() => undefined);
// A pipe's lines wait for their question. A terminal's are dropped, so a stray y can't approve a plan you haven't seen.
const pipedLines = stdin.isTTY ? undefined : input[Symbol.asyncIterator]();

/** @param {string} text */
export function heading(text) {
  console.log(`${CLEAR_LINE}\n${bold(text)}`);
}

/** @param {string} text */
export function say(text) {
  console.log(`${CLEAR_LINE}   ${text}`);
}

/**
 * Counts the seconds until `work` is done: in place in a terminal, and otherwise with a line every ten seconds.
 * @template T
 * @param {string} label
 * @param {Promise<T>} work
 * @returns {Promise<T>}
 */
export async function showProgress(label, work) {
  let seconds = 0;
  const timer = setInterval(() => {
    seconds += 1;
    const progress = `${label} ... ${seconds} s`;
    if (stdout.isTTY) stdout.write(`${CLEAR_LINE}   ${progress}`);
    else if (seconds % 10 === 0) say(progress);
  }, 1000);
  try {
    return await work;
  } finally {
    clearInterval(timer);
    stdout.write(CLEAR_LINE);
  }
}

/**
 * Only a yes approves. In a pipe, each line answers one question, so a typo can't shift a later yes to this one.
 * @param {Promise<unknown>} requestClosed Cancels the question, for example after a decision in the web UI.
 * @returns {Promise<'approve' | 'reject' | undefined>} Undefined if the question was cancelled.
 */
export async function askForDecision(requestClosed) {
  while (true) {
    stdout.write('   Approve? [y/n] ');
    const line = await Promise.race([readLine(), requestClosed.then(() => CANCELLED)]);
    if (typeof line !== 'string') console.log();
    else if (!stdin.isTTY) console.log(line);
    if (line === CANCELLED) return undefined;

    const word = typeof line === 'string' ? line.trim().toLowerCase() : '';
    if (['y', 'yes', 'approve'].includes(word)) return 'approve';
    if (['n', 'no', 'reject'].includes(word)) return 'reject';
    if (line === undefined || !stdin.isTTY) {
      say('Without a y, the answer is no. To approve both plans: yes | npm start');
      return 'reject';
    }
    say('Please answer y or n.');
  }
}

/** @returns {Promise<string | undefined>} Undefined if the input has ended. */
function readLine() {
  // A script may leave the pipe open without ever answering.
  if (pipedLines) return Promise.race([pipedLines.next().then(({ value }) => value), sleep(PIPE_WAIT_MS, undefined)]);
  return Promise.race([once(input, 'line').then(([line]) => line), inputEnded]);
}
