import { expect, it } from 'vitest';
import { govern } from '../../packages/tools/index.ts';

const ping = (_input: object) => 'pong';

it.each([
  [{ nothingHappened: /not found/ }, 'nothingHappened is a regular expression'],
  [{ nothingHappened: ['not found'] }, 'nothingHappened is a list'],
  [{ nothingHappened: RangeError }, 'nothingHappened is a class'],
  [{ later: 'true' }, 'later is "true"'],
  [{ watch: 'false' }, 'watch is "false"'],
  [{ store: 0 }, 'store is 0'],
  [{ key: 'order' }, 'key is "order"'],
  [{ repeatable: 'always' }, 'repeatable is "always"'],
  [{ waitSeconds: Number.NaN }, 'waitSeconds is NaN'],
  [{ watch: true, lookUp: {} }, 'lookUp is an object'],
])('refuses an option of the wrong type: %o', (options: object, message) => {
  expect(() => govern(ping, options)).toThrow(message);
});

it('names the options of a call if one is misspelt', () => {
  const call = govern(ping, { session: 'chat' });

  expect(() => call({}, { sesion: 'other' } as object)).toThrow(/sesion .* session, callId, signal/);
});
