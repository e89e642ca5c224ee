import { rmSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import type { Address } from '../config/address.ts';
import { readOptionalText } from '../files/read-file.ts';
import { replaceFile } from '../files/replace-file.ts';

/** The address at which `mandate dev` serves other machines. It outlasts the server. */
export interface Sharing extends Address {
  /** Tells a repeated order from the last one. */
  readonly id: string;
  /** The choice that returns if the server cannot listen here. */
  readonly former?: Sharing | undefined;
}

/** What a running server has made of a {@link Sharing}. It has either `url` or `error`. */
export interface SharingState {
  readonly id: string;
  readonly pid: number;
  readonly url?: string;
  readonly error?: string;
}

const WANTED_FILE = 'listen.json';
const STATE_FILE = 'listening.json';
// Containers and virtual machines are no way to a colleague.
const INNER_NETWORK = /^(?:docker|br-|veth|virbr|vmnet|bridge|podman|cni)/;

export function readSharing(dataFolder: string): Sharing | undefined {
  return read(join(dataFolder, WANTED_FILE)) as Sharing | undefined;
}

export function saveSharing(dataFolder: string, sharing: Sharing | undefined): void {
  save(join(dataFolder, WANTED_FILE), sharing);
}

/** Returns the state if the server with this process id has written it. */
export function readSharingState(dataFolder: string, pid: number): SharingState | undefined {
  const state = read(join(dataFolder, STATE_FILE)) as SharingState | undefined;
  return state?.pid === pid ? state : undefined;
}

export function saveSharingState(dataFolder: string, state: SharingState | undefined): void {
  save(join(dataFolder, STATE_FILE), state);
}

/** Returns the host by which other machines reach a server that listens on `host`. */
export function findOuterHost(host: string, interfaces = networkInterfaces()): string {
  if (host !== '0.0.0.0' && host !== '::') return host;
  const outer = Object.entries(interfaces)
    .flatMap(([name, addresses = []]) => (INNER_NETWORK.test(name) ? [] : addresses))
    .find(({ internal, family }) => !internal && family === 'IPv4');
  return outer?.address ?? '127.0.0.1';
}

function read(file: string): unknown {
  return JSON.parse(readOptionalText(file) || 'null') ?? undefined;
}

function save(file: string, value: object | undefined): void {
  if (value === undefined) rmSync(file, { force: true });
  else replaceFile(file, JSON.stringify(value));
}
