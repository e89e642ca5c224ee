import type { ToolCall } from '../../../contract/call/call.ts';
import type { LoadedRules } from '../../../judge/loaded-rules.ts';
import { judgeTool, testsFacts } from '../../../judge/tool-rules.ts';
import type { Entrance } from '../call.ts';
import { citeFacts, combineRulings, isUnrestricted, toRuling, type Ruling } from '../ruling.ts';

/** Returns the entrance of `POST /api/calls`, where the `tool` lines of the agent's rules decide. */
export function createFrameworkEntrance(
  { tool, alias, context }: Pick<ToolCall, 'tool' | 'alias' | 'context'>,
  loadRules: () => Promise<LoadedRules>,
): Entrance {
  return {
    async judge(input) {
      const loaded = await loadRules();
      const judgeAs = (name: string): Ruling =>
        toRuling(judgeTool({ tool: name, input, context }, loaded), { loaded, folder: '' });
      const [own, other] = [judgeAs(tool), alias === undefined ? undefined : judgeAs(alias)];
      // The second name only restricts. If no line names it, the tool's own lines decide.
      const isRestricted =
        other !== undefined && other.rule !== '' && !isUnrestricted(other) && other.line !== own.line;
      const ruling = isRestricted ? combineRulings(own, other) : own;
      const readsFacts = context !== undefined && [tool, alias ?? tool].some((name) => testsFacts(loaded.rules, name));
      return { ...ruling, ...citeFacts({ tool, input, context }, loaded.rules), readsFacts };
    },
    describe: () => ({}),
    isDecidedFor: () => true,
    mayReuseId: true,
    offersLater: true,
  };
}
