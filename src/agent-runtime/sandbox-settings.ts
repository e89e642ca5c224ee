import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import path from 'node:path';
import { isInFolders } from '../files/inside.ts';
import { readOptionalText } from '../files/read-file.ts';
import { opensAllPorts } from '../policy/sandbox-access.ts';
import { CREDENTIALS, REGISTRIES } from './sandbox-lists.ts';
import { listTokenFiles } from './sandbox-tokens.ts';
import { listWindowsHomes } from './windows-homes.ts';

/** What a program in the sandbox may use. It can read everything else except `hidden` and credentials. */
export interface Confinement {
  readonly write: readonly string[];
  /** Paths inside hidden folders that the program may read. */
  readonly read: readonly string[];
  readonly hidden: readonly string[];
  /** The user's sources, which are hidden except for the program and the script that a command names. */
  readonly sources?: readonly string[];
  /** Lets the program read the `sources` all the same. */
  readonly seesSources?: boolean;
  /** Variables for the program alone. They may name folders that an agent writes, so the runtime must not get them. */
  readonly variables?: Readonly<Record<string, string>>;
  /** Hosts besides the package registries, each with an optional port. */
  readonly hosts: readonly string[];
  /** Hosts with ports that stay closed, whatever `hosts` has. */
  readonly closed: readonly string[];
  /** The folder for the home folder and the caches of package managers. */
  readonly cache: string;
  /** Files for the home folder, by their paths in it. */
  readonly homeFiles?: ReadonlyMap<string, Buffer>;
}

/** Returns the real paths of all that a program must not read. Under WSL, the user also has a home folder in Windows. */
export function listSecretPaths(
  { hidden, sources = [] }: Pick<Confinement, 'hidden' | 'sources'>,
  home: string,
  mounts = readOptionalText('/proc/mounts'),
): string[] {
  const ofWindows = listWindowsHomes(mounts);
  const credentials = [home, ...ofWindows].flatMap((each) =>
    [...CREDENTIALS, ...listTokenFiles(each)].map((name) => path.join(each, name)),
  );
  return resolveExisting([
    ...hidden,
    ...sources,
    ...credentials,
    ...ofWindows.map((each) => path.join(each, 'AppData')),
  ]);
}

/** Returns the settings of sandbox-runtime. `used` has the texts in which the program is told about paths. */
export function createSettings(confinement: Confinement, home: string, used: readonly string[]): object {
  const { write, read, hidden, seesSources, hosts, closed } = confinement;
  const secret = listSecretPaths(seesSources ? { hidden } : confinement, home);
  const allowWrite = resolveExisting(write);
  const allowRead = resolveExisting([...read, ...write]);
  // The runtime accepts no name without a dot, which it cannot allow either.
  const deniedDomains = closed.filter((host) => /^localhost:|[.[]/.test(host));
  const network = { allowedDomains: [...REGISTRIES, ...hosts], deniedDomains };
  if (process.platform !== 'linux') {
    return {
      network: {
        ...network,
        allowUnixSockets: [...write, ...read],
        // One rule of macOS allows both to listen and to connect to every local port.
        allowLocalBinding: hosts.some(opensAllPorts),
      },
      filesystem: { denyRead: secret.map(toPattern), allowRead: allowRead.map(toPattern), allowWrite, denyWrite: [] },
    };
  }
  const tmp = realpathSync('/tmp');
  const shared = listUsedFolders(tmp, [home, ...used]).filter((each) => !isInFolders(each, [...secret, ...allowWrite]));
  const sockets = listSockets().filter((each) => !isInFolders(each, [tmp]) || isInFolders(each, shared));
  const readOnly = [...shared, ...allowRead.filter((each) => !allowWrite.includes(each))];
  // The runtime mounts a readable folder over the writable ones in it, unless they are named here.
  const covered = allowWrite.filter(
    (each) => isInFolders(path.dirname(each), readOnly) && statSync(each).isDirectory(),
  );
  return {
    // Hooks and many tools need Unix sockets, so those of the machine are hidden instead.
    network: { ...network, allowAllUnixSockets: true },
    filesystem: {
      // A hidden folder is replaced by an empty one that can be written.
      denyRead: [tmp, ...resolveExisting(['/run']), ...secret.map(toPattern), ...sockets, ...covered],
      allowRead: [
        ...shared,
        ...allowRead.map(toPattern),
        ...['/run/current-system'].filter((each) => existsSync(each)),
      ],
      allowWrite,
      denyWrite: [],
    },
  };
}

/** The runtime reads these characters as a pattern, which would not match the path itself. */
function toPattern(file: string): string {
  return file.replaceAll(/[*?[\]]/g, '?');
}

/** The runtime mounts a path only where it really is. */
export function resolveExisting(paths: readonly string[]): string[] {
  return paths.flatMap((each) => (!path.isAbsolute(each) ? [each] : existsSync(each) ? [realpathSync(each)] : []));
}

/** Returns the entries of the machine's /tmp that hold a path in the texts, such as a program and its libraries. */
function listUsedFolders(tmp: string, texts: readonly string[]): string[] {
  const paths = texts.flatMap((text) => [text, ...text.split(/[\s:=,;'"]+/)]).filter((each) => path.isAbsolute(each));
  const entries = [...paths.map((each) => path.normalize(each)), ...resolveExisting(paths)]
    .filter((each) => each.startsWith(`${tmp}/`))
    .map((each) => path.join(tmp, each.slice(tmp.length + 1).split('/')[0] ?? ''));
  return [...new Set(resolveExisting(entries))].filter((each) => each.startsWith(`${tmp}/`));
}

/** Returns where programs such as Docker, databases and the SSH agent listen, which would act for the agent. */
function listSockets(): string[] {
  const table = existsSync('/proc/net/unix') ? readFileSync('/proc/net/unix', 'utf8') : '';
  // The sockets of other runs come and go, and those of their hooks need a secret.
  const paths = [...new Set(table.match(/(?<= )\/.+$/gm))].filter((each) => !/\/mandate-(?:box|hook)-/.test(each));
  return paths.flatMap((each) => {
    try {
      const real = realpathSync(each);
      return !isInFolders(real, ['/run']) && canEnter(path.dirname(real)) ? [real] : [];
    } catch {
      return [];
    }
  });
}

/** In the sandbox, even root cannot enter the private folder of another user, so nothing can be mounted there. */
function canEnter(folder: string): boolean {
  const { uid, gid, mode } = statSync(folder);
  const isMember = gid === process.getegid?.() || process.getgroups?.().includes(gid) === true;
  const mayPass = uid === process.geteuid?.() || (mode & (isMember ? 0o010 : 0o001)) !== 0;
  return mayPass && (folder === '/' || canEnter(path.dirname(folder)));
}
