import type { ToolCall } from '../../contract/call/call.ts';
import type { LoadedRules } from '../../judge/rule-set.ts';
import { judgeTool, listFacts } from '../../judge/tool-rules.ts';
import type { Entrance } from '../call.ts';
import { toRuling } from '../ruling.ts';

/** Returns the entrance of `POST /api/calls`, where the `tool` lines of the agent's rules decide. */
export function createFrameworkEntrance(
  { tool, context }: Pick<ToolCall, 'tool' | 'context'>,
  loadRules: () => Promise<LoadedRules>,
): Entrance {
  return {
    async judge(input) {
      const loaded = await loadRules();
      const ruling = toRuling(judgeTool({ tool, input, context }, loaded), { loaded, folder: '' });
      return context === undefined ? ruling : { ...ruling, facts: listFacts(loaded.rules, tool) };
    },
    describe: () => ({}),
    isDecidedFor: () => true,
    mayReuseId: true,
  };
}
