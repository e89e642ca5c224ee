import { readOptionalText } from '../files/read-file.ts';
import { findFreePorts, isFreePort } from './temporal-server.ts';

type PortRange = readonly [first: number, last: number];

// Below the ports of Kubernetes' services, and above most of those that developers use.
const PREFERRED: PortRange = [20_000, 29_999];
// Browsers refuse some ports up to 10080.
const USABLE: PortRange = [10_081, 65_535];
const MACOS_OUTGOING: PortRange = [49_152, 65_535];
const MAX_CANDIDATES = 100;
const STRIDE = 2_503;

// Starting from the process ID keeps servers that start together from choosing the same port.
let position = process.pid;

/** Returns a free port that the system won't give to an outgoing connection, so that it's still free at a later start. */
export async function findLastingPort(outgoing = readOutgoingRange()): Promise<number> {
  const preferred = listPortsOutside(PREFERRED, outgoing);
  const candidates = preferred.length >= MAX_CANDIDATES ? preferred : listPortsOutside(USABLE, outgoing);
  for (let tried = 0; tried < MAX_CANDIDATES; tried++) {
    position += STRIDE;
    const port = candidates[position % candidates.length];
    if (port !== undefined && (await isFreePort(port))) return port;
  }
  // Some servers use every port for outgoing connections.
  const [any = 0] = await findFreePorts(1);
  return any;
}

function readOutgoingRange(): PortRange {
  const linux = /(\d+)\s+(\d+)/.exec(readOptionalText('/proc/sys/net/ipv4/ip_local_port_range'));
  return linux === null ? MACOS_OUTGOING : [Number(linux[1]), Number(linux[2])];
}

function listPortsOutside([first, last]: PortRange, [from, to]: PortRange): number[] {
  const ports = Array.from({ length: last - first + 1 }, (_, index) => first + index);
  return ports.filter((port) => port < from || port > to);
}
