import { newId } from '../../lib/new-id.ts';
import { createRefusedOrderFact } from '../../activities/run/refused-order.ts';
import { verifyOperator, type OrderRefusal, type OrderVerification } from '../../activities/run/verify-order.ts';
import { createApiAccessProof } from '../../client/prove-order.ts';
import { isTrustedNamespace, readConfig, type Config } from '../../config/config.ts';
import { BadConfiguration } from '../../config/configuration-errors.ts';
import { roleOfAccount, type RolePermission } from '../../policy/roles.ts';
import type { AccessSettings } from '../../store/approval/access-settings.ts';
import type { Changer } from '../../store/approval/principals.ts';
import type { Store } from '../../store/open.ts';
import { getTokenState } from '../approval/owned-token.ts';
import { CommandError, EXIT } from '../errors.ts';
import { currentUser, getTokenRejectingAsConflict } from './current-user.ts';

/** Returns the operator who runs a command on the database. Records and throws `NotAnOperator` for anyone else. */
export async function requireOperator(
  as: string | undefined,
  commandToRecordIfRefused: string,
  store: Store,
  config = readConfig(process.env),
  permissionFor?: (id: string) => RolePermission,
): Promise<string> {
  const verified = await verifyLocalPerson(as, store, config, permissionFor);
  return verified.ok ? verified.by : refuseCommand(commandToRecordIfRefused, verified, store);
}

/** Finds out who runs a command on the database, and whether they have a permission. By default, that's to operate. */
export async function verifyLocalPerson(
  as: string | undefined,
  store: Store,
  config: Config,
  permissionFor?: (id: string) => RolePermission,
): Promise<OrderVerification> {
  const token = getTokenRejectingAsConflict(as, config);
  const word = token === undefined ? { by: currentUser(as) } : { proof: createApiAccessProof(token) };
  const times = { createdAtMs: 0, arrivedAtMs: Date.now() };
  const deps = { store, ...(await readEffectiveAccessSettings(store, config)) };
  return verifyOperator(word, { to: 'api' }, times, deps, permissionFor && (({ id }) => permissionFor(id)));
}

/** Records that a command was refused, and throws the reason. */
export async function refuseCommand(command: string, refusal: OrderRefusal, { ledger }: Store): Promise<never> {
  await ledger.append([createRefusedOrderFact({ id: newId(), order: command, ...refusal })]);
  throw new CommandError(refusal.outcome, refusal.message, {
    exitCode: EXIT.denied,
    hint:
      refusal.by === undefined
        ? 'Set MANDATE_TOKEN to the personal token of an operator. If you are one and have lost yours, run: mandate tokens create PERSON --recover'
        : 'Set MANDATE_TOKEN to the personal token of an operator. List operators with: mandate people',
  });
}

/**
 * Like {@link requireOperator}, for changes of people and tokens. Until an operator has a valid token, anyone may make
 * them.
 */
export async function requireChanger(
  as: string | undefined,
  commandToRecordIfRefused: string,
  store: Store,
  config = readConfig(process.env),
): Promise<Changer> {
  const by = (await hasOperatorWithValidAccess(store, config))
    ? await requireOperator(as, commandToRecordIfRefused, store, config)
    : currentUser(as);
  return { by, time: new Date().toISOString() };
}

/**
 * Returns the workers' rules, or those of this environment before the first worker. This environment can withdraw
 * trust, but not add it.
 */
export async function readEffectiveAccessSettings(
  store: Store,
  config = readConfig(process.env),
): Promise<AccessSettings> {
  const { trustNamespace, operators, auditors } = config;
  const own = { trustNamespace: isTrustedNamespace(config, process.env, undefined), operators, auditors };
  const saved = await store.accessSettings.get();
  if (saved === undefined && config.ignored === 'file') {
    throw new BadConfiguration(
      "Can't check that you're an operator without the configuration file, because no server has used this database yet. Fix the settings and try again.",
    );
  }
  const rules = saved ?? own;
  return { ...rules, trustNamespace: rules.trustNamespace && trustNamespace !== false };
}

async function hasOperatorWithValidAccess(store: Store, config: Config): Promise<boolean> {
  const rules = await readEffectiveAccessSettings(store, config);
  const now = new Date().toISOString();
  const [people, tokens] = await Promise.all([store.principals.list(), store.tokens.list()]);
  return people.some(
    (person) =>
      person.disabledAt === null &&
      roleOfAccount(person, rules) === 'operator' &&
      (rules.trustNamespace ||
        tokens.some((token) => token.principal === person.id && getTokenState(token, person, now) === 'valid')),
  );
}
