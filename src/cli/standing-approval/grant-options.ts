import { isCalendarDay } from '../../contract/date.ts';
import { ownValue } from '../../values/own-value.ts';
import { DURATION_EXAMPLES } from '../../values/duration.ts';
import { ANY_REVERSIBLE_KIND, StandingApproval } from '../../contract/standing-approval.ts';
import { listFaults } from '../../contract/issues.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { invalidOption, usageError, type CommandError } from '../errors.ts';
import { parseKindOption } from '../kind-option.ts';
import { parsePositiveDurationToMs } from '../times.ts';

/** The options that describe a standing approval. */
export interface StandingApprovalOptions {
  readonly kind: readonly string[];
  readonly target: readonly string[];
  readonly agent: readonly string[];
  readonly run?: string;
  readonly maxUses: string;
  readonly expires: string;
  readonly reason: string;
  readonly maxAmount?: readonly string[];
}

/** Returns a standing approval. Throws a usage error that names the invalid option. */
export function parseStandingApproval(options: StandingApprovalOptions, nowMs: number): Omit<StandingApproval, 'id'> {
  const { kind, target, agent, run, maxUses, expires, reason, maxAmount = [] } = options;
  const terms = {
    scope: {
      kinds: kind.map((each) => parseKindOption('kind', each, [ANY_REVERSIBLE_KIND])),
      targets: target.map((text) => parseNameValuePairs('target', text, /,(?=[^,=]+=)/)),
      agents: agent,
      ...omitUndefined({ run }),
      maxAmounts: Object.assign({}, ...maxAmount.map((text) => parseNameValuePairs('max-amount', text))) as object,
    },
    maxUses: parsePositiveInteger('max-uses', maxUses),
    expiresAt: parseExpiry('expires', expires, nowMs),
    reason,
  };
  const read = Terms.safeParse(terms);
  if (read.success) return read.data;
  const [fault] = listFaults(read.error, terms);
  const field = fault?.segments
    .map((segment) => ownValue(OPTIONS, String(segment)))
    .find((option) => option !== undefined);
  throw usageError(`--${field ?? 'target'} is invalid: ${fault?.message ?? 'the value has the wrong format'}.`, {
    field,
  });
}

export function parsePositiveInteger(option: Option | 'quorum', text: string): number {
  if (/^[1-9]\d{0,8}$/.test(text)) return Number(text);
  throw invalidOption(option, text, 'use a whole number of at least 1');
}

const Terms = StandingApproval.omit({ id: true });

type Option = 'kind' | 'target' | 'agent' | 'run' | 'max-uses' | 'expires' | 'reason' | 'max-amount';

/** The option of each field of a standing approval. */
const OPTIONS: Readonly<Record<string, Option>> = {
  kinds: 'kind',
  targets: 'target',
  agents: 'agent',
  run: 'run',
  maxAmounts: 'max-amount',
  maxUses: 'max-uses',
  expiresAt: 'expires',
  reason: 'reason',
};

/** Returns one or several `name=value` as an object. */
function parseNameValuePairs(option: Option, text: string, separator?: RegExp): Record<string, string> {
  const fields: [string, string][] = [];
  for (const part of separator === undefined ? [text] : text.split(separator)) {
    const at = part.indexOf('=');
    if (at < 1)
      throw createInvalidOptionError(option, `use ${option === 'target' ? 'field=pattern' : '/pointer=100.00'}`, text);
    const name = part.slice(0, at);
    if (fields.some(([earlier]) => earlier === name))
      throw createInvalidOptionError(option, `it names ${name} twice`, text);
    fields.push([name, part.slice(at + 1)]);
  }
  return Object.fromEntries(fields);
}

/** Returns a time in UTC from a time, or from a duration that starts now. */
export function parseExpiry(option: 'expires' | 'until', text: string, nowMs: number): string {
  const length = parsePositiveDurationToMs(text);
  const isTime = /^\d{4}-\d{2}-\d{2}T.*(Z|[+-]\d{2}:\d{2})$/.test(text) && !Number.isNaN(Date.parse(text));
  if (isTime && !isCalendarDay(text.slice(0, 10))) throw invalidOption(option, text, "that date doesn't exist");
  if (length === undefined && !isTime) {
    throw invalidOption(option, text, `use ${DURATION_EXAMPLES}, or a time such as 2026-03-01T09:00:00Z`);
  }
  return new Date(length === undefined ? text : nowMs + length).toISOString();
}

function createInvalidOptionError(option: Option, reason: string, value: unknown): CommandError {
  return usageError(`--${option} ${JSON.stringify(value)} is invalid: ${reason}.`, { field: option, given: value });
}
