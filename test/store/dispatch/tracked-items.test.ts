import { expect, it } from 'vitest';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';

const OPENED = '2026-01-31T12:00:00.000Z';
const CLOSED = '2026-01-31T12:05:00.000Z';

describeOnEachDatabase('tracked items', (fresh) => {
  it('closes an item once, and says so again to the draft that closed it', async () => {
    const { items } = await openFresh(fresh);
    const key = { run: 'run-1', item: 'item-1' };
    await items.addItem({ ...key, title: 'Write the notes', time: OPENED });

    const first = await items.closeItem({ ...key, draftId: 'draft-1', note: 'written', time: CLOSED });
    const again = await items.closeItem({ ...key, draftId: 'draft-1', time: '2026-02-01T00:00:00.000Z' });
    const other = await items.closeItem({ ...key, draftId: 'draft-2', time: CLOSED });

    expect(first).toBe('closed');
    expect(again).toBe('closed');
    expect(other).toBe('already_closed');
    expect(await items.getItem(key)).toEqual({
      ...key,
      title: 'Write the notes',
      openedAt: OPENED,
      closed: { at: CLOSED, draftId: 'draft-1', note: 'written' },
    });
  });

  it('keeps the state of an item that is added again', async () => {
    const { items } = await openFresh(fresh);
    const key = { run: 'run-1', item: 'item-1' };
    await items.addItem({ ...key, title: 'Write the notes', time: OPENED });

    await items.addItem({ ...key, title: 'Something else', time: CLOSED });

    expect(await items.getItem(key)).toEqual({ ...key, title: 'Write the notes', openedAt: OPENED });
  });

  it('knows an item only in its own run', async () => {
    const { items } = await openFresh(fresh);
    await items.addItem({ run: 'run-1', item: 'item-1', title: 'Write the notes', time: OPENED });

    const closed = await items.closeItem({ run: 'run-2', item: 'item-1', draftId: 'draft-1', time: CLOSED });

    expect(closed).toBe('unknown_item');
    expect(await items.getItem({ run: 'run-2', item: 'item-1' })).toBeUndefined();
  });
});
