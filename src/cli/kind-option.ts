import { readConfig, type Config } from '../config/config.ts';
import { replaceConfiguredKindNames } from '../config/kind-names.ts';
import { findClosestName } from '../values/closest-name.ts';
import { isKnownKind, listKindNames, type Kind } from '../contract/dispatch/kinds.ts';
import { isToolPattern, toToolSubject } from '../contract/dispatch/subject.ts';
import { quoteInvalidValue } from '../values/plain-text.ts';
import { invalidOption, usageError } from './errors.ts';

/** Reads an option with a built-in or configured kind, or one of `otherAllowed`. */
export function parseKindOption(
  option: 'kind' | 'tool',
  text: string,
  otherAllowed: readonly string[] = [],
  config = readConfig(process.env),
): Kind {
  replaceConfiguredKindNames(config);
  if (isKnownKind(text) || otherAllowed.includes(text)) return text;
  const allowed = [...listKindNames(), ...otherAllowed];
  throw usageError(
    `--${option} ${quoteInvalidValue(text)} is not an action kind. Use one of: ${allowed.join(', ')}${option === 'tool' ? `; for an agent's tool, use tool:NAME` : ''}`,
    {
      field: option,
      given: text,
      allowed,
    },
  );
}

/** Reads `--tool`: a kind, or a pattern for an agent's tools. A name that resembles a kind needs the prefix `tool:`. */
export function parseToolOption(text: string, config: Config): string {
  replaceConfiguredKindNames(config);
  const subject = toToolSubject(text.replace(/^tool:/, ''));
  // Without the file, a name that resembles a built-in kind may be a configured one.
  if (config.ignored === 'file' && isToolPattern(subject)) return subject;
  const isTool =
    text.startsWith('tool:') || (!isKnownKind(text) && findClosestName(text, listKindNames()) === undefined);
  if (!isTool) return parseKindOption('tool', text, [], config);
  if (isToolPattern(subject)) return subject;
  throw invalidOption('tool', text, 'use an action kind or a tool name, such as refund or github/*');
}
