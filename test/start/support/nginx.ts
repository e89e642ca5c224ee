import { spawnSync } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { execa } from 'execa';
import { spawnProcessEndingWithParent } from '../../../src/dev/temporal-process.ts';
import { until } from '../../support/until.ts';
import { quoteGuide } from './deploy-guide.ts';

// Debian leaves /usr/sbin out of an ordinary user's PATH.
export const NGINX = ['nginx', '/usr/sbin/nginx'].find((program) => spawnSync(program, ['-v']).status === 0);

export interface Nginx {
  readonly url: string;
  /** The path of the self-signed certificate. */
  readonly certificate: string;
  stop(): Promise<void>;
}

/** Starts nginx with the deployment guide's server block, and keeps its files in `folder`. */
export async function startNginx(folder: string, port: number, upstream: string): Promise<Nginx> {
  const inFolder = (name: string): string => path.join(folder, name);
  await execa({ cwd: folder })`openssl req -x509 -newkey rsa:2048 -nodes -keyout privkey.pem -out fullchain.pem
    -subj /CN=localhost -addext subjectAltName=DNS:localhost`;
  const server = quoteGuide('proxy_pass')
    .replace(/listen \d+/, `listen 127.0.0.1:${port}`)
    .replace(/127\.0\.0\.1:8320/g, upstream)
    .replaceAll('/etc/letsencrypt/live/mandate.example.org', folder);
  const stop = await runNginx(folder, server);
  return { url: `https://localhost:${port}`, certificate: inFolder('fullchain.pem'), stop };
}

/** Starts nginx with any server block, and returns the function that stops it. */
export async function runNginx(folder: string, server: string): Promise<() => Promise<void>> {
  const inFolder = (name: string): string => path.join(folder, name);
  // Only root can write to the default folders.
  const tempPaths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((use) => `${use}_temp_path nginx-${use};`);
  await writeFile(
    inFolder('nginx.conf'),
    `daemon off; master_process off; pid nginx.pid; error_log stderr; events {}
    http { access_log off; ${tempPaths.join(' ')} ${server} }`,
  );

  const nginx = await spawnProcessEndingWithParent(NGINX ?? 'nginx', ['-p', folder, '-c', 'nginx.conf']);
  await until('nginx to listen', async () => {
    if (nginx.hasEnded()) throw new Error(await nginx.lastLines());
    return existsSync(inFolder('nginx.pid'));
  });
  return () => nginx.stop();
}
