import { expect, it } from 'vitest';
import { PageSettings } from '../../src/config/page.ts';

function listFaults(issuer: string, more: object): string[] {
  const signIn = { issuer, clientId: 'mandate', ...more };
  const { error } = PageSettings.safeParse({ url: 'https://mandate.example.org', signIn });
  return error?.issues.map(({ path }) => path.join('.')) ?? [];
}

it.each([
  'https://accounts.google.com',
  'https://ACCOUNTS.google.com:443/',
  'https://login.microsoftonline.com/common/v2.0',
  'https://login.microsoftonline.com/Organizations/v2.0',
  'https://login.microsoftonline.com/consumers/v2.0',
  'https://login.microsoftonline.com/9188040d-6c67-4c5b-b112-36a304b66dad/v2.0',
  'https://gitlab.com',
  'https://www.linkedin.com/oauth',
])('only adds people from %s with required claims', (issuer) => {
  expect(listFaults(issuer, { newPeople: true })).toEqual(['signIn.requiredClaims']);
  expect(listFaults(issuer, { newPeople: true, requiredClaims: { hd: 'example.org' } })).toEqual([]);
  expect(listFaults(issuer, {})).toEqual([]);
});

it.each([
  'https://login.microsoftonline.com/aaaabbbb-0000-cccc-1111-dddd2222eeee/v2.0',
  'https://gitlab.example.org',
  'https://login.example.org/common',
])("adds people from an organization's own provider at %s", (issuer) => {
  expect(listFaults(issuer, { newPeople: true })).toEqual([]);
});

it('reports an issuer that is no URL', () => {
  expect(listFaults('google', { newPeople: true })).toEqual(['signIn.issuer']);
});
