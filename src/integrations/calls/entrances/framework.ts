import { isDeepStrictEqual } from 'node:util';
import type { ToolCall } from '../../../contract/call/call.ts';
import type { JsonObject } from '../../../contract/json.ts';
import type { LoadedRules } from '../../../judge/loaded-rules.ts';
import { judgeTool, testsFacts } from '../../../judge/tool-rules.ts';
import type { JudgedCommand } from '../../coding-judge/judge.ts';
import { judgeOwnCall, readOwnCall } from '../../coding-judge/own-call.ts';
import type { Entrance } from '../call.ts';
import { citeFacts, combineRulings, isUnrestricted, toRuling } from '../ruling.ts';

/** Returns the entrance of `POST /api/calls`, where the agent's rules decide. */
export function createFrameworkEntrance(
  { tool, alias, context }: Pick<ToolCall, 'tool' | 'alias' | 'context'>,
  loadRules: () => Promise<LoadedRules>,
): Entrance {
  // A waiting call is judged twice a second, and reading a command can take as long.
  let read: { input: JsonObject; commands: readonly JudgedCommand[] } | undefined;
  return {
    async judge(input) {
      const loaded = await loadRules();
      if (read === undefined || !isDeepStrictEqual(read.input, input))
        read = { input, commands: readOwnCall({ tool, input }) };
      const source = { loaded, folder: '' };
      const own = toRuling(judgeOwnCall({ tool, input, context }, loaded, read.commands), source);
      const other =
        alias === undefined ? undefined : toRuling(judgeTool({ tool: alias, input, context }, loaded), source);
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
