import { askServer, type ServerQuestion } from '../ask-server.ts';
import { findRunningHookServer } from '../hook-server.ts';
import { mayStartServer, startInBackground } from '../start-in-background.ts';
import type { ScopedInvocation } from './scoped-invocation.ts';
import { announceWait } from './print.ts';

/** The Mandate of this machine, which may not be running. */
export interface LocalServer {
  /** Sends the hook's message. Returns the answer, or undefined if there is none. */
  ask(options: Partial<Pick<ServerQuestion, 'isPatient' | 'mayWait'>>): Promise<string | undefined>;
  /** Why the server gave no answer when it was last asked. */
  getSilence(): Silence | undefined;
  /** Starts Mandate in the background, unless it is there already. Returns false if hooks may not start it. */
  start(): boolean;
}

type Silence = Extract<Awaited<ReturnType<typeof askServer>>, string>;

export function createLocalServer(invocation: ScopedInvocation): LocalServer {
  const { hookFolder, client, text, sessionFolder, isAttended, isVisitor, takesApproval } = invocation;
  let silence: Silence | undefined;
  // Another program may have the process ID of a server that was killed.
  let gonePid: number | undefined;
  return {
    async ask({ isPatient = false, mayWait = true }) {
      const server = findRunningHookServer(hookFolder);
      if (server === undefined) return undefined;
      const answer = await askServer(server, {
        client,
        message: text,
        sessionFolder,
        isAttended,
        isVisitor,
        takesApproval,
        mayWait,
        mayWake: mayStartServer(hookFolder),
        isPatient,
        onWaiting: (notice) => announceWait(invocation, notice),
      });
      if (answer === 'gone') gonePid = server.pid;
      silence = typeof answer === 'string' ? answer : undefined;
      return typeof answer === 'string' ? undefined : answer.text;
    },
    getSilence: () => silence,
    start: () => startInBackground(hookFolder, gonePid),
  };
}
