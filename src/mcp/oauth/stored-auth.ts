import { saveJson } from '../../config/mcp/files.ts';
import { getLoginFile, lockLogin, readMcpLogin, type McpLogin } from '../../config/mcp/logins.ts';
import type { McpServer } from '../../contract/mcp.ts';
import type { RemoteAuth } from '../remote.ts';

export const MCP_LOGIN_COMMAND = 'mandate mcp login';

/** Returns whether a server is remote, and its settings have no `Authorization` of their own. */
export function maySignIn({ launch }: McpServer): boolean {
  return 'url' in launch && !Object.keys(launch.headers).some((name) => /^authorization$/i.test(name));
}

/** Returns the sign-in of a session. It reads the file for each request, which other sessions renew too. */
export function createStoredAuth(
  server: McpServer,
  { folder, dataFolder }: { readonly folder: string; readonly dataFolder: string },
  onHeader: (header: string) => void,
): RemoteAuth | undefined {
  const { id, name, launch, isUnwrapped } = server;
  if (!('url' in launch) || !maySignIn(server)) return undefined;
  const file = getLoginFile(dataFolder, id);
  // The model reads this, and an address may contain a key.
  const advice = `A person must run in ${folder}: ${MCP_LOGIN_COMMAND} ${name}${isUnwrapped ? ' --url URL' : ''}`;
  const renew = (refused: string | undefined): Promise<string | undefined> =>
    lockLogin(file, async () => {
      const login = readMcpLogin(file, launch.url);
      if (login?.accessToken !== undefined && toHeader(login) !== refused) return toHeader(login);
      if (login?.refreshToken === undefined) throw new Error(`The login has expired. ${advice}`);
      const { renewMcpLogin } = await import('./flows.ts');
      const renewed = await renewMcpLogin(login, login.refreshToken).catch((error: Error) => {
        throw new Error(`The login could not be renewed: ${error.message}. Try again. If it stays so: ${advice}`);
      });
      saveJson(file, renewed);
      if (renewed.accessToken === undefined) throw new Error(`The login has expired. ${advice}`);
      return toHeader(renewed);
    });
  let latest: string | undefined;
  return {
    async getHeader() {
      const login = readMcpLogin(file, launch.url);
      const isDue = login?.renewAtMs !== undefined && login.renewAtMs <= Date.now();
      const header = isDue ? await renew(toHeader(login)) : toHeader(login);
      if (header !== undefined && header !== latest) onHeader((latest = header));
      return header;
    },
    async renew(refused, challenge) {
      if (readMcpLogin(file, launch.url) !== undefined) await renew(refused);
      // Otherwise the server refuses a key in another header.
      else if (/\bbearer\b/i.test(challenge ?? '') || Object.keys(launch.headers).length === 0) throw new Error(advice);
    },
  };
}

function toHeader(login: McpLogin | undefined): string | undefined {
  return login?.accessToken === undefined ? undefined : `Bearer ${login.accessToken}`;
}
