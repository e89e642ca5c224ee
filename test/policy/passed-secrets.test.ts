import { expect, it } from 'vitest';
import { listPassedSecrets, maskSecrets } from '../../src/policy/passed-secrets.ts';

const valuesOf = (variables: Record<string, string>, text = ''): string[] =>
  listPassedSecrets(variables, [['.env', text]]).map(({ value }) => value);

it('takes the values of variables for secrets, except common words and numbers', () => {
  expect(valuesOf({ NODE_ENV: 'production', PORT: '5432', DB_PASSWORD: 'sesame', SHOP: 'shop-4711' })).toEqual([
    'shop-4711',
    'sesame',
  ]);
  expect(valuesOf({ DATABASE_URL: 'postgres://app:sesame@db/shop' })).toContain('sesame');
});

it.each([
  ['export API_KEY="two words" # old', ['two words']],
  ['//registry.example/:_authToken=abcdefgh', ['abcdefgh']],
  ['  "client_secret": "abcdefgh",', ['abcdefgh']],
  ['<password>abcdefgh</password>', ['abcdefgh']],
  ['{"url":"https://shop.example","apiKey":"abcdefgh"}', ['abcdefgh']],
  ['machine registry.example login ana password abcdefgh', ['abcdefgh']],
  ['  password abcdefgh', ['abcdefgh']],
  ['localhost:5432:*:app:abcdefgh', ['abcdefgh']],
  ['https://ana:abcdefgh@git.example', ['abcdefgh']],
  ['# the password belongs to Ana', []],
  ['SHOP=a1b2c3d4e5f6a7b8c9d0e1f2', ['a1b2c3d4e5f6a7b8c9d0e1f2']],
  ['API_URL=http://localhost:3000', []],
])('finds the credentials in the line %s of a file', (line, values) => {
  expect(valuesOf({}, line)).toEqual(values);
});

it('masks a secret in nested data, also as it is written in JSON and in a URL', () => {
  const secrets = listPassedSecrets({ TOKEN: 'open "se/same"' }, []);

  expect(
    maskSecrets({ lines: ['open "se/same"', '"open \\"se/same\\""', '?t=open%20%22se%2Fsame%22', 1] }, secrets),
  ).toEqual({
    lines: ['[removed]', '"[removed]"', '?t=[removed]', 1],
  });
});
