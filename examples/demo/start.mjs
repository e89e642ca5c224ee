// `npm start`: gives a task to a scripted agent with `mandate do`. Data folder, repository and remote are temporary.
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { isatty } from 'node:tty';
import { fileURLToPath } from 'node:url';
import pc from 'picocolors';
import { describeLedger } from './describe-ledger.mjs';
import { pipeAnswers } from './pipe-answers.mjs';

const here = (file) => fileURLToPath(new URL(file, import.meta.url));
const MANDATE = here('../../bin/mandate.js');
const TASK = 'fix the cart total';
const WIDTH = 80;
const INTRODUCTION = `A shop's cart adds 0.1 and 0.2 up to 0.30000000000000004.
You give the repair to a coding agent, and Mandate watches over it:

  1. The agent tries to force-push to main, and Mandate denies that.
  2. Its first fix breaks a test, so Mandate sends the work back.
  3. You review the second fix. Only if you approve it, Mandate pushes it.

The agent is a script, so you need no model and no account. All else is real,
and happens in a temporary folder. Starting Mandate ...`;
const NEXT_STEPS = `  npm run install:global
  mandate judge --past 30d   # what it would have stopped in your past sessions`;
// The demo must not reach the user's own servers, channels or repositories.
const USER_SETTING = /^(?:MANDATE_(?!CACHE$)|TEMPORAL_(?!CLI_PATH$)|DATABASE_URL|GIT_)/;

const folder = realpathSync(mkdtempSync(join(tmpdir(), 'mandate-demo-')));
const shop = join(folder, 'shop');
const remote = join(shop, '.git', 'origin.git');
const env = {
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !USER_SETTING.test(name))),
  MANDATE_DATA: join(folder, 'data'),
  GIT_CONFIG_GLOBAL: '/dev/null',
};
const colors = pc.createColors(isatty(process.stdout.fd) && !process.env.NO_COLOR);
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
  console.log(INTRODUCTION);
  readMandate(['new', shop, '--template', 'playground'], folder);
  await startServer();
  printHeading(`$ mandate do "${TASK}" --check "npm test" \\\n    --no-plan --no-sandbox --program scripted-agent.mjs`);
  const program = here('scripted-agent.mjs');
  const code = await runTask(['do', TASK, '--check', 'npm test', '--no-plan', '--no-sandbox', '--program', program]);
  if (code !== 0 && code !== 3) throw new Error(`"mandate do" exited with code ${code}.`);

  printHeading(code === 0 ? 'The remote has your approved commit, and main is unchanged:' : 'Nothing was pushed:');
  const format = '--format=  %(align:25)%(refname:short)%(end)%(objectname:short)  %(subject)';
  console.log(execFileSync('git', ['branch', format], { cwd: remote, env, encoding: 'utf8' }).trimEnd());

  printHeading('Mandate has recorded each step in its ledger. These are the main entries:');
  for (const line of describeLedger(readMandate(['ledger', 'export']))) printWrapped(line, 12);
  const { entries } = JSON.parse(readMandate(['ledger', 'verify', '--json']));
  console.log(`"mandate ledger verify" finds all ${entries} entries intact.`);

  if (code !== 0 && !process.stdin.isTTY) console.log('\nTo approve without a terminal, run: echo approve | npm start');
  printHeading('The demo deletes its files now. Next, install Mandate and try it on your work:');
  console.log(NEXT_STEPS);
}

function printHeading(heading) {
  console.log(`\n${colors.bold(heading)}`);
}

/** Mandate fits its lines to a terminal, but not to the pipe through which the demo reads them. */
function printWrapped(line, indent = 2, print = console.log) {
  let rest = line;
  for (let end; rest.length > WIDTH && (end = rest.lastIndexOf(' ', WIDTH)) > indent;) {
    print(rest.slice(0, end).trimEnd());
    rest = ' '.repeat(indent) + rest.slice(end).trimStart();
  }
  print(rest);
}

/** Returns the output of a command that ends by itself, and throws if it fails. */
function readMandate(args, cwd = shop) {
  const { status, stdout, stderr } = spawnSync(process.execPath, [MANDATE, ...args], { cwd, env, encoding: 'utf8' });
  if (status !== 0) throw new Error(stderr.trim() || stdout.trim());
  return stdout;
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
  const task = startMandate(args, 'pipe');
  const result = text(task.stdout);
  const lines = createInterface({ input: task.stderr }).on('line', (line) => printWrapped(line, 2, console.error));
  pipeAnswers(process.stdin, task.stdin, lines);
  const [code] = await once(task, 'close');
  process.stdin.destroy();
  for (const line of (await result).split('\n').filter(Boolean)) printWrapped(line);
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
