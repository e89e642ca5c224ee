import { readFile } from 'node:fs/promises';
import { describe, expect, it } from 'vitest';
import { parseActionWithItsKind } from '../../src/kinds/table.ts';
import type { Action } from '../../src/contract/action.ts';
import { BuiltInKind } from '../../src/contract/dispatch/kinds.ts';
import { firstCells, tablesOf } from './tables.ts';

const page = await readFile(new URL('../../docs/reference/kinds.md', import.meta.url), 'utf8');

describe('the page about kinds', () => {
  it('lists every built-in kind', () => {
    const kinds = BuiltInKind.options;

    expect(firstCells(tablesOf(page).get('Built-in kinds')).toSorted()).toEqual(kinds.toSorted());
  });

  it('shows a valid action of each kind', () => {
    const examples = [...page.matchAll(/```js\n(.*?)```/gs)].map(([, text = '']) => text);

    const actions = examples.map((text) => JSON.parse(text.replaceAll(/\/\/ .*$/gm, '')) as Action);

    expect(actions.map(({ kind }) => kind).toSorted()).toEqual(BuiltInKind.options.toSorted());
    for (const action of actions) expect(parseActionWithItsKind(action)).toMatchObject({ ok: true });
  });

  it('shows the example unchanged', async () => {
    const example = await readFile(new URL('../../examples/kinds/open-ticket.ts', import.meta.url), 'utf8');

    expect(/```ts\n([\s\S]*?)```/.exec(page)?.[1]).toBe(example);
  });
});
