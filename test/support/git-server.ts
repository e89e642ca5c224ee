import { spawnSync } from 'node:child_process';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { onTestFinished } from 'vitest';

interface Served {
  /** The folder that has the repositories. */
  readonly root: string;
  readonly env: NodeJS.ProcessEnv;
  /** `USER:PASSWORD`, which pushes need. */
  readonly login: string;
  /** Whether fetches need the login too. */
  readonly isPrivate?: boolean;
}

/** Serves repositories with git's own HTTP program until the test ends. Returns the host with its port. */
export async function serveGit({ root, env: given, login, isPrivate = false }: Served): Promise<string> {
  const server = createServer((request, response) => {
    const { pathname, search } = new URL(request.url ?? '', 'http://localhost');
    if (
      (isPrivate || request.url?.includes('receive-pack')) &&
      request.headers.authorization !== `Basic ${btoa(login)}`
    ) {
      response.writeHead(401, { 'www-authenticate': 'Basic realm="git"' }).end();
      return;
    }
    const env = {
      ...given,
      GIT_PROJECT_ROOT: root,
      GIT_HTTP_EXPORT_ALL: '1',
      GIT_PROTOCOL: String(request.headers['git-protocol'] ?? ''),
      REMOTE_USER: 'ana',
      REQUEST_METHOD: request.method,
      PATH_INFO: pathname,
      QUERY_STRING: search.slice(1),
      CONTENT_TYPE: request.headers['content-type'],
    };
    void buffer(request).then((input) => {
      const { stdout } = spawnSync('git', ['http-backend'], { env, input });
      const type = /^Content-Type: (.*)\r$/m.exec(stdout.toString('latin1'))?.[1];
      return response.writeHead(200, { 'content-type': type }).end(stdout.subarray(stdout.indexOf('\r\n\r\n') + 4));
    });
  });
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}
