import type { Client } from 'pg';

// The server takes the samples itself, so that they don't depend on this process's event loop. The pauses are random,
// so that they can't fall into step with the calls.
const SAMPLER = `
  create or replace function pg_temp.sample_lock(seconds float) returns float language plpgsql as $$
  declare
    ends timestamptz := clock_timestamp() + make_interval(secs => seconds);
    here oid := (select oid from pg_database where datname = current_database());
    samples int := 0;
    held int := 0;
  begin
    while clock_timestamp() < ends loop
      perform pg_sleep(random() * 0.004);
      samples := samples + 1;
      held := held + (
        select count(*) from pg_locks where locktype = 'advisory' and objsubid = 1 and granted and database = here);
    end loop;
    return held::float / samples;
  end $$`;

/**
 * Returns how many milliseconds a call holds the ledger's lock, the only advisory lock with a single key. It makes one
 * call at a time, and multiplies their mean duration by the share of samples in which the lock was held.
 */
export async function measureLockHold(
  database: Client,
  call: () => Promise<unknown>,
  seconds: number,
): Promise<number> {
  await database.query(SAMPLER);
  const began = performance.now();
  const callRepeatedly = async (): Promise<number> => {
    let calls = 0;
    do {
      await call();
      calls += 1;
    } while (performance.now() < began + seconds * 1_000);
    return (performance.now() - began) / calls;
  };
  const [callMs, { rows }] = await Promise.all([
    callRepeatedly(),
    database.query<{ share: number }>('select pg_temp.sample_lock($1) as share', [seconds]),
  ]);
  return callMs * (rows[0]?.share ?? Number.NaN);
}
