import type { InboxItem } from '../../contract/approval/request.ts';
import { canonicalize } from '../../contract/canonical.ts';
import type { JsonObject } from '../../contract/json.ts';
import { readAtPath } from '../../contract/value-path.ts';
import { asText } from '../../values/own-value.ts';
import { toRuleInput } from '../dispatch/ruling.ts';
import type { EditPath } from './edit-paths.ts';

/** Returns a request's context without the fields that are displayed as its rule and title. */
export function omitRuleFields({ isRuled, context }: InboxItem): JsonObject {
  if (!isRuled) return context;
  return Object.fromEntries(Object.entries(context).filter(([name]) => !RULE_FIELDS.includes(name)));
}

const RULE_FIELDS = ['rule', 'line', 'rulesVersion', 'because', 'isTitled', 'hasFacts', 'agentTitle'];

/** Returns the agent's title for a request that is named by its rule or its kind instead. */
export function readAgentTitle({ isRuled, context }: InboxItem): string | undefined {
  return isRuled && asText(context['agentTitle']);
}

/** Returns whether facts were fetched for the action or tool call of a request. No message shows them. */
export function hasFacts({ context }: Pick<InboxItem, 'context'>): boolean {
  return context['hasFacts'] === true;
}

/** An edit is in the agent's unit, while `show` describes the parsed value. A schema may turn euros into cents. */
export function mayBeConverted(
  { action, converted }: Pick<InboxItem, 'action' | 'converted'>,
  path: EditPath,
): boolean {
  if (converted === undefined) return false;
  const given = readAtPath(toRuleInput(action), path) ?? 0;
  // A missing value and zero are the same in every unit.
  return (
    Number(given) === 0 ||
    canonicalize(given) !== canonicalize(readAtPath(toRuleInput(action, converted), path) ?? null)
  );
}
