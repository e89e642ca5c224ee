import { parseHost } from '../policy/sandbox-access.ts';

const REFUSED = /refused|ECONNREFUSED|(?:n't|not|failed to) connect/i;
const LOCAL_PORT = /(?:localhost|127\.0\.0\.1|::1\]?)(?::|\D{0,20}port )(\d{2,5})\b/;
const READ_ONLY = /EROFS|read-only file system/i;
const DOCKER =
  /(?:connect to|connecting to) (?:the )?(?:Docker|Podman)|(?:docker|podman)\.sock|valid Docker environment|container runtime strategy|fetching server API version|rootless Docker not found/i;
const MOST_NAMED = 3;

/** Returns what the sandbox has refused a failed program, with the options that permit it. `hosts` were refused by its proxy. */
export function explainRefusals(output: string, hosts: readonly string[], allowed: readonly string[]): string[] {
  const lines = output.split('\n').filter((line) => line.length < 1_000);
  const ports = lines.filter((line) => REFUSED.test(line)).flatMap((line) => LOCAL_PORT.exec(line)?.[1] ?? []);
  const socket = /\/\.s\.PGSQL\.(\d+)/.exec(output)?.[1];
  const folders = lines.filter((line) => READ_ONLY.test(line)).flatMap((line) => /\/[^\s'"`:,]+/.exec(line)?.[0] ?? []);
  const refused = first(hosts.map((host) => host.replace(/:443$/, '')));
  const open = allowed.map(parseHost).flatMap(({ port, isLocal }) => (isLocal ? [String(port)] : []));
  const local = first(ports.filter((port) => !open.includes(port))).map((port) => `localhost:${port}`);
  const allow = (names: readonly string[]): string => names.map((name) => `--allow-host ${name}`).join(' ');
  return [
    refused.length > 0 && `The sandbox refused ${refused.join(', ')}. Allow access with: ${allow(refused)}`,
    local.length > 0 && `The sandbox blocks local servers by default. Allow access with: ${allow(local)}`,
    socket !== undefined &&
      `The sandbox hides the PostgreSQL socket. Use its port: --allow-host localhost:${socket} --env PGHOST=localhost`,
    DOCKER.test(output) &&
      'The sandbox hides Docker, even if it runs, because a container can read and write all your files. Start the containers yourself, and name their ports with --allow-host localhost:PORT, or run the task with --no-sandbox',
    folders.length > 0 &&
      `The sandbox does not let programs write ${first(folders).join(', ')}. Move it to /tmp with the program's variable: --env NAME=/tmp/folder`,
  ].filter((sentence) => sentence !== false);
}

function first(names: readonly string[]): string[] {
  return [...new Set(names)].slice(0, MOST_NAMED);
}
