import { join } from 'node:path';
import type { Config } from '../../config/config.ts';
import type { Gap, GlobalStop } from '../../contract/global-stop.ts';
import { ownValue } from '../../values/own-value.ts';
import { isServiceStopped } from '../../dev/environment.ts';
import { isDiskFull } from '../../files/disk-space.ts';
import { CLOSE_GAP, describeGap } from '../../policy/dispatch/gap.ts';
import { SET_BACK_BY } from '../../store/recovery.ts';
import { HOOK_FOLDER } from '../../integrations/hook/hook-server.ts';
import { findFailedStart } from '../../integrations/hook/start-in-background.ts';
import { fetchReadiness } from './fetch-readiness.ts';

/** Something that keeps Mandate from working until a person acts. */
export interface Outage {
  readonly check: string;
  readonly detail: string;
  readonly todo: string;
}

interface KnownFacts {
  /** The address of the page that runs for this data folder. */
  readonly page: string | undefined;
  readonly globalStop: GlobalStop | undefined;
  readonly gap?: Gap | undefined;
}

const READ_LOG = "read the server's log";

// By the name of the check in `/ready`.
const NOT_READY: Readonly<Record<string, Omit<Outage, 'check'>>> = {
  database: { detail: 'the server cannot read its database', todo: READ_LOG },
  schema: { detail: "the server's database schema is outdated or unreadable", todo: 'run: mandate migrate' },
  writes: { detail: "the server's database is locked or read-only", todo: READ_LOG },
  disk: { detail: "the server's database disk is full", todo: 'free some space' },
  temporal: { detail: 'the server cannot reach Temporal', todo: READ_LOG },
  calls: { detail: 'the server failed to handle the latest calls from agents', todo: READ_LOG },
};

/** Lists the outages that `status` and `doctor` show. Only the running server knows some of them. */
export async function listOutages(config: Config, { page, globalStop, gap }: KnownFacts): Promise<Outage[]> {
  const outages = [
    ...checkOwnMachine(config),
    ...(await checkService(config)),
    ...(await askServer(config.url ?? page ?? config.mode.localUrl ?? config.page?.url)),
    ...checkGlobalStop(globalStop),
    ...checkGap(gap),
  ];
  return outages.filter(({ check }, index) => outages.findIndex((each) => each.check === check) === index);
}

function* checkOwnMachine({ dataFolder, url }: Config): Generator<Outage> {
  if (url !== undefined) return;
  if (isDiskFull(dataFolder))
    yield { check: 'disk', detail: `the disk that contains ${dataFolder} is full`, todo: 'free some space' };
  const cause = findFailedStart(join(dataFolder, HOOK_FOLDER))?.replaceAll(/\s*\n\s*/g, ' ');
  if (cause === undefined) return;
  const detail = `Mandate could not start in the background: ${cause}`;
  yield { check: 'start', detail, todo: 'fix the error, then run: mandate dev --detach' };
}

async function checkService(config: Config): Promise<Outage[]> {
  if (!(await isServiceStopped(config))) return [];
  const todo = `start its service, or run: ${config.mode.startCommand}`;
  return [{ check: 'server', detail: "the server isn't running, so agents' calls fail", todo }];
}

async function askServer(address: string | undefined): Promise<Outage[]> {
  if (address === undefined) return [];
  // The page may be behind a proxy that does not pass this path.
  const ask = () => fetchReadiness(address).catch(() => undefined);
  const first = await ask();
  // On a busy machine, a check can miss its time once.
  const { checks = {} } = (first?.ready === false ? await ask() : first) ?? {};
  return Object.entries(checks)
    .filter(([, isPassed]) => !isPassed)
    .map(([check]) => ({
      check,
      ...(ownValue(NOT_READY, check) ?? { detail: `the server's "${check}" health check is failing`, todo: READ_LOG }),
    }));
}

function checkGlobalStop(stop: GlobalStop | undefined): Outage[] {
  if (stop?.by !== SET_BACK_BY) return [];
  const detail = `Mandate automatically stopped ${stop.still.join(', ')} at ${stop.since}: ${stop.reason}`;
  return [{ check: 'stop', detail, todo: 'review "mandate restored", then resume with: mandate start-again' }];
}

function checkGap(gap: Gap | undefined): Outage[] {
  if (gap === undefined) return [];
  const detail = `${describeGap(gap)}, so all calls and actions need approval`;
  return [{ check: 'gap', detail, todo: `check what agents did in that time, then run: ${CLOSE_GAP}` }];
}
