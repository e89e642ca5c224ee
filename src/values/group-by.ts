export type Group<Item> = readonly [Item, ...Item[]];

/** Like `Map.groupBy`, which Node 20 lacks. Groups and their items keep the order of `items`. */
export function groupByKey<Item, Key>(items: readonly Item[], toKey: (item: Item) => Key): Map<Key, Group<Item>> {
  const groups = new Map<Key, [Item, ...Item[]]>();
  for (const item of items) {
    const key = toKey(item);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [item]);
    else group.push(item);
  }
  return groups;
}

export function groupBy<Item>(items: readonly Item[], toKey: (item: Item) => unknown): Group<Item>[] {
  return [...groupByKey(items, toKey).values()];
}

/** Joins the neighbours that have the same key. */
export function splitRuns<Item>(items: readonly Item[], toKey: (item: Item) => unknown): Group<Item>[] {
  const runs: [Item, ...Item[]][] = [];
  for (const item of items) {
    const run = runs.at(-1);
    if (run !== undefined && toKey(run[0]) === toKey(item)) run.push(item);
    else runs.push([item]);
  }
  return runs;
}
