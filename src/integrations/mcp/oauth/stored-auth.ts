import { getLoginFile, readMcpLogin } from '../../../config/mcp/logins.ts';
import type { McpServer } from '../../../contract/mcp.ts';
import { RenewalFailed } from '../link.ts';
import type { RemoteAuth } from '../remote.ts';
import { renewStoredLogin, toAuthorization, type RenewLogin } from './renewal.ts';

export const MCP_LOGIN_COMMAND = 'mandate mcp login';

// A person may paste the scopes into a shell, and the server has chosen them.
const PLAIN_SCOPES = /^[\w.:/][\w .:/-]{0,300}$/;

interface AuthOptions {
  readonly folder: string;
  readonly dataFolder: string;
  /** Default: in this process. */
  readonly renewLogin?: RenewLogin | undefined;
}

/** Returns why Mandate must not sign in to a server, or not with a further scope. */
export function explainNoSignIn({ launch }: McpServer, furtherScope?: string): string | undefined {
  if (!('url' in launch)) return 'it is a local program';
  if (Object.keys(launch.headers).some((name) => /^authorization$/i.test(name)))
    return 'its settings have the header Authorization';
  if (launch.oauth === false) return 'its settings turn OAuth off';
  const { scope } = launch.oauth ?? {};
  return scope === undefined || furtherScope === undefined ? undefined : `its settings limit the scopes to "${scope}"`;
}

/** Returns the sign-in of a session. It reads the file for each request, which other sessions renew too. */
export function createStoredAuth(
  server: McpServer,
  { folder, dataFolder, renewLogin = renewStoredLogin }: AuthOptions,
  onHeader: (header: string) => void,
): RemoteAuth | undefined {
  const { name, launch, isUnwrapped } = server;
  if (!('url' in launch) || explainNoSignIn(server) !== undefined) return undefined;
  const file = getLoginFile(dataFolder, server);
  // The model reads this, and an address may contain a key.
  const advice = `A person must run in ${folder}: ${MCP_LOGIN_COMMAND} ${name}${isUnwrapped ? ' --url URL' : ''}`;
  const renew = async (refused: string | undefined): Promise<string> => {
    await renewLogin({ file, url: launch.url, refused }).catch((error: Error) => {
      throw new RenewalFailed(`The login could not be renewed: ${error.message}. Try again. If it stays so: ${advice}`);
    });
    const header = toAuthorization(readMcpLogin(file, launch.url));
    if (header === undefined) throw new Error(`The login has expired. ${advice}`);
    return header;
  };
  let latest: string | undefined;
  return {
    async getHeader() {
      const login = readMcpLogin(file, launch.url);
      const isDue = login?.renewAtMs !== undefined && login.renewAtMs <= Date.now();
      const header = isDue ? await renew(toAuthorization(login)) : toAuthorization(login);
      if (header !== undefined && header !== latest) onHeader((latest = header));
      return header;
    },
    async renew(refused, challenge) {
      if (readMcpLogin(file, launch.url) !== undefined) await renew(refused);
      // Otherwise the server refuses a key in another header.
      else if (/\bbearer\b/i.test(challenge ?? '') || Object.keys(launch.headers).length === 0) throw new Error(advice);
    },
    adviseOnScope(needed) {
      const obstacle = explainNoSignIn(server, needed);
      if (obstacle !== undefined) return { advice: `Mandate does not ask for more, because ${obstacle}` };
      return { advice: `${advice} --scope ${PLAIN_SCOPES.test(needed) ? `'${needed}'` : 'SCOPES'}`, needsLogin: true };
    },
  };
}
