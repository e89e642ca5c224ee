import type { Config } from '../../config/config.ts';
import type { ApiAccess } from '../../client/api-client.ts';
import type { InputOf } from '../../contract/api.ts';
import { includesSubject } from '../../contract/dispatch/subject.ts';
import type { PauseView } from '../../contract/pause.ts';
import { NO_REASON } from '../../policy/pause.ts';
import type { CallsTarget } from '../../policy/pause.ts';
import type { Store } from '../../store/open.ts';
import { CommandError, usageError } from '../errors.ts';

/** Returns access to the API, or undefined if this command line uses Temporal and a database. */
export function getApiAccessRequiringToken({ url, token }: Config): ApiAccess | undefined {
  if (url === undefined) return undefined;
  if (token !== undefined) return { url, token };
  throw usageError(`MANDATE_TOKEN is not set. ${url} accepts only signed requests.`, {
    field: 'MANDATE_TOKEN',
    hint: 'Set MANDATE_TOKEN or MANDATE_TOKEN_FILE. Operators create tokens with: mandate tokens create PERSON',
  });
}

export async function fetchTokenOwner(api: ApiAccess): Promise<string> {
  const { createApiCaller } = await import('../../client/api-client.ts');
  return (await createApiCaller(api)('me', {})).id;
}

/** Throws if MANDATE_URL is set, for commands that need the database. */
export function requireDirectDatabaseAccess({ url }: Config): void {
  if (url === undefined) return;
  throw new CommandError('NotOverApi', `This command needs the database. It does not work with MANDATE_URL=${url}.`, {
    field: 'MANDATE_URL',
    hint: 'Run this command on a machine with DATABASE_URL or MANDATE_DATA, and without MANDATE_URL.',
  });
}

/** The tables that commands can use both directly and over the API. */
export interface RecordsAccess {
  readonly standingApprovals: Pick<Store['standingApprovals'], 'list'>;
  readonly limits: Pick<Store['limits'], 'listActiveLimits' | 'resetLimits'>;
  readonly pauses: Pick<Store['pauses'], 'pause' | 'resume' | 'list' | 'listWithOverdueRequests'>;
  readonly ledger: Pick<Store['ledger'], 'streamEntries'>;
}

function toPauseInput({ scope, ...names }: CallsTarget): Pick<InputOf<'orderPause'>, 'executors' | 'tool' | 'agent'> {
  return scope === 'executors' ? { executors: true } : names;
}

/** Returns these tables over the API. The owner of the token makes all changes, and limits are those of the server. */
export async function createRecordsAccessOverApi(api: ApiAccess): Promise<RecordsAccess> {
  const { createApiCaller, exportLedger } = await import('../../client/api-client.ts');
  const call = createApiCaller(api);
  const listPauses = async (): Promise<PauseView[]> => [...(await call('pauses', {}))];
  return {
    standingApprovals: {
      list: async ({ liveAt } = {}) => [...(await call('mandates', {}, { all: String(liveAt === undefined) }))],
    },
    limits: {
      async listActiveLimits({ agent, tools }) {
        const views = await call('limits', {}, { agent });
        return views.filter(({ tool }) => tool === null || includesSubject(tools, tool));
      },
      resetLimits: async ({ tool, agent, reason }) =>
        void (await call('orderLimits', {}, { order: 'reset', tool, agent, reason })),
    },
    pauses: {
      async pause(target, { reason, by, time }) {
        const { changed, pause } = await call('orderPause', {}, { order: 'pause', reason, ...toPauseInput(target) });
        return { first: changed, pause: pause ?? { by, reason, since: time } };
      },
      resume: async (target, { reason = NO_REASON }) =>
        (await call('orderPause', {}, { order: 'resume', reason, ...toPauseInput(target) })).pause,
      list: listPauses,
      listWithOverdueRequests: listPauses,
    },
    ledger: { streamEntries: (run) => exportLedger(api, run) },
  };
}
