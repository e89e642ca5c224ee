import { isTemporalConfigured, type Config } from '../../config/config.ts';
import { INVITATION, type Principal } from '../../contract/approval/principal.ts';
import { isAmong } from '../../policy/roles.ts';

/**
 * Returns whether a person's invitation lets them decide the tool calls whose rules name no approvers. A team invites
 * people for many reasons, so its server only asks named approvers, as runs do. A starter was invited to start runs.
 */
export function isDefaultApprover(
  person: Pick<Principal, 'groups' | 'id' | 'signedUpWith'>,
  { mode, pipelines }: Pick<Config, 'mode' | 'pipelines'>,
  env: NodeJS.ProcessEnv,
): boolean {
  const isLocalServer = mode.startsOnDemand && !isTemporalConfigured(env);
  const isStarter = pipelines.some(({ starters = [] }) => isAmong(person, starters));
  return isLocalServer && person.signedUpWith === INVITATION && !isStarter;
}
