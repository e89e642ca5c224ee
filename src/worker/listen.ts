import { once } from 'node:events';
import type { Server } from 'node:net';
import { formatAddress, type Address } from '../config/address.ts';
import { BadConfiguration } from '../config/configuration-errors.ts';
import { errorMessage } from '../contract/text.ts';

const CAUSES: Readonly<Record<string, string>> = {
  EADDRINUSE: 'the port is already in use. Give each process its own port',
  EACCES: 'this user may not use the port. Choose a port above 1023',
  EADDRNOTAVAIL: 'the host is not an address of this machine. Use 127.0.0.1 or 0.0.0.0',
  ENOTFOUND: 'the host is unknown. Use 127.0.0.1 or 0.0.0.0',
};

/** Listens at the address of a setting. Throws {@link BadConfiguration} with the cause. */
export async function listenAt(server: Server, address: Address, setting: string): Promise<void> {
  try {
    await once(server.listen(address), 'listening');
  } catch (cause) {
    const why = CAUSES[(cause as NodeJS.ErrnoException).code ?? ''] ?? errorMessage(cause);
    throw new BadConfiguration(`${setting}=${formatAddress(address)} cannot be used: ${why}.`, { cause });
  }
}
