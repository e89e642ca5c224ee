import { nameAgent, nameSession, nameWorkplace, type NamedSession } from '../../policy/display-names.ts';

const GENERATED_ID = /[\da-f]{8}-[\da-f]{4}|[\da-f]{12}|(?=[a-z]*\d)[a-z\d]{20}/i;

/** Returns the task, project or name of a session. `chat-2291` means something to a reader, but a UUID doesn't. */
export function findSessionPlace(session: NamedSession): string | undefined {
  const place = nameWorkplace(session);
  const isOnlyId = session.runName === undefined && session.folder === '';
  return isOnlyId && GENERATED_ID.test(place) ? undefined : place;
}

export function titleSession(session: NamedSession): string {
  const [agent = ''] = session.sessionId.split('/', 1);
  return findSessionPlace(session) === undefined ? `Session of ${nameAgent(agent)}` : nameSession(session);
}
