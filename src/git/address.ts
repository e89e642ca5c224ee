/** The place of a repository on a server. */
export interface RemoteAddress {
  /** In lower case, without user and port. */
  readonly host: string;
  /** Without slashes at the ends and without `.git`. */
  readonly path: string;
}

const WITH_SCHEME = /^[a-z][a-z0-9+.-]*:\/\/(?:[^/]*@)?([^/]+?)(?::\d*)?\/(.*)$/i;
// A single letter before the colon is a drive of Windows.
const LIKE_SCP = /^(?:[^/@:]+@)?([^/:]{2,}):(?!\/\/)(.*)$/;

/** Returns the host and path of a remote, or undefined for a folder. */
export function parseRemoteAddress(remote: string): RemoteAddress | undefined {
  const [, host, path] = WITH_SCHEME.exec(remote) ?? LIKE_SCP.exec(remote) ?? [];
  if (host === undefined || path === undefined) return undefined;
  return { host: host.toLowerCase(), path: path.replace(/^\/+|(?:\.git)?\/*$/g, '') };
}

/** Removes credentials from a remote. The user name of SSH stays; that of HTTP is often a token. */
export function removeCredentials(remote: string): string {
  return remote.replace(/^(https?:\/\/)[^/]*@/i, '$1').replace(/^([a-z+]+:\/\/[^/:@]*):[^/]*@/i, '$1@');
}
