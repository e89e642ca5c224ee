import { expect, it } from 'vitest';
import { describeDatabase } from '../../src/store/database/postgresql-url.ts';

it.each(['hush#hush', '12#hush', 'hush/hush', '12/hush', 'hush?hush', '12?hush', '#hush', 'a@b#hush'])(
  'says how to write the password %s, without showing it',
  (password) => {
    expect(() => describeDatabase(`postgres://ana:${password}@db.example/mandate`)).toThrow(
      /^The password in DATABASE_URL contains a character that must be URL-encoded\. Write # as %23, \/ as %2F and \? as %3F\.$/,
    );
  },
);

it.each([
  'postgres://ana:hush%23hush@db.example:5432/mandate',
  'postgres://ana@corp:hu@sh@db.example:5432/mandate',
  'postgresql://db.example:5432/mandate?user=ana@corp',
  'postgresql://ana:hush@db.example:5432/mandate?application_name=mandate@web',
])('accepts %s', (url) => {
  expect(describeDatabase(url)).toBe('PostgreSQL at db.example:5432/mandate');
});
