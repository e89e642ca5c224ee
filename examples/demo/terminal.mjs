// Prints the demo's output, and reads your answer.
import { createInterface } from 'node:readline';
import pc from 'picocolors';

const { stdin, stdout } = process;
const bold = stdout.isTTY ? pc.bold : String;
const CLEAR_LINE = stdout.isTTY ? '\r\u001b[K' : '';
const PROMPT = '   Approve? [y/n] ';
const PIPE_WAIT_MS = 20_000;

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
 * Asks until it gets an answer, and rejects if the input ends first.
 * @param {Promise<unknown>} requestClosed Cancels the question, for example after a decision in the web UI.
 * @returns {Promise<'approve' | 'reject' | undefined>} Undefined if the question was cancelled.
 */
export async function askForDecision(requestClosed) {
  const lines = createInterface(stdin);
  // A script may leave the pipe open without ever answering.
  if (!stdin.isTTY) setTimeout(() => lines.close(), PIPE_WAIT_MS);

  const answer = await Promise.race([readAnswer(lines), requestClosed.then(() => undefined)]);
  lines.close();
  if (answer === 'approve' || answer === 'reject') return answer;

  console.log();
  if (answer === undefined) return undefined;
  say('No answer means no. To approve from a script: echo y | npm start');
  return 'reject';
}

/**
 * @param {AsyncIterable<string>} lines
 * @returns {Promise<'approve' | 'reject' | 'none'>}
 */
async function readAnswer(lines) {
  stdout.write(PROMPT);
  for await (const line of lines) {
    if (!stdin.isTTY) console.log(line);
    const word = line.trim().toLowerCase();
    if (['y', 'yes', 'approve'].includes(word)) return 'approve';
    if (['n', 'no', 'reject'].includes(word)) return 'reject';
    say('Please answer y or n.');
    stdout.write(PROMPT);
  }
  return 'none';
}
