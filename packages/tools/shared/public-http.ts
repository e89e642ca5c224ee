import { settlesWithin } from './settles-within.ts';

// A name without a dot is a service of Compose or Kubernetes, and none of these endings exists on the internet.
const LOCAL_NAME = /^[a-z][\w-]*$|\.(?:localhost|local|internal|svc)\.?$/;
const IP_ADDRESS = /^[\d.]+$|:/;
const PRIVATE_IPV6 = /^(?:::1?$|f[c-e][\da-f]{2}:)/;
// 100.64 is Tailscale's, 198.18 OrbStack's and 240 Istio's. Google's Kubernetes gives its services 34.118.224.
const PRIVATE_IPV4 = [
  ['0.0.0.0', 8],
  ['10.0.0.0', 8],
  ['34.118.224.0', 20],
  ['100.64.0.0', 10],
  ['127.0.0.0', 8],
  ['169.254.0.0', 16],
  ['172.16.0.0', 12],
  ['192.168.0.0', 16],
  ['198.18.0.0', 15],
  ['240.0.0.0', 4],
] as const;

/** Returns whether a request to this URL would cross the internet without encryption. Throws if the lookup fails. */
export async function isPublicHttp(url: string, timeoutMs = 10_000): Promise<boolean> {
  const { protocol, hostname } = new URL(url);
  const host = hostname.replaceAll(/[[\]]/g, '');
  if (protocol === 'https:' || LOCAL_NAME.test(host)) return false;

  // Only its addresses tell `mandate.prod` in a cluster, or `mandate.corp.example.org` in a VPN, from a public host.
  const addresses = IP_ADDRESS.test(host) ? [host] : await lookUpHost(host, timeoutMs);
  // A host in a private network may also have a global IPv6 address.
  return !addresses.some(isPrivate);
}

export function describePublicHttp(url: string, exposed: string): string {
  return `${new URL(url).hostname} isn't on a private network, so http:// would expose ${exposed}. Use https:// in MANDATE_URL.`;
}

/** Finds nothing in a runtime without a resolver. An import would break its bundle. */
async function lookUpHost(host: string, timeoutMs: number): Promise<string[]> {
  const dns = (globalThis.process as Partial<NodeJS.Process> | undefined)?.getBuiltinModule?.('node:dns/promises');
  if (dns === undefined) return [];
  const found = dns.lookup(host, { all: true });
  if (!(await settlesWithin(found, timeoutMs))) throw new Error(`the lookup of ${host} timed out`);
  return (await found).map(({ address }) => address);
}

function isPrivate(address: string): boolean {
  if (address.includes(':')) return PRIVATE_IPV6.test(address);
  return PRIVATE_IPV4.some(([network, bits]) => readPrefix(address, bits) === readPrefix(network, bits));
}

function readPrefix(address: string, bits: number): number {
  return address.split('.').reduce((sum, part) => sum * 256 + Number(part), 0) >>> (32 - bits);
}
