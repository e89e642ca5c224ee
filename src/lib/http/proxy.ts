// A separate file, because a bundle loses the export names of CommonJS packages that are imported on demand.
// oxlint-disable no-restricted-properties -- Proxies apply to the whole process, and undici reads NO_PROXY itself.
import { Client, EnvHttpProxyAgent, fetch as fetchBy, type Dispatcher } from 'undici';
import { isCidrNetwork, isInAnyNetwork } from '../../policy/addresses.ts';

/**
 * Opens a connection to a service, through the proxy in `HTTPS_PROXY` or `HTTP_PROXY` unless `NO_PROXY` exempts the
 * host. The caller must close it.
 */
export function createClientWithProxySettings(
  origin: string,
  options: Pick<Client.Options, 'maxResponseSize' | 'headersTimeout' | 'bodyTimeout'> = {},
): Dispatcher {
  return needsProxy(origin, process.env) ? createProxyAgent(options) : new Client(origin, options);
}

let proxy: EnvHttpProxyAgent | undefined;

/** Calls `fetch` with the same proxy settings. Never use it for effects, because `fetch` repeats some requests. */
export async function fetchWithProxySettings(url: string, request: RequestInit): Promise<Response> {
  if (!needsProxy(url, process.env)) return fetch(url, request);
  proxy ??= createProxyAgent();
  // The types of Node's `fetch` and of undici's differ in details.
  const options = { ...request, dispatcher: proxy } as unknown as Parameters<typeof fetchBy>[1];
  return fetchBy(url, options);
}

/** Returns an agent that uses the proxies of the environment, if any are set. */
export function createProxyAgent(options: EnvHttpProxyAgent.Options = {}): EnvHttpProxyAgent {
  return new EnvHttpProxyAgent({ ...options, ...readProxies(process.env) });
}

/** Returns the addresses of the proxies. Other programs also accept them without `http://`. */
function readProxies(env: NodeJS.ProcessEnv): { readonly httpProxy?: string; readonly httpsProxy?: string } {
  const readProxyAddress = (name: string): string | undefined => {
    const address = env[name.toLowerCase()] || env[name];
    return address && !address.includes('://') ? `http://${address}` : address;
  };
  const [httpProxy, httpsProxy] = [readProxyAddress('HTTP_PROXY'), readProxyAddress('HTTPS_PROXY')];
  return { ...(httpProxy && { httpProxy }), ...(httpsProxy && { httpsProxy }) };
}

export function needsProxy(url: string, env: NodeJS.ProcessEnv): boolean {
  const isProxyConfigured = ['HTTPS_PROXY', 'https_proxy', 'HTTP_PROXY', 'http_proxy'].some((name) => env[name]);
  // The agent compares hosts with `NO_PROXY`, but ignores networks such as 10.0.0.0/8.
  const networks = (env['no_proxy'] ?? env['NO_PROXY'] ?? '').split(/[,\s]/).filter(isCidrNetwork);
  return isProxyConfigured && !isInAnyNetwork(new URL(url).hostname.replaceAll(/[[\]]/g, ''), networks);
}
