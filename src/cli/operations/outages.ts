import { join } from 'node:path';
import type { Config } from '../../config/config.ts';
import type { Gap, GlobalStop } from '../../contract/global-stop.ts';
import type { HealthFacts } from '../../contract/health.ts';
import { getHealth, type HealthProblem, type KnownHealth } from '../../display/operations/health.ts';
import { getStopStanding } from '../../display/operations/stop-standing.ts';
import { isServiceStopped } from '../../dev/environment.ts';
import { isDiskFull } from '../../files/disk-space.ts';
import { CLOSE_GAP, describeGap } from '../../policy/dispatch/gap.ts';
import { SET_BACK_BY } from '../../store/recovery.ts';
import { HOOK_FOLDER } from '../../integrations/hook/hook-server.ts';
import { findFailedStart } from '../../integrations/hook/start-in-background.ts';
import { fetchReadiness } from './fetch-readiness.ts';

interface KnownFacts {
  /** The address of the page that runs for this data folder. */
  readonly page: string | undefined;
  readonly globalStop: GlobalStop | undefined;
  readonly gap?: Gap | undefined;
  readonly work?: HealthFacts | undefined;
}

/** Lists the outages that `status` and `doctor` show. Only the running server knows some of them. */
export async function listOutages(
  config: Config,
  { page, globalStop, gap, work }: KnownFacts,
): Promise<HealthProblem[]> {
  const own = [...checkOwnMachine(config), ...(await checkService(config))];
  const checks = await askServer(config.url ?? page ?? config.mode.localUrl ?? config.page?.url);
  // This machine and the server can both find the disk full.
  const others = getHealth({ ...work, checks }).problems.filter(
    ({ check }) => !own.some((each) => each.check === check),
  );
  return [...own, ...others, ...checkGlobalStop(globalStop), ...checkGap(gap)];
}

function* checkOwnMachine({ dataFolder, url }: Config): Generator<HealthProblem> {
  if (url !== undefined) return;
  if (isDiskFull(dataFolder))
    yield { check: 'disk', detail: `the disk that contains ${dataFolder} is full`, todo: 'free some space' };
  const cause = findFailedStart(join(dataFolder, HOOK_FOLDER))?.replaceAll(/\s*\n\s*/g, ' ');
  if (cause === undefined) return;
  const detail = `Mandate could not start in the background: ${cause}`;
  yield { check: 'start', detail, todo: 'fix the error, then run: mandate dev --detach' };
}

async function checkService(config: Config): Promise<HealthProblem[]> {
  if (!(await isServiceStopped(config))) return [];
  const todo = `start its service, or run: ${config.mode.startCommand}`;
  return [{ check: 'server', detail: "the server isn't running, so agents' calls fail", todo }];
}

async function askServer(address: string | undefined): Promise<KnownHealth['checks']> {
  if (address === undefined) return undefined;
  // The page may be behind a proxy that does not pass this path.
  const ask = () => fetchReadiness(address).catch(() => undefined);
  const first = await ask();
  // On a busy machine, a check can miss its time once.
  return (first?.ready === false ? await ask() : first)?.checks;
}

function checkGlobalStop(stop: GlobalStop | undefined): HealthProblem[] {
  if (stop?.by !== SET_BACK_BY) return [];
  const { subject, since, reason, resumeCommand } = getStopStanding(stop);
  const detail = `Mandate automatically stopped ${subject} at ${since}: ${reason}`;
  return [{ check: 'stop', detail, todo: `review "mandate restored", then resume with: ${resumeCommand}` }];
}

function checkGap(gap: Gap | undefined): HealthProblem[] {
  if (gap === undefined) return [];
  const detail = `${describeGap(gap)}, so all calls and actions need approval`;
  return [{ check: 'gap', detail, todo: `check what agents did in that time, then run: ${CLOSE_GAP}` }];
}
