import { expect, it } from 'vitest';
import { isDefaultApprover } from '../../../src/cli/approval/default-approver.ts';
import type { Config } from '../../../src/config/config.ts';
import { decideMode } from '../../../src/config/mode.ts';
import { INVITATION } from '../../../src/contract/approval/principal.ts';

const GIVEN = { hasDatabaseUrl: false, hasTemporal: false, usesApi: false, trustsNamespace: false };
const mode = decideMode('data', undefined, GIVEN);
const pipelines = [{ name: 'erasure', starters: [{ group: 'support' }] }] as unknown as Config['pipelines'];
const ADA = { id: 'ada', groups: [], signedUpWith: INVITATION };

it.each([
  ['an invited colleague on the local server', ADA, {}, true],
  ['an invited starter', { ...ADA, groups: ['support'] }, {}, false],
  ['someone who was added without an invitation', { ...ADA, signedUpWith: null }, {}, false],
  ["an invited colleague on a team's Temporal", ADA, { TEMPORAL_ADDRESS: 'temporal.example:7233' }, false],
])('decides whether %s is a default approver', (_, person, env, isApprover) => {
  expect(isDefaultApprover(person, { mode, pipelines }, env)).toBe(isApprover);
});
