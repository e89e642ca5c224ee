import type { AgentTool, SessionStatus } from '../../store/agent/agent-sessions.ts';
import { StoreUnavailable } from '../../store/database/unavailable.ts';
import type { Store } from '../../store/open.ts';

/**
 * Returns a function that reads the status of a session, or returns undefined while the database is unavailable. Only
 * the first calls wait for the database, because an agent waits for each of them.
 */
export function createStatusReader({
  agentSessions,
}: Pick<Store, 'agentSessions'>): (sessionId: string, call?: AgentTool) => Promise<SessionStatus | undefined> {
  let isAvailable = true;

  const awaitDatabase = async (): Promise<void> => {
    while (!isAvailable) {
      isAvailable = await agentSessions.getStatus('').then(
        () => true,
        (error: unknown) => !(error instanceof StoreUnavailable),
      );
    }
  };

  return async (sessionId, call) => {
    if (!isAvailable) return undefined;
    try {
      return await agentSessions.getStatus(sessionId, call);
    } catch (error) {
      if (!(error instanceof StoreUnavailable)) throw error;
      if (isAvailable) {
        isAvailable = false;
        void awaitDatabase();
      }
      return undefined;
    }
  };
}
