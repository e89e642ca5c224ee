import { existsSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { MandateError } from '../client/error.ts';
import type { Config } from '../config/config.ts';
import { loadRulesFile, RULES_FILE } from '../rules/file.ts';
import { omitUndefined } from '../values/omit-undefined.ts';
import { toPath } from './paths.ts';
import type { TestMandateOptions } from './types.ts';

/** Returns the configuration's `rules` section with the option `rules` applied. Throws if those rules are unusable. */
export function prepareTestRules({ rules = {} }: TestMandateOptions, config: Config): Config['ruled'] {
  const { kinds: listed = config.ruled.kinds, file: given, text } = rules;
  // The rules always judge an MCP tool, as in production.
  const always = config.kinds.filter((kind) => listed === 'all' || 'server' in kind).map(({ name }) => name);
  const kinds = [...new Set([...(listed === 'all' ? [] : listed), ...always])];
  if ([given, text, config.rulesFile].filter((each) => each !== undefined).length > 1)
    throw createError('choose one of "file", "text" and MANDATE_RULES.');
  const unknown = kinds.find((kind) => !config.kinds.some(({ name }) => name === kind));
  if (unknown !== undefined)
    throw createError(`${unknown} is not one of your own kinds. Add it to the option "kinds".`);
  const { implied, needsFile } =
    rules.kinds === undefined ? config.ruled : { implied: undefined, needsFile: undefined };
  const hasOwnRules = (given ?? text) !== undefined;
  if (kinds.length === 0 && implied === undefined && hasOwnRules)
    throw createError('these rules govern no kind, because they only apply to your own kinds.');

  const file = text === undefined ? toPath(given ?? config.ruled.file) : path.join(config.dataFolder, RULES_FILE);
  if (text !== undefined) writeFileSync(file, text);
  const used = config.rulesFile ?? file;
  const isUsed = kinds.length > 0 || hasOwnRules || needsFile === true || (implied !== undefined && existsSync(used));
  const faults = isUsed ? loadRulesFile(used).faults : undefined;
  if (faults !== undefined) throw createError(faults);
  return { kinds: [...kinds], file, ...omitUndefined({ implied, needsFile }) };
}

function createError(message: string): MandateError {
  return new MandateError('InvalidInput', `rules: ${message}`);
}
