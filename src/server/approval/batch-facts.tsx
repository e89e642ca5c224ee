import { UNDO_UNKNOWN } from '../../policy/approval/request-undo.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import type { Html } from '../frame/icon.tsx';
import { summarizeRequest } from './request-summary.ts';
import type { ShownItem } from './requests.tsx';

/** Something that a request's own page would say beside its buttons. */
export type BatchFact = readonly [label: string, text: string];

/** Splits the facts of a group into those that all its requests share, and the rest of each. */
export function listBatchFacts(items: readonly ShownItem[]): { common: BatchFact[]; own: BatchFact[][] } {
  const all = items.map(listFacts);
  const isCommon = ([label, text]: BatchFact): boolean =>
    all.every((facts) => facts.some((each) => each[0] === label && each[1] === text));
  return { common: all[0]?.filter(isCommon) ?? [], own: all.map((facts) => facts.filter((each) => !isCommon(each))) };
}

export function BatchFacts({ facts }: { facts: readonly BatchFact[] }): Html {
  return (
    <>
      {facts.map(([label, text]) => (
        <p class="batch-fact">
          <b>{label}:</b> {escapeMisleadingCharacters(text)}
        </p>
      ))}
    </>
  );
}

function listFacts(item: ShownItem): BatchFact[] {
  const { risk, undo } = summarizeRequest(item);
  const facts: BatchFact[] = risk === undefined ? [] : [['At risk', risk]];
  if (undo?.isUnknown) facts.push(['Undo', UNDO_UNKNOWN]);
  else if (undo?.possible === 'partly') facts.push(['Undo', `Partly. ${undo.how ?? ''}`]);
  return facts;
}
