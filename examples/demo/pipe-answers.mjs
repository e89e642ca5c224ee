const NO_ANSWER = 'reject because there is no terminal, and no answer was piped in';
const WRONG_ANSWER = 'reject because the piped text is not an answer such as "approve"';
const PIPE_WAIT_MS = 10_000;

/** Passes piped answers to a task, and rejects its change if they do not decide. `lines` emits what the task prints. */
export function pipeAnswers(input, taskInput, lines, waitMs = PIPE_WAIT_MS) {
  let rejection = NO_ANSWER;
  const giveUp = () => taskInput.writable && taskInput.end(`\n${rejection}\n`);
  taskInput.on('error', () => undefined);
  input.once('end', giveUp).pipe(taskInput, { end: false });
  // If the piped answers do not suffice, the timer ends the wait.
  input.once('data', () => input.off('end', giveUp));
  let timer;
  lines.on('line', (line) => {
    if (line.startsWith('Not a decision:')) rejection = WRONG_ANSWER;
    if (!/\bapprove\b/.test(line)) return;
    clearTimeout(timer);
    timer = setTimeout(giveUp, waitMs).unref();
  });
}
