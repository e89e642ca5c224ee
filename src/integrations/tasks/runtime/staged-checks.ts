import path from 'node:path';
import { listKeys, readJsonSettings } from '../../adapters/shared/user-files.ts';
import type { Check } from '../../../contract/run/pipeline.ts';
import { readOptionalText } from '../../../files/read-file.ts';

const READS_INDEX =
  /\b(?:lint|nano)-staged\b|\s--(?:staged|cached)\b|\b(?:pre[-_]commit|prek|lefthook) run\b|(?:^|[\s/])pre-commit\s*$/;
// With these, a command is told which files to read, or tests that the checkout is clean.
const NAMES_FILES = /\s(?:--(?:from-ref|all-files|files|diff)|-a)\b|\bgit diff\b[^|]*\s--(?:exit-code|quiet)\b/;
// A later check sees the commit again.
const SCRIPT =
  'commit=$(git rev-parse HEAD) && git reset --quiet --soft HEAD^ && "$@"; code=$?; git reset --quiet --soft "$commit"; exit $code';
const SHELL_SCRIPT = /^#!.*sh\b/;

/**
 * Lets a check that looks at staged files, such as lint-staged, see the change. In the checkout of a commit nothing is
 * staged, so it would always pass. Other checks stay as they are, because they may expect a clean checkout.
 */
export function stageForCheck(check: Check, clone: string): Check {
  const isStaged = listCalledTexts(check.command.join(' '), clone)
    .flatMap((text) => text.replaceAll(/(?:^|\s)#.*/g, '').split(/\n|&&|;/))
    .some((command) => READS_INDEX.test(command) && !NAMES_FILES.test(command));
  return isStaged ? { ...check, command: ['sh', '-c', SCRIPT, 'sh', ...check.command] } : check;
}

/** Returns a command with the package scripts, shell scripts and targets of make that it starts, also through each other. */
function listCalledTexts(command: string, clone: string): string[] {
  const manifest = readJsonSettings(path.join(clone, 'package.json')) as { scripts?: Record<string, unknown> };
  const scripts = listKeys(manifest, 'scripts');
  const rules = readOptionalText(path.join(clone, 'Makefile')).split(/\n(?=\S)/);
  const texts = [command];
  const seen = new Set<string>();
  for (const text of texts) {
    for (const word of new Set(text.match(/[\w./:-]+/g))) {
      if (seen.has(word)) continue;
      seen.add(word);
      if (scripts.includes(word)) texts.push(String(manifest.scripts?.[word]));
      if (seen.has('make')) texts.push(...rules.filter((rule) => rule.startsWith(`${word}:`)));
      const file = /[./]/.test(word) && !word.includes('..') ? readOptionalText(path.join(clone, word)) : '';
      if (word.endsWith('.sh') || SHELL_SCRIPT.test(file)) texts.push(file);
    }
  }
  return texts;
}
