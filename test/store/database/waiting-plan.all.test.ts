import { readFile, writeFile } from 'node:fs/promises';
import { gunzipSync } from 'node:zlib';
import { expect, it, onTestFinished, vi } from 'vitest';
import { auditDatabase } from '../../../src/server/record/audit.ts';
import { openPaymentRuns } from '../../activities/plan/payment-run.ts';
import { describeOnSqlite } from '../../support/databases.ts';

// A workflow agent wrote this database under `PAYABLES_RULES`. Its run `paid` has paid invoice R-1, whose number is its
// key. The exact plan of the run `waiting` has three more invoices, for 600, 700 and 800, and waits for Lea.
const RECORDED = new URL('./format-9-plan.db.gz', import.meta.url);
const RECORDED_AT = '2027-01-02T18:21:43Z';

describeOnSqlite('the runs of version 0.7.0', (fresh) => {
  async function openRecorded() {
    // Temporal's clock can't be set back to before the plan's deadline, so these tests call the activities.
    vi.useFakeTimers({ toFake: ['Date'], now: new Date(RECORDED_AT), shouldAdvanceTime: true });
    onTestFinished(() => void vi.useRealTimers());
    const { location } = await fresh({ isEmpty: true });
    await writeFile((location as { file: string }).file, gunzipSync(await readFile(RECORDED)));
    return openPaymentRuns({ location });
  }

  it('carry out the ticked steps of a waiting exact plan', async () => {
    const { resume, bank, desk } = await openRecorded();
    const run = await resume('waiting');

    await run.vote('lea', { edits: { skip: [2] } });
    await run.apply();

    expect(bank.paid).toEqual([600, 800]);
    expect(await auditDatabase(desk.store)).toMatchObject({ ok: true });
  });

  it('keep a used key from running again', async () => {
    const { pay, bank } = await openRecorded();

    const repeat = await pay({ invoice: 'R-1', amount: 90 });
    await pay({ invoice: 'R-5', amount: 91 });

    expect(repeat.errorCause?.code).toBe('key_used');
    expect(bank.paid).toEqual([91]);
  });
});
