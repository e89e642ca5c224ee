import type { ReadCaller } from '../../../contract/agent/reads.ts';
import { DEFAULT_ACTION_SECONDS } from '../../../contract/dispatch/kinds.ts';
import { needsInput } from '../outcome.ts';
import { findToolError, readResultText } from './answer.ts';
import type { RunServerPool } from './servers.ts';

// A result stays in Temporal's history, and in the model's conversation.
const MAX_CHARACTERS = 50_000;

export function createReadCaller(servers: RunServerPool): ReadCaller {
  return {
    async findObstacle(tool) {
      const [server = '', name = ''] = tool.split('/');
      return (await servers.getSession(server).verifyTool(name))?.reason;
    },

    async call(tool, input) {
      const [server = '', name = ''] = tool.split('/');
      const session = servers.getSession(server);
      const answer = await session.call(name, input, session.server.timeoutSeconds ?? DEFAULT_ACTION_SECONDS);
      if ('reason' in answer) return { outcome: 'failed', reason: shorten(answer.reason) };
      if (needsInput(answer))
        return { outcome: 'failed', reason: "The tool has asked for input, which Mandate can't give." };
      const error = findToolError(session.server, answer);
      if (error === undefined) return { outcome: 'read', text: shorten(readResultText(answer)) };
      const reason = shorten(error.trim() || 'The tool reported an error without a text.');
      return { outcome: 'failed', reason, isToolError: true };
    },
  };
}

function shorten(text: string): string {
  const kept = text.slice(0, MAX_CHARACTERS).toWellFormed();
  if (text.length <= MAX_CHARACTERS) return kept;
  return `${kept}\n[Cut off after ${MAX_CHARACTERS} of ${text.length} characters. If you need the rest, ask for a smaller part.]`;
}
