// `npm start`: gives a task to a scripted agent with `mandate do`. Data folder, repository and remote are temporary.
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { devNull, tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';

const here = (file) => fileURLToPath(new URL(file, import.meta.url));
const MANDATE = here('../../bin/mandate.js');
const TASK = 'fix the cart total';
const NO_ANSWER = 'reject because there is no terminal, and no answer was piped in';
const WRONG_ANSWER = 'reject because the piped text is not an answer such as "approve"';
const PIPE_WAIT_MS = 10_000;
// The demo must not reach the user's own servers, channels or repositories.
const USER_SETTING = /^(?:MANDATE_(?!CACHE$)|TEMPORAL_(?!CLI_PATH$)|DATABASE_URL|GIT_)/;

const folder = realpathSync(mkdtempSync(join(tmpdir(), 'mandate-demo-')));
const shop = join(folder, 'shop');
const remote = join(shop, '.git', 'origin.git');
const env = {
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !USER_SETTING.test(name))),
  MANDATE_DATA: join(folder, 'data'),
  GIT_CONFIG_GLOBAL: devNull,
};
const children = [];
let isInterrupted = false;

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, interrupt);
// npm does not pass on signals.
const parent = process.ppid;
setInterval(() => process.ppid === parent || interrupt(), 1_000).unref();

try {
  await tellStory();
} catch (error) {
  if (!isInterrupted) console.error(`The demo failed: ${error.message}`);
  process.exitCode ??= 1;
} finally {
  await Promise.all(children.map(stop));
  rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
}

async function tellStory() {
  console.log('A demo with a scripted agent: no model, no account, and nothing leaves this machine.');
  console.log('A scratch repository has a failing test. The agent will make a mistake and try a forbidden call.');
  createRepository();
  await startServer();
  const program = here('scripted-agent.mjs');
  console.log(`\n$ mandate do "${TASK}" --check "npm test" --no-plan --no-sandbox --program scripted-agent.mjs`);
  const code = await runTask(['do', TASK, '--check', 'npm test', '--no-plan', '--no-sandbox', '--program', program]);
  if (code !== 0 && code !== 3) throw new Error(`"mandate do" exited with code ${code}.`);
  console.log(
    code === 0 ? '\nThe remote now has your approved commit, and main is unchanged:' : '\nNothing was pushed:',
  );
  console.log(execFileSync('git', ['branch', '--verbose'], { cwd: remote, env, encoding: 'utf8' }).trimEnd());
  if (code !== 0 && !process.stdin.isTTY) console.log('To approve without a terminal, run: echo approve | npm start');
  console.log(`
The demo's folders are now deleted. For Claude Code, Codex, Gemini CLI or opencode in your own repository:

  npm install --global "./$(npm pack --silent)"   # here, once
  mandate do "fix the flaky cart test" --check "npm test"`);
}

function createRepository() {
  const args = [MANDATE, 'new', shop, '--template', 'playground'];
  const { status, stderr } = spawnSync(process.execPath, args, { env, encoding: 'utf8' });
  if (status !== 0) throw new Error(stderr.trim());
}

/** `mandate do` would start a server that outlives the demo, so the demo starts its own. */
async function startServer() {
  const server = startMandate(['dev'], ['ignore', 'ignore', 'pipe']);
  for await (const line of createInterface({ input: server.stderr })) {
    if (line.startsWith('Ready.')) return void server.stderr.resume();
    // Only errors and the installation of Temporal are of interest.
    if (!/^(?:Temporal .* runs at|Decisions on this server)/.test(line)) console.error(line);
  }
  throw new Error('Mandate did not start.');
}

/** Returns the exit code. Without a terminal, it rejects the change unless an answer is piped in. */
async function runTask(args) {
  if (process.stdin.isTTY) return (await once(startMandate(args, 'inherit'), 'exit'))[0];
  const task = startMandate(args, ['pipe', 'inherit', 'pipe']);
  let rejection = NO_ANSWER;
  const giveUp = () => task.stdin.writable && task.stdin.end(`\n${rejection}\n`);
  task.stdin.on('error', () => undefined);
  process.stdin.once('end', giveUp).pipe(task.stdin, { end: false });
  // If the piped answers do not suffice, the timer ends the wait.
  process.stdin.once('data', () => process.stdin.off('end', giveUp));
  let timer;
  createInterface({ input: task.stderr }).on('line', (line) => {
    console.error(line);
    if (line.startsWith('Not a decision:')) rejection = WRONG_ANSWER;
    if (!/\bapprove\b/.test(line)) return;
    clearTimeout(timer);
    timer = setTimeout(giveUp, PIPE_WAIT_MS).unref();
  });
  const [code] = await once(task, 'close');
  process.stdin.destroy();
  return code;
}

function startMandate(args, stdio) {
  if (isInterrupted) throw new Error('interrupted');
  const child = spawn(process.execPath, [MANDATE, ...args], { cwd: shop, env, stdio });
  children.push(child);
  return child;
}

async function stop(child) {
  if (child.exitCode !== null || child.signalCode !== null) return;
  if (!child.killed) child.kill();
  await once(child, 'exit');
}

function interrupt() {
  isInterrupted = true;
  process.exitCode = 130;
  for (const child of children) void stop(child);
}
