import type { JsonObject } from '../../contract/json.ts';
import type { PossibleDuplicates, Warning } from '../../contract/warning.ts';
import { asText } from '../../values/own-value.ts';
import type { CallState } from '../call/call-state.ts';
import type { ApprovalQuestion, RequestState } from './request-state.ts';

/** Returns the warnings with which approvers were asked. */
export function listRequestWarnings({ question }: Pick<RequestState, 'question'>): readonly Warning[] {
  return question?.warnings ?? [];
}

/** Puts a warning first, both in the list and in the text that programs read. */
export function prependWarning(question: ApprovalQuestion, warning: Warning): ApprovalQuestion {
  const { subject } = question;
  const other = asText(subject.context['concern']);
  const concern = other === undefined ? warning.text : `${warning.text} ${other}`;
  return {
    ...question,
    subject: { ...subject, context: { ...subject.context, concern } },
    warnings: [warning, ...listRequestWarnings({ question })],
  };
}

/** Returns the warnings that make a call need approval, whatever rule or standing approval covers it. */
export function listConcerns(call: CallState): readonly Warning[] {
  return call.concerns ?? [];
}

/** Returns whether a warning says that the same call has run, or may have. */
export function isEarlierRun({ code }: Warning): boolean {
  return code === 'already_ran' || code === 'may_have_run';
}

export function findDuplicateWarning(warnings: readonly Warning[]): (Warning & PossibleDuplicates) | undefined {
  return warnings.find((warning) => warning.code === 'possible_duplicate');
}

/** Returns the warnings of a request that has only sentences, such as a detector's findings. */
export function listPlainWarnings({ concern, found }: JsonObject): Warning[] {
  return [concern, found].flatMap((text) => (typeof text === 'string' ? { code: 'other', text } : []));
}

/** Returns the text that programs read. A diff runs to the end of it, so it comes last. */
export function joinWarnings(warnings: readonly Warning[]): string | undefined {
  const sentences = warnings.filter((warning) => !('diff' in warning)).map(({ text }) => text);
  const diffs = warnings.filter((warning) => 'diff' in warning).map(({ text }) => text);
  return [sentences.join(' '), ...diffs].filter((text) => text !== '').join('\n') || undefined;
}
