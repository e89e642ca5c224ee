import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { json, text } from 'node:stream/consumers';
import { renewStoredLogin, type RenewLogin, type Renewal } from '../../integrations/mcp/oauth/renewal.ts';
import { PROGRAM } from '../../integrations/hook/launcher/this-mandate.ts';

// A client kills its pipe within moments of its own end. If the server has just replaced the refresh token, the login
// would be lost with that process. So a process of its own renews a login.

export const RENEW_OPTION = '--renew-login';

export const renewInOwnProcess: RenewLogin = async (renewal) => {
  const child = spawn(process.execPath, [PROGRAM, 'mcp', RENEW_OPTION], {
    detached: true,
    stdio: ['pipe', 'pipe', 'ignore'],
    windowsHide: true,
  });
  // Other users can read the arguments of a process.
  child.stdin.on('error', () => undefined).end(JSON.stringify(renewal));
  const [cause, [code]] = await Promise.all([text(child.stdout), once(child, 'close') as Promise<[number | null]>]);
  if (code !== 0) throw new Error(cause || 'its process has failed');
};

/** Is that process: reads a renewal from standard input, and prints why it has failed. */
export async function runRenewal(): Promise<void> {
  // Some clients also signal the descendants of their servers. The request has its own time limit.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => undefined);
  await renewStoredLogin((await json(process.stdin)) as Renewal).catch(({ message }: Error) => {
    process.exitCode = 1;
    process.stdout.write(message);
  });
  process.stdout.write('', () => process.exit());
}
