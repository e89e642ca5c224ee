import { saveJson } from '../../../config/mcp/files.ts';
import { lockLogin, readMcpLogin, type McpLogin } from '../../../config/mcp/logins.ts';

export interface Renewal {
  /** The file of the login. */
  readonly file: string;
  readonly url: string;
  /** The value of `Authorization` that has expired. */
  readonly refused?: string | undefined;
}

/** Stores new tokens, or none if the login has ended. Rejects with the cause if a later try may work. */
export type RenewLogin = (renewal: Renewal) => Promise<void>;

export const renewStoredLogin: RenewLogin = ({ file, url, refused }) =>
  lockLogin(file, async () => {
    const login = readMcpLogin(file, url);
    // Another session may have been faster.
    if (login === undefined || (login.accessToken !== undefined && toAuthorization(login) !== refused)) return;
    if (login.refreshToken === undefined) return saveJson(file, { ...login, accessToken: undefined, renewAtMs: 0 });
    const { renewMcpLogin } = await import('./flows.ts');
    const renewed = await renewMcpLogin(login, login.refreshToken);
    // A person may have deleted the login meanwhile, with `wrap --undo`.
    if (readMcpLogin(file, url) !== undefined) saveJson(file, renewed);
  });

export function toAuthorization(login: McpLogin | undefined): string | undefined {
  return login?.accessToken === undefined ? undefined : `Bearer ${login.accessToken}`;
}
