import { describe, expect, it } from 'vitest';
import { missingPermissionText, roleOf, type Role, type Roles } from '../../src/policy/roles.ts';

const ROLES: Roles = { operators: [{ id: 'ada' }, { group: 'ops' }], auditors: [{ group: 'audit' }] };

describe('a role', () => {
  it.each<[string, string[], Roles, Role]>([
    ['ada', [], ROLES, 'operator'],
    ['ben', ['ops'], ROLES, 'operator'],
    ['eve', ['owners'], ROLES, 'person'],
    ['eve', ['audit'], ROLES, 'auditor'],
    // The role with fewer rights wins.
    ['ada', ['audit'], ROLES, 'auditor'],
    ['eve', [], { operators: undefined }, 'operator'],
    ['eve', ['audit'], { ...ROLES, operators: undefined }, 'auditor'],
  ])('of %s in %j is by %j: %s', (id, groups, roles, role) => {
    expect(roleOf({ id, groups, signedUpWith: null }, roles)).toBe(role);
  });

  it('is operator for people who signed up by themselves only if the configuration names them', () => {
    const eve = { id: 'eve', groups: ['ops'], signedUpWith: 'https://accounts.example' };

    expect(roleOf(eve, { operators: undefined })).toBe('person');
    expect(roleOf(eve, ROLES)).toBe('operator');
  });

  it('refuses actions of other roles and names who has access', () => {
    const refused = (['person', 'operator', 'auditor'] as const).map((role) =>
      (['read', 'decide', 'operate'] as const).filter((act) => missingPermissionText(act, role, ROLES) !== undefined),
    );

    expect(refused).toEqual([['operate'], [], ['decide', 'operate']]);
    expect(missingPermissionText('operate', 'person', ROLES)).toBe(
      'Only operators may perform this operation. Ask ada, or the group ops.',
    );
  });
});
