// Does what bin/mandate.js does, for one command line after another: to load its libraries takes most of a command's time.
import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import { mandate } from '../../../dist/cli/mandate.js';

process.stdout.setMaxListeners(0);
process.on('disconnect', () => process.exit());
process.on('message', (message) => {
  if ('args' in message) void run(message);
  else if (message.input === null) process.stdin.end();
  else process.stdin.write(message.input);
});

async function run({ args, env, cwd, endMark }) {
  Object.defineProperty(process, 'stdin', { value: new PassThrough(), configurable: true });
  for (const name of Object.keys(process.env)) delete process.env[name];
  Object.assign(process.env, env);
  process.argv.splice(2, Infinity, ...args);
  process.exitCode = undefined;
  process.chdir(cwd);
  await mandate();
  // A command that leaves a timer or a connection behind would not end in its own process, so it must not end here.
  process.channel.unref();
  await once(process, 'beforeExit');
  process.channel.ref();
  // The test may remove the folder.
  process.chdir('/');
  for (const stream of [process.stdout, process.stderr]) stream.write(`${endMark}${process.exitCode ?? 0}\n`);
}
