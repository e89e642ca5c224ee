import { expect, it } from 'vitest';
import { Hardening } from '../../../src/contract/dispatch/limits.ts';
import { describeOnEachDatabase, describeOnSqlite, openFresh } from '../../support/databases.ts';
import { fillRecords } from '../../support/example-records.ts';
import { PageWorld } from '../../support/page-world.ts';
import { readUnfoldedText } from '../../support/unfolded-text.ts';

async function openAsAna(world: PageWorld): Promise<(path: string) => Promise<string>> {
  await world.people('ana');
  const ana = await world.signIn('ana');
  return async (path) => (await world.get(path, ana)).text();
}

function listPlaces(page: string): string[] {
  const [nav = ''] = /<nav class="nav".*?<hr/s.exec(page) ?? [];
  return Array.from(nav.matchAll(/<a href="\/(\w+)"/g), ([, place = '']) => place);
}

describeOnEachDatabase('the navigation', (fresh) => {
  it('leaves out entries without content, except the current one', async () => {
    const world = new PageWorld(await openFresh(fresh));
    const read = await openAsAna(world);
    const always = ['overview', 'inbox', 'agents', 'rules', 'ledger', 'status'];
    const listOthers = async (path: string): Promise<string[]> =>
      listPlaces(await read(path)).filter((place) => !always.includes(place));

    expect(listPlaces(await read('/inbox'))).toEqual(always);
    expect(await listOthers('/limits')).toEqual(['limits']);
    await fillRecords(world.store);
    expect(await listOthers('/inbox')).toEqual(['runs']);
  });

  it('lists the limits if they are configured', async () => {
    const read = await openAsAna(new PageWorld(await openFresh(fresh), { limits: Hardening.parse({}) }));

    expect(listPlaces(await read('/inbox'))).toContain('limits');
  });
});

describeOnSqlite('the page', (fresh) => {
  it.each([
    ['an approver', [], false],
    ['an auditor', [{ id: 'ana' }], true],
  ])('has a menu that suits %s', async (_, auditors, hasStatus) => {
    const read = await openAsAna(new PageWorld(await openFresh(fresh), { operators: [{ id: 'gus' }], auditors }));

    expect(listPlaces(await read('/status')).includes('status')).toBe(hasStatus);
  });

  it('shows an approver no commands, IDs or server parts outside a fold', async () => {
    const world = new PageWorld(await openFresh(fresh), { operators: [{ id: 'gus' }] });
    const read = await openAsAna(world);
    const runs = Object.values(await fillRecords(world.store)).filter((path) => /^\/runs(?!.*stages)/.test(path));
    await world.store.pauses.pause(
      { scope: 'executors' },
      { by: 'gus', reason: 'upgrade', time: new Date().toISOString() },
    );

    for (const path of [...runs, '/status', '/stop', '/rules', '/rules/built-in', '/unknown', '/me', '/sign-in'])
      expect(readUnfoldedText(await read(path))).not.toMatch(
        /Temporal|[Ww]orker|[Ee]xecutor|[Ss]chema|mandate [a-z]|\bP\d\b|[\da-f]{16}/,
      );
  });

  it('shows a refused token as an error of its field', async () => {
    const answer = await new PageWorld(await openFresh(fresh)).send('/sign-in', { token: 'wrong' });

    expect(await answer.text()).toMatch(/aria-invalid="true"[^>]*><\/label><p[^>]*role="alert"/);
  });

  it('serves each font of its style sheet without a session, to be kept', async () => {
    const world = new PageWorld(await openFresh(fresh));
    const style = await (await world.get('/assets/style.css')).text();
    const paths = Array.from(style.matchAll(/url\('(\/assets\/[^']+)'\)/g), ([, path = '']) => path);

    expect(paths).toHaveLength(2);
    for (const path of paths) {
      const answer = await world.get(path);
      const font = Buffer.from(await answer.arrayBuffer());
      expect(answer.headers.get('cache-control')).toContain('immutable');
      // The header of the format has its name and the length of the file.
      expect(font.toString('latin1', 0, 4)).toBe('wOF2');
      expect(font.readUInt32BE(8)).toEqual(font.length);
    }
  });

  it('says what to type until there is a first request, and has no empty tabs', async () => {
    const world = new PageWorld(await openFresh(fresh));
    const read = await openAsAna(world);

    const empty = await read('/inbox');
    await world.people('ben');
    await world.ask({ approvers: [{ id: 'ben' }] });
    const used = await read('/inbox');

    expect(empty).toContain('<code>mandate keys create NAME</code>');
    expect(empty).not.toMatch(/tab=(all|decided)/);
    expect(used).not.toContain('mandate keys create NAME');
    expect(used).toContain('tab=all');
  });

  it('labels a row of the inbox with few words, and says how old it is', async () => {
    const world = new PageWorld(await openFresh(fresh));
    const read = await openAsAna(world);
    const concern = 'the agent says that tests pass, but no check ran';
    const action = { kind: 'github_comment', target: { repo: 'acme/site', issue: 12 }, payload: { body: 'Hello' } };
    const id = await world.propose({
      action,
      concern,
      approval: { approvers: [{ id: 'ana' }], timeoutSeconds: 200_000 },
    });
    await world.ask({ onTimeout: 'approve', timeoutSeconds: 100_000 });

    const inbox = await read('/inbox');

    expect(Array.from(inbox.matchAll(/class="badge[^"]*">([^<]*)/g), ([, label]) => label)).toEqual([
      'Approves on timeout',
      'Warning',
    ]);
    expect(inbox).toMatch(/<time class="age"[^>]*>(just now|\d+ min ago)</);
    expect(await read(`/requests/${id}`)).toContain('tests pass, but no check ran');
  });
});
