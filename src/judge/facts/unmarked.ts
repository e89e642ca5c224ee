import { listToolGlobs, toServerName } from '../../contract/tool-name.ts';
import type { RuleLine } from '../rule-line.ts';
import type { LoadedRules } from '../loaded-rules.ts';
import { judgeTool, listToolLines } from '../tool-rules.ts';

/**
 * Returns what must change in a rules file before it permits fetches from a tool that isn't marked as read-only, or
 * undefined if it permits them. Fetches are never approved or counted, so the agent itself must be free to call the
 * tool. The parser has already checked that its name reads like a read.
 */
export function adviseOnUnmarked(server: string, name: string, { rules, faults }: LoadedRules): string | undefined {
  if (faults !== undefined) return 'correct the errors that "mandate rules" lists';
  const tool = `${server}/${name}`;
  const lines = listToolLines(tool, rules);
  if (!lines.some((line) => allowsByName(line, [tool, name]))) return `add "- tool: ${tool}" under "allow"`;

  // Conditions aside, the usual precedence decides, so `allow: db/read_query` can be an exception to `ask: db/*`.
  const unconditional = { ...rules, lines: lines.filter(({ when }) => when === undefined) };
  const judgement = judgeTool({ tool, input: {} }, { rules: unconditional });
  const restriction = judgement.verdict === 'allow' ? lines.find(restrictsSomeCalls) : judgement;
  return restriction && `remove the rule on line ${restriction.line}, or narrow it so that it doesn't cover ${tool}`;
}

/** Whoever writes `db/*` hasn't said anything about what one tool does. */
function allowsByName({ verdict, when, text }: RuleLine, names: readonly string[]): boolean {
  if (verdict !== 'allow' || when !== undefined) return false;
  return listToolGlobs(text).some((glob) => names.includes(toServerName(glob)));
}

function restrictsSomeCalls({ verdict, when, budget }: RuleLine): boolean {
  return verdict === 'allow' ? budget !== undefined : when !== undefined;
}
