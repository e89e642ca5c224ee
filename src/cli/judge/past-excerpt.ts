import type { Context } from '../../judge/context.ts';
import { citeLine } from '../../judge/rule-line.ts';
import type { RuleSet } from '../../judge/loaded-rules.ts';
import { weighParts } from '../../integrations/coding-judge/rule-set.ts';
import type { ClientToolCall } from '../../judge/tool-names.ts';
import { redactSecrets, redactSecretsIn } from '../../values/secrets.ts';

// A shorter lead-in, such as `sudo` or `DB=prod`, helps to understand the command.
const LONGEST_LEAD_IN = 20;

/**
 * Returns a stopped call on one line, without secrets. Agents chain commands, so the line starts at the one that the rule
 * is about: otherwise, a report that cuts it would show only a harmless `cd … && git add …`.
 */
export function excerptCall(call: ClientToolCall, context: Context, rules: RuleSet, rule: string): string {
  const { tool, input } = call;
  const command = input['command'] ?? input['cmd'];
  if (typeof command !== 'string') {
    const file = input['file_path'] ?? input['filePath'];
    return `${tool} ${typeof file === 'string' ? redactSecrets(file) : JSON.stringify(redactSecretsIn(input))}`;
  }
  const line = redactSecrets(command.trim()).replaceAll(/\s+/g, (gap) => (/[\n\r]/.test(gap) ? ' ↵ ' : ' '));
  const part = weighParts(call, context, rules).find(({ deciding }) =>
    deciding.some((match) => citeLine(match.line).rule === rule),
  )?.part;
  const start = findWords(line, part?.callers?.[0] ?? part?.words ?? []);
  return start > LONGEST_LEAD_IN ? `… ${line.slice(start)}` : line;
}

/** Returns where a line has most of the first words. The shell has removed their quotes, so later ones may differ. */
function findWords(line: string, words: readonly string[]): number {
  for (let count = Math.min(words.length, 6); count > 0; count -= 1) {
    const index = ` ${line}`.indexOf(` ${words.slice(0, count).join(' ')}`);
    if (index !== -1) return index;
  }
  return 0;
}
