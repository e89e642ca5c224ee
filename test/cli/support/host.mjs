// Does what bin/mandate.js does, for one command line after another: to load its libraries takes most of a command's time.
import { on } from 'node:events';
import { mandate } from '../../../dist/cli/mandate.js';

process.stdout.setMaxListeners(0);

for await (const [{ args, env, cwd }] of on(process, 'message')) {
  const said = { stdout: '', stderr: '' };
  for (const stream of ['stdout', 'stderr']) {
    process[stream].write = (text) => {
      said[stream] += text;
      return true;
    };
  }
  for (const name of Object.keys(process.env)) delete process.env[name];
  Object.assign(process.env, env);
  process.argv.splice(2, Infinity, ...args);
  process.exitCode = undefined;
  process.chdir(cwd);
  await mandate();
  // The test may remove the folder.
  process.chdir('/');
  process.send({ exitCode: process.exitCode ?? 0, ...said });
}
