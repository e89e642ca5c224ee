import { AsyncLocalStorage } from 'node:async_hooks';
import { afterAll } from 'vitest';

// Before Node 24, each AsyncLocalStorage that was ever used slows down every promise until it's disabled. Each
// connection of Temporal's workers leaves one behind, and a process of the tests opens dozens.

const USED = Symbol.for('mandate.usedStores');
const { prototype } = AsyncLocalStorage as {
  prototype: AsyncLocalStorage<unknown> & { [USED]?: Set<AsyncLocalStorage<unknown>> };
};

// This file runs again for each test file.
if (prototype[USED] === undefined) {
  const used = (prototype[USED] = new Set());
  const run = Reflect.get(prototype, 'run') as (...args: unknown[]) => never;
  prototype.run = function (this: AsyncLocalStorage<unknown>, ...args: unknown[]) {
    used.add(this);
    return run.apply(this, args);
  };
}

// A store that is still needed enables itself at its next use.
afterAll(() => {
  for (const store of prototype[USED] ?? []) store.disable();
  prototype[USED]?.clear();
});
