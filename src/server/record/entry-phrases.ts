import { LedgerEntryType } from '../../contract/ledger.ts';
import type { EntryPhrase } from '../../store/search/entry-text.ts';
import { entryTitle, VERBS } from './entry-sentence.tsx';
import {
  ALLOWED_READ,
  ENTRY_SENTENCES,
  PLAIN_SENTENCES,
  PLAN_STOPS,
  READ_REFUSALS,
  RECHECK_OUTCOMES,
} from './entry-templates.ts';

type Sentences = Readonly<Record<string, readonly [string, ...unknown[]]>>;

/** The fixed words of the ledger's sentences, so that "ana rejected" or "not allowed" finds the rows that say so. */
export const ENTRY_PHRASES: readonly EntryPhrase[] = [
  ...LedgerEntryType.options.flatMap(listPhrasesOfType),
  { type: 'call.approved', text: 'called with approval from' },
  { type: 'agent.event', text: 'The plan stopped at step', when: ['event', 'plan_stopped'] },
  ...listPhrasesByField('agent.event', 'cause', PLAN_STOPS),
  ...listPhrasesByField('agent.event', 'outcome', RECHECK_OUTCOMES),
  ...listPhrasesByField('agent.event', 'refusal', READ_REFUSALS),
  ...listPhrasesByField('agent.event', 'event', { read: ALLOWED_READ }),
];

function listPhrasesOfType(type: LedgerEntryType): EntryPhrase[] {
  const template = `${ENTRY_SENTENCES[type]?.[0] ?? ''} ${PLAIN_SENTENCES[type] ?? ''}`;
  const verbField = template.includes('{decided}') ? 'verdict' : template.includes('{ended}') ? 'status' : undefined;
  return [
    { type, text: `${type} ${entryTitle(type)} ${dropNames(template)}` },
    ...(verbField === undefined ? [] : listPhrasesByField(type, verbField, VERBS)),
  ];
}

function listPhrasesByField(type: LedgerEntryType, field: string, sentences: Sentences): EntryPhrase[] {
  return Object.entries(sentences).map(([value, [text]]) => ({ type, text: dropNames(text), when: [field, value] }));
}

function dropNames(template: string): string {
  return template.replaceAll(/\{\w+\}/g, '');
}
