import { expect, it } from 'vitest';
import type { LedgerFact } from '../../../src/contract/ledger.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';

const TIME = '2026-03-01T09:00:00.000Z';

const to = (...channels: string[]) =>
  ({ route: 'effect_unknown', channels, draftId: `to-${channels.join('-')}`, time: TIME }) as const;

function fact(entryId: string): LedgerFact {
  return { entryId, run: 'run-1', agent: null, type: 'route.changed', time: TIME, body: {} };
}

describeOnEachDatabase('routes', (fresh) => {
  it('get a new version with each change, and keep older ones', async () => {
    const { routes } = await openFresh(fresh);
    expect(await routes.findChangedRoute('effect_unknown')).toBeUndefined();

    const first = await routes.changeRoute(to('ops'), () => []);
    const second = await routes.changeRoute(to('ops', 'log'), () => []);

    expect(first.previous).toBeUndefined();
    expect(second.previous).toEqual(first.route);
    expect(second.route).toEqual({
      route: 'effect_unknown',
      version: 2,
      channels: ['ops', 'log'],
      changedAt: TIME,
      changedBy: 'to-ops-log',
    });
    expect(await routes.findChangedRoute('effect_unknown')).toEqual(second.route);
    expect(await routes.listVersions('effect_unknown')).toEqual([first.route, second.route]);
    expect(await routes.listChangedRoutes()).toEqual([second.route]);
    expect(await routes.findChangedRoute('breaker_opened')).toBeUndefined();
  });

  it('are changed once by a draft, with its ledger entries', async () => {
    const { routes, ledger } = await openFresh(fresh);
    const first = await routes.changeRoute(to('ops'), ({ route }) => [fact(`version ${route.version}`)]);
    await routes.changeRoute(to('pager'), ({ route }) => [fact(`version ${route.version}`)]);

    const again = await routes.changeRoute({ ...to('ops'), time: '2026-03-02T09:00:00.000Z' }, () => [fact('again')]);

    expect(again).toEqual(first);
    expect((await routes.findChangedRoute('effect_unknown'))?.channels).toEqual(['pager']);
    expect((await ledger.listEntries()).map(({ entryId }) => entryId)).toEqual(['version 1', 'version 2']);
  });

  it('get separate versions from parallel changes', async () => {
    const { routes } = await openFresh(fresh);
    const names = Array.from({ length: 8 }, (_none, index) => `channel-${index}`);

    const changed = await Promise.all(names.map((name) => routes.changeRoute(to(name), () => [])));

    expect(new Set(changed.map(({ route }) => route.version))).toEqual(new Set([1, 2, 3, 4, 5, 6, 7, 8]));
    const history = await routes.listVersions('effect_unknown');
    expect(history.map(({ version }) => version)).toEqual([1, 2, 3, 4, 5, 6, 7, 8]);
    expect(new Set(history.flatMap(({ channels }) => channels))).toEqual(new Set(names));
  });

  it('stay the same if the ledger entries cannot be written', async () => {
    const { routes } = await openFresh(fresh);
    const bad = { ...fact('bad'), run: '' };

    await expect(routes.changeRoute(to('ops'), () => [bad])).rejects.toMatchObject({ name: 'InvalidFact' });
    expect(await routes.findChangedRoute('effect_unknown')).toBeUndefined();
  });
});
