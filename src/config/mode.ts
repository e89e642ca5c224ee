import { BadConfiguration } from './configuration-errors.ts';
import type { ServerFile } from './server-file.ts';

/** Everything that differs between a data folder of `mandate start` and any other. */
export interface Mode {
  readonly startCommand: string;
  /** What to run if the SQLite database is missing. */
  readonly createCommand: string;
  readonly stopAdvice: string;
  /** Whether a command may start Mandate when it needs it. Otherwise, a stopped server is an outage. */
  readonly startsOnDemand: boolean;
  /** Whether agents may run on this machine, where they could read the database: as its workers' programs, or with hooks. */
  readonly hostsAgents: boolean;
  /** False if no worker could have the `agents` role: it may not run here, and other machines can't reach Temporal. */
  readonly supportsAgentsRole: boolean;
  /** Whether embedded workers only log errors and notifications, because a person reads their terminal. */
  readonly isQuiet: boolean;
  readonly embeddedTemporal: {
    readonly hasUi: boolean;
    /** Whether a start fails if the last port is taken, because users' workers are configured with it. */
    readonly keepsPort: boolean;
    /** Whether each commit waits for the disk. */
    readonly isDurable: boolean;
    /** Default: Temporal's own, which is one day. */
    readonly retentionDays?: number;
  };
  /** Where the server last listened. Other servers announce that to the hooks. */
  readonly localUrl?: string | undefined;
}

/** What the environment of this process says. */
interface GivenSettings {
  readonly hasDatabaseUrl: boolean;
  readonly hasTemporal: boolean;
  readonly usesApi: boolean;
  readonly trustsNamespace: boolean;
}

const DEFAULT_MODE: Mode = {
  startCommand: 'mandate dev',
  createCommand: 'mandate dev',
  stopAdvice: 'Stop all of its processes first. For a local server, run: mandate dev --stop',
  startsOnDemand: true,
  hostsAgents: true,
  supportsAgentsRole: true,
  isQuiet: true,
  embeddedTemporal: { hasUi: true, keepsPort: false, isDurable: false },
};

/** Throws {@link BadConfiguration} if the environment contradicts the server that the folder belongs to. */
export function decideMode(dataFolder: string, server: ServerFile | undefined, given: GivenSettings): Mode {
  if (server === undefined) return DEFAULT_MODE;
  requireServerSettings(dataFolder, server, given);
  return {
    startCommand: 'mandate start',
    createCommand: server.database === undefined ? 'mandate start' : 'mandate restore BACKUP',
    stopAdvice: 'Stop the server where you started it: with Ctrl-C, "systemctl stop" or "docker stop".',
    startsOnDemand: false,
    hostsAgents: false,
    supportsAgentsRole: usesExternalTemporal(server, given.hasTemporal),
    isQuiet: false,
    // A restore needs Temporal's records since the backup, and one day would barely cover a nightly one.
    embeddedTemporal: { hasUi: false, keepsPort: true, isDurable: true, retentionDays: 3 },
    localUrl: server.localUrl,
  };
}

export function usesExternalTemporal(server: ServerFile, hasTemporal: boolean): boolean {
  // A shell may have the embedded server's address in TEMPORAL_ADDRESS.
  return server.temporal === undefined ? hasTemporal : server.temporal === 'external';
}

function requireServerSettings(dataFolder: string, server: ServerFile, given: GivenSettings): void {
  if (given.trustsNamespace) {
    throw new BadConfiguration(
      'MANDATE_TRUST_NAMESPACE=yes doesn\'t work with "mandate start", which always requires authentication. Unset the variable.',
    );
  }
  if (given.usesApi) return;
  // After a move, the folder still has the old databases, which lack every action since.
  const missing = [
    ...(server.database === 'postgresql' && !given.hasDatabaseUrl ? ['DATABASE_URL'] : []),
    ...(server.temporal === 'external' && !given.hasTemporal ? ['TEMPORAL_ADDRESS'] : []),
  ];
  if (missing.length === 0) return;
  throw new BadConfiguration(
    `The server in ${dataFolder} uses ${missing.join(' and ')}, which you haven't set here. Set the same variables as for the server's last start.`,
  );
}
