import type { Socket } from 'node:net';
import { findProjectFolder } from '../../judge/project.ts';
import type { Greeting } from '../../integrations/mcp/gate.ts';
import { loadHookRules } from '../../integrations/project-rules/hook-rules.ts';
import { createAllowedCallCounter } from '../agent-calls/allowed-calls.ts';
import { createRelayGate } from './decide.ts';
import { createHttpSessions, type HttpSessions } from './http.ts';
import { OpenCalls } from './open-calls.ts';
import { servePipe } from './pipes.ts';
import { OutcomeRecorder } from './recorder.ts';
import type { McpOptions, McpShared } from './session.ts';
import { SubjectLocks } from '../../rules/fetch/subjects.ts';

/** The MCP sessions of this process. */
export interface McpSessions extends Pick<HttpSessions, 'answer'> {
  /** Serves a pipe until its socket closes. */
  serve(socket: Socket, greeting: Greeting): void;
  /** Ends the sessions over HTTP, after their running calls. Those of pipes go on. */
  close(): Promise<void>;
}

export function createMcpSessions(options: McpOptions): McpSessions {
  const shared: McpShared = {
    ...options,
    openCalls: new OpenCalls(options),
    recorder: new OutcomeRecorder(options.log),
    running: new Set(),
    subjects: new SubjectLocks(),
    breakers: new Map(),
    allowedCalls: createAllowedCallCounter(options.store),
  };
  const http = createHttpSessions(shared);
  const pipes = new Map<Socket, Promise<void>>();
  let isEnding = false;

  return {
    answer: http.answer,

    serve(socket, { session: id, folder, target }) {
      const project = findProjectFolder(folder);
      const gate = createRelayGate({
        shared,
        id,
        folder,
        target,
        loadRules: async () => loadHookRules(project, options.dataFolder),
      });
      pipes.set(
        socket,
        servePipe(socket, gate, () => isEnding).finally(() => pipes.delete(socket)),
      );
    },

    async close() {
      isEnding = true;
      for (const socket of pipes.keys()) socket.end().setTimeout(1_000, () => socket.destroy());
      // Only now, so that pipes get no answer to their reports, and send them to the next Mandate.
      shared.recorder.stop();
      await Promise.all([...pipes.values(), http.close()]);
      await shared.openCalls.flush();
      await shared.allowedCalls.save();
    },
  };
}
