import { setImmediate } from 'node:timers/promises';

/** Short transactions keep other writers going. */
export const PAGE = 100;

/** A page of the runs or requests that haven't ended, ordered by id. */
export interface OpenQuery {
  readonly afterId: string;
  readonly createdBefore: string;
  readonly limit: number;
}

/** Yields pages until one is empty. `read` receives the last row of the previous page. */
export async function* readPages<Row>(read: (last: Row | undefined) => Promise<Row[]>): AsyncGenerator<Row[], void> {
  for (let page = await read(undefined); page.length > 0; page = await read(page.at(-1))) {
    yield page;
    // SQLite answers without waiting, so other work of this process would never get its turn.
    await setImmediate();
  }
}
