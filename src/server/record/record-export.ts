import type { JsonObject } from '../../contract/json.ts';
import { newId } from '../../lib/new-id.ts';
import type { Ledger } from '../../store/ledger.ts';

interface Export extends JsonObject {
  readonly by: string;
  readonly via: 'api' | 'page';
  readonly what: 'ledger' | 'actions' | 'report' | 'requests' | 'runs';
}

/** Records an export before it begins, so that no data leaves without an entry. */
export async function recordExport(ledger: Pick<Ledger, 'append'>, body: Export): Promise<void> {
  const time = new Date().toISOString();
  await ledger.append([
    { entryId: `exports/${newId()}`, run: 'exports', agent: null, type: 'data.exported', time, body },
  ]);
}
