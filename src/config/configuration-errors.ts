import type { z } from 'zod';
import { quoteInvalidValue } from '../values/plain-text.ts';

/** Thrown for invalid settings. The message names each variable and its allowed values. */
export class BadConfiguration extends Error {
  override readonly name = 'BadConfiguration';
}

export function rethrowAsBadConfiguration<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw new BadConfiguration(error instanceof Error ? error.message : String(error), { cause: error });
  }
}

/** Settings with addresses, which may contain secrets. */
const ADDRESSES = new Set([
  'MANDATE_URL',
  'MANDATE_WEBHOOK_URLS',
  'MANDATE_NOTIFY_WEBHOOKS',
  'MANDATE_GITHUB_URL',
  'MANDATE_NTFY_URL',
  'MANDATE_SLACK_URL',
]);

/** Returns a message for a violated rule without one in its schema, or undefined to use Zod's message. */
export function describeViolatedRule(issue: z.core.$ZodRawIssue): string | undefined {
  switch (issue.code) {
    case 'invalid_format':
      return issue.format === 'url' ? 'the value must be an http:// or https:// address' : undefined;
    case 'invalid_value':
      return `must be ${issue.values.join(' or ')}`;
    case 'invalid_type':
      return issue.expected === 'number' ? 'must be a number' : undefined;
    default:
      return undefined;
  }
}

/** Lists invalid settings with their values, except possible secrets. */
export function describeInvalidSettings(
  { issues }: z.ZodError,
  env: Readonly<Record<string, string | undefined>>,
  secrets: readonly string[],
): string {
  const faults = issues.map((issue) => {
    const [name = '', ...place] = issue.path.map(String);
    const value = place.length === 0 ? env[name] : issue.input;
    const isShown = typeof value === 'string' && !secrets.includes(name) && !ADDRESSES.has(name);
    return `${name}${formatPosition(place)}: ${getIssueMessage(issue)}${isShown ? `, given ${quoteInvalidValue(value)}` : ''}`;
  });
  return faults.join('; ');
}

/** Returns the message of an issue. For a union, returns that of its first option, which is more specific. */
function getIssueMessage(issue: z.core.$ZodIssue): string {
  const [meant] = issue.code === 'invalid_union' ? (issue.errors[0] ?? []) : [];
  return (meant ?? issue).message;
}

/** Returns, for example, ` (entry 1, part 2)`. */
function formatPosition([entry, part]: readonly string[]): string {
  if (entry === undefined) return '';
  return ` (entry ${Number(entry) + 1}${part === undefined ? '' : `, ${/^\d+$/.test(part) ? `part ${Number(part) + 1}` : part}`})`;
}
