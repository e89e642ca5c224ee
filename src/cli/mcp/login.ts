import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { createInterface } from 'node:readline';
import { findDataFolder, prepareDataFolder } from '../../config/data-folder.ts';
import { saveJson } from '../../config/mcp/files.ts';
import { getLoginFile, lockLogin, readMcpLogin } from '../../config/mcp/logins.ts';
import type { McpServer } from '../../contract/mcp.ts';
import { errorMessage } from '../../contract/text.ts';
import { createRedactor } from '../../integrations/mcp/credentials.ts';
import { obtainLogin, SignInImpossible } from '../../integrations/mcp/oauth/flows.ts';
import { explainNoSignIn, MCP_LOGIN_COMMAND } from '../../integrations/mcp/oauth/stored-auth.ts';
import { quoteInvalidValue } from '../../values/plain-text.ts';
import { CommandError, usageError } from '../errors.ts';
import { HOOKS_INSTEAD, print } from './report.ts';
import type { RunLogin } from './run-server.ts';
import { findTarget, listWrappingClients } from './target.ts';

const WAIT_MINUTES = 5;

export interface LoginOptions {
  readonly url?: string;
  readonly client?: string;
  readonly scope?: string;
}

export async function logInToServer(name: string, { url, client, scope }: LoginOptions): Promise<void> {
  const dataFolder = findDataFolder(process.env);
  if (url !== undefined && !/^https?:\/\//i.test(url))
    throw usageError('--url must begin with https:// or http://', { field: 'url' });
  const wrapping = client === undefined ? listWrappingClients(name, dataFolder) : [client];
  const options = { for: url ?? name, name, env: [], header: [] };
  const servers = (url === undefined ? wrapping : [undefined]).map((each) =>
    findTarget({ ...options, ...(each !== undefined && { client: each }) }, dataFolder, process.env),
  );
  const ofRuns = url === undefined && client === undefined ? await findRunServer(name, servers.length > 0) : undefined;
  const canSignIn = (server: McpServer): boolean => explainNoSignIn(server, scope) === undefined;
  if (ofRuns !== undefined && (servers.length === 0 || canSignIn(ofRuns.server))) {
    await signInForRuns(ofRuns, scope);
    if (!servers.some(canSignIn)) return;
  }
  if (servers.length === 0)
    throw usageError(
      `No MCP server ${quoteInvalidValue(name)} is wrapped in this project, or listed in its mandate.yaml.`,
      {
        hint: `Run mandate mcp wrap, or pass its URL: ${MCP_LOGIN_COMMAND} NAME --url URL`,
      },
    );
  await prepareDataFolder(dataFolder, () => undefined);
  // The clients of a project may each have their own settings for a server, and so their own login.
  const possible = servers.filter(canSignIn);
  const byLogin = new Map(
    (possible.length > 0 ? possible : servers).map((each) => [getLoginFile(dataFolder, each), each]),
  );
  for (const server of byLogin.values()) await signInToServer(server, dataFolder, scope);
}

async function signInForRuns({ server, dataFolder }: RunLogin, scope: string | undefined): Promise<void> {
  await prepareDataFolder(dataFolder, () => undefined);
  await signInToServer(server, dataFolder, scope);
  print(`Executors with the data folder ${dataFolder} use this login, without a restart.`);
}

/** Returns a server of the configuration's `mcp` section. */
async function findRunServer(name: string, isWrapped: boolean): Promise<RunLogin | undefined> {
  const { describeRunServer } = await import('./run-server.ts');
  try {
    return describeRunServer(name, process.env);
  } catch (error) {
    // A wrapped server's login doesn't depend on that file.
    if (isWrapped) return undefined;
    throw error;
  }
}

/** Lets a person sign in with a browser on any machine, and stores the tokens. */
export async function signInToServer(server: McpServer, dataFolder: string, furtherScope?: string): Promise<void> {
  const { name, launch } = server;
  const obstacle = explainNoSignIn(server, furtherScope);
  if (obstacle !== undefined || !('url' in launch))
    throw usageError(`Mandate does not sign in to ${name}: ${obstacle}.`);
  const file = getLoginFile(dataFolder, server);
  const listener = createServer();
  try {
    const redirect = new URL((launch.oauth || {}).redirectUrl ?? 'http://127.0.0.1:0/callback');
    await once(listener.listen(Number(redirect.port), '127.0.0.1'), 'listening');
    redirect.port = String((listener.address() as AddressInfo).port);
    const login = await obtainLogin(launch, {
      redirectUrl: redirect.href,
      furtherScopes: furtherScope === undefined ? [] : [readMcpLogin(file, launch.url)?.scope ?? '', furtherScope],
      ask(link, state) {
        print(`Sign in to ${name} at:`);
        print(`  ${link.href}`);
        print('If the browser is on another machine, the last page will fail to load. Paste its URL here.');
        if (process.stdout.isTTY && process.env['SSH_CONNECTION'] === undefined) void openBrowser(link);
        return waitForRedirect(listener, state);
      },
    });
    await lockLogin(file, () => saveJson(file, login));
    print(`Signed in to ${name}.`);
  } catch (error) {
    const cause = createRedactor(launch)(errorMessage(error)).replaceAll(/\s+/g, ' ').slice(0, 300).replace(/\.$/, '');
    const next =
      error instanceof SignInImpossible
        ? 'In its settings, add an Authorization header or an OAuth client that you registered with the server.'
        : 'Try again.';
    throw new CommandError('SignInFailed', `The sign-in to ${name} has failed: ${cause}. ${next}`, {
      hint: HOOKS_INSTEAD,
      cause: error,
    });
  } finally {
    listener.close().closeAllConnections();
  }
}

async function openBrowser(link: URL): Promise<void> {
  const { default: open } = await import('open');
  await open(link.href).catch(() => undefined);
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
      if (!take(line)) print('That URL does not match this sign-in. Paste the whole URL, including code= and state=.');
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
