import { createReadActivities } from '../../activities/read-activities.ts';
import type { Mandate } from '../../client.ts';
import { MandateError } from '../../client/error.ts';
import { listCodingAgentSessions, listMostUrgentRequests, listRuns } from '../../client/lists.ts';
import { requireAgentStage } from '../../client/run/agent-stage.ts';
import { isNoServerConfigured, readConfig } from '../../config/config.ts';
import type { Store } from '../../store/open.ts';
import { pauseText } from '../dispatch/pause-text.ts';
import { printToStderr } from '../output.ts';
import { connectToRunningServer } from './session.ts';
import { withExistingStore } from './store.ts';

type Reader = Pick<
  Mandate,
  | 'agentSession'
  | 'agentSessions'
  | 'inbox'
  | 'log'
  | 'report'
  | 'request'
  | 'runs'
  | 'show'
  | 'standstill'
  | 'unknowns'
>;

/**
 * Runs a command that only reads. Reads from the local database, which is much faster, unless a server or an API is
 * configured.
 */
export async function withReader<T>(read: (mandate: Reader) => Promise<T>): Promise<T> {
  const runWithWarning = async (mandate: Reader): Promise<T> => {
    const answer = await read(mandate);
    await warnAboutStop(mandate);
    return answer;
  };
  const config = readConfig(process.env);
  let unknown: unknown;
  if (isNoServerConfigured(process.env)) {
    try {
      return await withExistingStore((store) => runWithWarning(createDatabaseReader(store)));
    } catch (error) {
      if (!(error instanceof MandateError)) throw error;
      unknown = error;
    }
  }
  // The database does not contain new and refused runs.
  const session = await connectToRunningServer(config);
  if (session === undefined) throw unknown;
  try {
    return await runWithWarning(session.mandate);
  } finally {
    await session.close();
  }
}

/** Prints a warning if an operator has stopped something. */
export async function warnAboutStop(mandate: Pick<Mandate, 'standstill'>): Promise<void> {
  // The warning must not make the command fail.
  const { standstill: globalStop } = await mandate.standstill().catch(() => ({ standstill: undefined }));
  if (globalStop === undefined) return;
  const what = globalStop.still.join(', ');
  printToStderr(
    `Stopped: ${what}, ${pauseText(globalStop)}. Resume ${globalStop.still[0] ?? 'everything'} with: mandate start-again`,
  );
}

function createDatabaseReader(store: Store): Reader {
  const reads = createReadActivities({ store });
  const requireRun = async (runId: string): ReturnType<Reader['show']> =>
    (await reads.readRun({ runId })) ??
    throwMandateError('UnknownRun', `Run "${runId}" not found. List runs with: mandate runs`);
  return {
    inbox: (filters = {}) => listMostUrgentRequests(reads, filters),
    runs: ({ limit } = {}) => listRuns(reads, limit),
    agentSessions: ({ limit } = {}) => listCodingAgentSessions(reads, limit),
    agentSession: async (sessionId) =>
      (await reads.readAgentSession({ sessionId })) ??
      throwMandateError(
        'UnknownSession',
        `Session "${sessionId}" not found. List sessions with: mandate runs --sessions`,
      ),
    standstill: () => reads.readStandstill(),
    unknowns: () => reads.readUnknowns(),
    show: requireRun,
    async log(runId, stage) {
      requireAgentStage(await requireRun(runId), stage);
      return reads.readLog({ runId, stage });
    },
    async report(runId) {
      const { endedAt } = await requireRun(runId);
      const report = endedAt === undefined ? null : await reads.readReport({ runId });
      return (
        report ??
        throwMandateError('NotEnded', `Run ${runId} has not ended, so it has no report. See: mandate show ${runId}`)
      );
    },
    async request(requestId) {
      const found = await reads.readRequest({ requestId });
      return (
        found?.item ??
        throwMandateError('UnknownRequest', `Request "${requestId}" not found. List requests with: mandate inbox`)
      );
    },
  };
}

function throwMandateError(type: MandateError['type'], message: string): never {
  throw new MandateError(type, message);
}
