import type { ToolCall } from '../../contract/call/call.ts';
import type { LoadedRules } from '../../judge/rule-set.ts';
import { judgeTool } from '../../judge/tool-rules.ts';
import type { Entrance } from '../call.ts';
import { toRuling } from '../ruling.ts';

/** Returns the entrance of `POST /api/calls`, where the `tool` lines of the agent's rules decide. */
export function createFrameworkEntrance({ tool }: ToolCall, loadRules: () => Promise<LoadedRules>): Entrance {
  return {
    async judge(input) {
      const loaded = await loadRules();
      return toRuling(judgeTool({ tool, input }, loaded), { loaded, folder: '' });
    },
    describe: () => ({}),
    isDecidedFor: () => true,
  };
}
