import { expect, it } from 'vitest';
import { readGroups } from '../../../src/server/sign-in/groups.ts';

it.each<[string, object, string, readonly string[]]>([
  ['Keycloak as paths', { groups: ['/audit', '/eng/ops'] }, 'groups', ['audit', 'eng/ops']],
  ['Keycloak as roles', { realm_access: { roles: ['audit'] } }, 'realm_access.roles', ['audit']],
  ['Amazon Cognito', { 'cognito:groups': ['audit'] }, 'cognito:groups', ['audit']],
  ['Auth0 under an address', { 'https://example.org/groups': ['audit'] }, 'https://example.org/groups', ['audit']],
  ['AD FS, which sends one group as text', { group: 'Domain Users' }, 'group', ['Domain Users']],
  ['a provider for a person without groups', { groups: [] }, 'groups', []],
])('reads the groups of %s', (_provider, claims, claim, groups) => {
  expect(readGroups({ ...claims }, claim)).toEqual(groups);
});

it.each<[string, object, RegExp]>([
  ['no claim', {}, /did not send your groups/],
  ['an empty claim', { groups: null }, /did not send your groups/],
  [
    'several groups in one text',
    { groups: 'audit,ops' },
    /as text\. Ask an operator to configure the provider to send a list\.$/,
  ],
  ['a list that became text', { groups: '[audit, ops]' }, /as text/],
  ['objects, as Zitadel sends roles', { groups: { audit: { 1: 'example.org' } } }, /an invalid group name/],
  ['a group without a name', { groups: ['audit', null] }, /an invalid group name.*null/],
  ['a reference to the groups', { _claim_names: { groups: 'src1' } }, /configure the provider to send fewer/],
])('refuses %s', (_what, claims, message) => {
  expect(readGroups({ ...claims }, 'groups')).toMatch(message);
});
