import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { createInterface } from 'node:readline';
import { findDataFolder, prepareDataFolder } from '../../config/data-folder.ts';
import { saveJson } from '../../config/mcp/files.ts';
import { getLoginFile, lockLogin } from '../../config/mcp/logins.ts';
import type { McpServer } from '../../contract/mcp.ts';
import { errorMessage } from '../../contract/text.ts';
import { createRedactor } from '../../mcp/credentials.ts';
import { obtainLogin } from '../../mcp/oauth/flows.ts';
import { MCP_LOGIN_COMMAND, maySignIn } from '../../mcp/oauth/stored-auth.ts';
import { quoteInvalidValue } from '../../policy/plain-text.ts';
import { CommandError, usageError } from '../errors.ts';
import { print } from './report.ts';
import { findTarget } from './target.ts';

const WAIT_MINUTES = 5;

export interface LoginOptions {
  readonly url?: string;
  readonly client?: string;
}

export async function logInToServer(name: string, { url, client }: LoginOptions): Promise<void> {
  const dataFolder = findDataFolder(process.env);
  if (url !== undefined && !/^https?:\/\//i.test(url))
    throw usageError('--url must begin with https:// or http://', { field: 'url' });
  const options = { for: url ?? name, name, env: [], header: [], ...(client !== undefined && { client }) };
  const server = findTarget(options, dataFolder, process.env);
  if (url === undefined && server.isUnwrapped === true)
    throw usageError(`No MCP server ${quoteInvalidValue(name)} is wrapped in this project.`, {
      hint: `Run mandate mcp wrap, or name its address: ${MCP_LOGIN_COMMAND} NAME --url URL`,
    });
  await prepareDataFolder(dataFolder, () => undefined);
  await signInToServer(server, dataFolder);
}

/** Lets a person sign in with a browser on any machine, and stores the tokens. */
export async function signInToServer(server: McpServer, dataFolder: string): Promise<void> {
  const { id, name, launch } = server;
  if (!('url' in launch) || !maySignIn(server))
    throw usageError(
      `${name} has no sign-in: ${'url' in launch ? 'its settings have the header Authorization' : 'it is a local program'}.`,
    );
  const listener = createServer();
  try {
    const redirect = new URL(launch.oauth?.redirectUrl ?? 'http://127.0.0.1:0/callback');
    await once(listener.listen(Number(redirect.port), '127.0.0.1'), 'listening');
    redirect.port = String((listener.address() as AddressInfo).port);
    const login = await obtainLogin(launch, {
      redirectUrl: redirect.href,
      ask(link, state) {
        print(`Sign in to ${name} at:`);
        print(`  ${link.href}`);
        print('If the browser is on another machine, it ends on a page that does not load. Paste its address here.');
        if (process.stdout.isTTY && process.env['SSH_CONNECTION'] === undefined) void openBrowser(link);
        return waitForRedirect(listener, state);
      },
    });
    const file = getLoginFile(dataFolder, id);
    await lockLogin(file, () => saveJson(file, login));
    print(`Signed in to ${name}.`);
  } catch (error) {
    const cause = createRedactor(launch)(errorMessage(error)).replaceAll(/\s+/g, ' ').slice(0, 300).replace(/\.$/, '');
    throw new CommandError('SignInFailed', `The sign-in to ${name} has failed: ${cause}.`, {
      hint: 'Try again. If the server accepts only certain clients, put a token into the header Authorization of its settings.',
      cause: error,
    });
  } finally {
    listener.close().closeAllConnections();
  }
}

async function openBrowser(link: URL): Promise<void> {
  const { default: open } = await import('open');
  (await open(link.href).catch(() => undefined))?.on('error', () => undefined);
}

/** Returns the parameters of the redirect, whether the browser brings it or the person pastes it. */
function waitForRedirect(listener: Server, state: string): Promise<URLSearchParams> {
  const reader = createInterface({ input: process.stdin });
  let timer: NodeJS.Timeout | undefined;
  return new Promise<URLSearchParams>((resolve, reject) => {
    const take = (address: string): boolean => {
      const parameters = new URLSearchParams(/\?([^#]*)/.exec(address.trim())?.[1]);
      if (parameters.get('state') === state) resolve(parameters);
      return parameters.get('state') === state;
    };
    timer = setTimeout(
      () => reject(new Error(`nobody signed in within ${WAIT_MINUTES} minutes`)),
      WAIT_MINUTES * 60_000,
    );
    reader.on('line', (line) => {
      if (!take(line)) print('This is not the address of this sign-in. Paste all of it, with code= and state=.');
    });
    listener.on('request', ({ url = '' }, response) => {
      const isTaken = take(url);
      response
        .writeHead(isTaken ? 200 : 400, { 'Content-Type': 'text/plain; charset=utf-8' })
        .end(isTaken ? 'You can close this page, and return to the terminal.' : 'This is not the current sign-in.');
    });
  }).finally(() => {
    clearTimeout(timer);
    reader.close();
  });
}
