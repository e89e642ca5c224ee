import type * as Http from 'node:http';
import type { Socket } from 'node:net';

// Hooks use Node's own client, because `fetch` and undici would take longer to load than a hook takes to judge.

const LOOPBACK = /^(?:localhost|127(?:\.\d+){3}|::1)$/;

/** Its message names the setting, but not its value, which may contain a password. */
export class ProxyFailure extends Error {}

export function loadClient({ protocol }: URL): Pick<typeof Http, 'request'> {
  return protocol === 'https:' ? process.getBuiltinModule('node:https') : process.getBuiltinModule('node:http');
}

/** Connects through the proxy of the environment. Returns undefined if the address needs no proxy. */
export async function openTunnel(
  target: URL,
  env: NodeJS.ProcessEnv,
  signal: AbortSignal,
): Promise<Socket | undefined> {
  const isSecure = target.protocol === 'https:';
  const names = [...(isSecure ? ['https_proxy', 'HTTPS_PROXY'] : []), 'http_proxy', 'HTTP_PROXY'];
  const setting = names.find((name) => env[name]);
  const host = target.hostname.replaceAll(/[[\]]/g, '');
  const port = target.port || (isSecure ? '443' : '80');
  const exemptions = (env['no_proxy'] ?? env['NO_PROXY'] ?? '').toLowerCase().split(/[,\s]+/);
  if (setting === undefined || LOOPBACK.test(host) || exemptions.some((each) => exempts(each, host, port)))
    return undefined;
  const socket = await connect(env[setting] ?? '', `${target.hostname}:${port}`, signal).catch(
    ({ code, message }: NodeJS.ErrnoException) => {
      throw new ProxyFailure(`the proxy in ${setting} fails with ${code ?? message}`);
    },
  );
  if (!isSecure) return socket;
  const isAddress = process.getBuiltinModule('node:net').isIP(host) !== 0;
  const secure = process
    .getBuiltinModule('node:tls')
    .connect({ socket, host, ...(!isAddress && { servername: host }) });
  await process.getBuiltinModule('node:events').once(secure, 'secureConnect', { signal });
  return secure;
}

/** Returns whether an entry of `NO_PROXY` names a host, its domain or its network. */
function exempts(entry: string, host: string, port: string): boolean {
  const [network = '', bits] = entry.split('/');
  if (bits === undefined) {
    const domain = entry.replace(/^\*?\./, '');
    return (
      entry === '*' || [host, `${host}:${port}`].some((each) => domain !== '' && `.${each}`.endsWith(`.${domain}`))
    );
  }
  const { BlockList, isIP } = process.getBuiltinModule('node:net');
  const version = isIP(network);
  if (version === 0 || version !== isIP(host) || !/^\d+$/.test(bits) || Number(bits) > (version === 4 ? 32 : 128))
    return false;
  const family = version === 4 ? 'ipv4' : 'ipv6';
  const networks = new BlockList();
  networks.addSubnet(network, Number(bits), family);
  return networks.check(host, family);
}

function connect(address: string, authority: string, signal: AbortSignal): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const proxy = new URL(address.includes('://') ? address : `http://${address}`);
    const login = Buffer.from(decodeURIComponent(`${proxy.username}:${proxy.password}`)).toString('base64');
    const headers = { Host: authority, ...(proxy.username !== '' && { 'Proxy-Authorization': `Basic ${login}` }) };
    // Node would check the certificate of a proxy against the header Host.
    const options = { method: 'CONNECT', path: authority, headers, agent: false, signal, servername: proxy.hostname };
    loadClient(proxy)
      .request(proxy.origin, options)
      .on('connect', ({ statusCode }, socket) => {
        if (statusCode === 200) return resolve(socket);
        socket.destroy();
        reject(new Error(`status ${statusCode}`));
      })
      .on('error', reject)
      .end();
  });
}
