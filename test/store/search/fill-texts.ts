import type { Store } from '../../../src/store/open.ts';
import { aGate, aRunRequest } from '../../support/pipelines.ts';
import { openOn } from '../../support/requests.ts';
import { RunOnStore } from '../../support/run-on-store.ts';

/** Each text becomes a run's input, and the value of an open and of a decided request. */
export const TEXTS = {
  austria: 'Lieferung nach Österreich',
  street: 'Große Straße 12',
  turkey: 'DİYARBAKIR ılıca',
  composed: 'Caf\u00e9 Andr\u00e9',
  decomposed: 'Cafe\u0301 Rene\u0301e',
  cyrillic: 'Пётр ЖУКОВ',
  greek: 'ΚΩΣΤΑΣ',
  japanese: '東京タワーのガイド',
  percent: 'Offer 20% off!',
  seats: 'Offer 200 seats',
  path: String.raw`C:\new_folder`,
  similar: 'C:/newXfolder',
  quotes: `Say "it's fine"`,
  control: 'nul\0byte',
  cents: 124_950,
  secret: 'use ghp_abcdefgh12 tomorrow',
} as const;

export type TextName = keyof typeof TEXTS;

export const NAMES = Object.keys(TEXTS) as TextName[];

const toId = (list: string, name: TextName): string => `${list}-${NAMES.indexOf(name)}`;

export async function fillTexts(store: Store): Promise<void> {
  for (const name of NAMES) {
    const values = { note: TEXTS[name], password: 'swordfish' };
    const inputs = { note: { type: name === 'cents' ? 'number' : 'string' }, password: { type: 'string' } } as const;
    const run = new RunOnStore(store, toId('r', name));
    await run.open({ ...aRunRequest([aGate()], { inputs }), inputs: values });
    await run.end({ 'stages[0]': { status: 'completed' } });
    const asked = { title: 'Send', action: { kind: 'letter', target: {}, payload: values } };
    await openOn(store, asked, {}, `approval/${toId('o', name)}`);
    const decided = await openOn(store, asked, {}, `approval/${toId('d', name)}`);
    await decided.decide({ by: 'ana', verdict: 'approve', digest: (await decided.item()).digest });
  }
}

/** Returns the names of the texts that each list finds. */
export async function searchLists(store: Store, search: string): Promise<Record<string, TextName[]>> {
  const query = { search, limit: 100 };
  const toNames = (list: string, ids: readonly unknown[]) => NAMES.filter((name) => ids.includes(toId(list, name)));
  const [open, decided, runs, votes] = [
    (await store.requests.listInbox(query)).map(({ requestId }) => requestId),
    (await store.requestTable.list({ ...query, isClosed: true })).map(({ row }) => row.requestId),
    (await store.runs.listRuns(query)).map(({ runId }) => runId),
    // A vote has none of its request's values.
    (await store.searchLedger({ text: search, type: 'approval.decision', limit: 100 })).map(
      ({ body }) => body['requestId'],
    ),
  ];
  return {
    inbox: toNames('o', open),
    decided: toNames('d', decided),
    runs: toNames('r', runs),
    ledger: toNames('d', votes),
  };
}
