import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { becomes } from '../../support/dispatches.ts';
import { installPythonPackages, PYTHON_FRAMEWORKS } from '../../support/python.ts';
import { Team } from './team.ts';

const team = new Team();
let python: string;

beforeAll(async () => {
  python = await installPythonPackages(PYTHON_FRAMEWORKS);
  await team.open([{ name: 'book' }, { name: 'crashing' }, { name: 'misspelt', activity: 'Book', taskQueue: 'book' }]);
  await Promise.all([team.mandate.work(['executor']), team.startWorker('book', python)]);
});
afterAll(() => team.close());

describe.concurrent('a Python activity', () => {
  it('gets its dataclass, and returns the receipt', async () => {
    const handle = await team.dispatch('book', { employee: 'Zoë', days: 3 });

    expect(await handle.result()).toMatchObject({ status: 'completed', receipt: { booked: 'Zoë' } });
  });

  it.for([
    ['raises a listed exception', 'book', { days: 31 }, 'only 30 days left'],
    ["can't decode its argument", 'book', {}, "didn't start"],
    ["isn't registered", 'misspelt', { days: 3 }, 'not registered'],
  ] as const)('has no effect if it %s', async ([, kind, fields, cause]) => {
    const handle = await team.dispatch(kind, { employee: 'Ada', ...fields });

    expect((await becomes(handle, 'completed_with_error')).error).toContain(cause);
    expect(team.count('Ada')).toBe(0);
  });

  it('runs once if its worker is killed, and has an unknown outcome', async () => {
    const kill = await team.startWorker('crashing', python);
    const handle = await team.startBooking('crashing', 'Ben', 15);
    await kill();
    await team.startWorker('crashing', python);

    await becomes(handle, 'needs_reconciliation');
    expect(team.count('Ben')).toBe(1);
  });
});
