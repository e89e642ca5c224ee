import { expect, it } from 'vitest';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { executeAction } from '../../support/executed-action.ts';
import { aNotice, note } from '../../support/notifications.ts';
import { PageWorld } from '../../support/page-world.ts';

/** Returns the texts of the alarms, without tags. */
function alarmsOf(page: string): string[] {
  const [, list = ''] = /<section[^>]*aria-label="Alarms">(.*?)<\/section>/s.exec(page) ?? [];
  return Array.from(list.matchAll(/<p>(.*?)<\/p>/gs), ([, text = '']) => text.replaceAll(/<[^>]*>/g, ''));
}

describeOnEachDatabase('alarms above the inbox', (fresh) => {
  it('name pauses and undelivered requests until they are settled', async () => {
    const world = new PageWorld(await openFresh(fresh));
    const { store } = world;
    await world.people('ana');
    const ana = await world.signIn('ana');
    const alarms = async (): Promise<string[]> => alarmsOf(await (await world.get('/inbox', ana)).text());
    const time = new Date().toISOString();
    const before = await alarms();

    await store.pauses.pause({ scope: 'agent', agent: 'packer' }, { by: 'gus', reason: 'too fast', time });
    const subject = await world.ask({ title: 'Water the plants', approvers: [{ id: 'ana' }] });
    const [id = ''] = await note(
      store,
      aNotice({ class: 'approval_required', subject, channels: ['mail'], to: ['ana'] }),
    );
    const { notification } = (await store.notifications.getNotificationWithSimilar(id))!;
    const failed = { channel: 'mail', to: 'ana', attempts: 1, error: '451 later', nextAttemptAt: time };
    await store.notifications.saveProgress(notification, { over: [], pending: [failed], facts: [] });
    const during = await alarms();
    await store.pauses.resume({ scope: 'agent', agent: 'packer' }, { by: 'gus', reason: 'fixed', time });
    const delivered = { channel: 'mail', to: 'ana', status: 'sent' as const };
    await store.notifications.saveProgress(notification, { over: [delivered], pending: [], toldAt: time, facts: [] });

    expect(before).toEqual([]);
    expect(during).toEqual([
      expect.stringMatching(/^Paused: .*packer.*, by gus since /),
      'Not every approver could be notified: Water the plants',
    ]);
    expect(await alarms()).toEqual([]);
  });

  it('leave an unknown outcome to one link, which says what each person can do', async () => {
    const world = new PageWorld(await openFresh(fresh), { operators: [{ id: 'ana' }] });
    await world.people('ana', 'ben');
    const time = new Date().toISOString();
    await executeAction(world.store, { requester: 'ben' }, { proposed: time, executed: time, outcome: 'unknown' });
    const read = async (person: string, path: string): Promise<string> =>
      (await world.get(path, await world.signIn(person))).text();

    const [operator, colleague] = [await read('ana', '/inbox'), await read('ben', '/inbox')];

    for (const page of [operator, colleague]) {
      expect(page.match(/href="\/unknown"/g)).toHaveLength(1);
      expect(alarmsOf(page)).toEqual([]);
    }
    expect(operator).toMatch(/Did it happen\?.*Check 1 action/s);
    expect(colleague).not.toContain('Did it happen?');
    for (const path of ['/inbox', '/overview', '/unknown']) expect(await read('ben', path)).toContain('tell ana');
    expect(await read('ben', '/unknown')).not.toContain('name="outcome"');
    expect(await read('ben', '/stop')).not.toContain('Stop everything now');
  });
});
