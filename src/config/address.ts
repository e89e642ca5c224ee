import { z } from 'zod';

/** An address to listen on. */
export interface Address {
  readonly host: string;
  readonly port: number;
}

/** Parses `HOST:PORT` or `[IPV6]:PORT`. Returns undefined for other text. */
export function parseAddress(text: string): Address | undefined {
  const [, ipv6, host = ipv6, port = ''] = /^(?:\[(.+)\]|([^/\s]+)):(\d{1,5})$/.exec(text) ?? [];
  return host === undefined || Number(port) > 65_535 ? undefined : { host, port: Number(port) };
}

export function formatAddress({ host, port }: Address): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

/** A setting with a fixed address, at which other programs expect this process. */
export const AddressSetting = z
  .string()
  .refine(
    (text) => (parseAddress(text)?.port ?? 0) > 0,
    'the address must be HOST:PORT with a port from 1 to 65535, such as 127.0.0.1:9464',
  )
  .transform(parseAddress);
