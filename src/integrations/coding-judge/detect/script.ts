import { ruleMatch, type RuleMatch } from '../../../judge/rules.ts';
import { listRuntimePlaceholders } from '../../../judge/shell/marks.ts';
import type { Invocation } from '../shell/visitor.ts';

/** Finds programs whose text is downloaded, or decoded only at run time. */
export function findUnseenProgram({ words }: Invocation): readonly RuleMatch[] {
  return findUnseenText(words[0] ?? '');
}

export function findUnseenText(text: string): readonly RuleMatch[] {
  return listRuntimePlaceholders(text).flatMap(({ kind, name }) => {
    if (kind === 'network') return [ruleMatch('run-remote-script', `runs a script from ${name}`)];
    return kind === 'decoded' ? [ruleMatch('unreadable', `runs what ${name} decodes`)] : [];
  });
}
