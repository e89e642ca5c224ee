import { isTemporalConfigured, isTrustedNamespace, type Config } from '../../config/config.ts';
import { readSharing } from '../../dev/sharing.ts';
import type { Store } from '../../store/open.ts';
import { findConfiguredToken, getTokenState } from '../approval/owned-token.ts';
import { getStoreCreationCommand, withOptionalStore, findMissingStorePath } from '../access/store.ts';
import {
  failureWithFix,
  passedCheck,
  unusedFeature,
  warningWithFix,
  type CheckOutcome,
  type Diagnosis,
} from './diagnosis.ts';

/** Checks that decisions are possible: in a trusted namespace, or with at least one valid token. */
export async function checkTokens(config: Config, env: NodeJS.ProcessEnv): Promise<CheckOutcome> {
  const { trustNamespace } = config;
  const holders = (await withOptionalStore(config, countTokenHolders)) ?? { people: 0, withToken: 0 };
  const people = `${holders.withToken} of ${holders.people} people have a valid token`;
  // The worker's setting counts, and its environment may differ from this one.
  if (isTemporalConfigured(env) && config.mode.startsOnDemand)
    return passedCheck(`approvers must authenticate unless the worker has MANDATE_TRUST_NAMESPACE=yes; ${people}`);
  const ofWorkers = await withOptionalStore(config, (store) => store.accessSettings.get());
  if (ofWorkers?.trustNamespace !== false && readSharing(config.dataFolder) !== undefined) {
    return warningWithFix(
      'this server is shared with colleagues, but any user or program on this machine can approve under any name',
      'for a team, use "mandate start" on a dedicated machine',
    );
  }
  if (isTrustedNamespace(config, env, ofWorkers)) {
    const why = trustNamespace === undefined ? 'the default for a local server' : 'MANDATE_TRUST_NAMESPACE=yes';
    return passedCheck(`approvers aren't authenticated (${why}); ${people}`);
  }
  if (holders.withToken > 0) return passedCheck(`approvers must authenticate; ${people}`);
  const add = 'run "mandate people add PERSON", then: mandate tokens create PERSON';
  return warningWithFix(
    'approvers must authenticate, but nobody has a valid token',
    findMissingStorePath(config) === undefined
      ? add
      : `create the database with "${getStoreCreationCommand(config, env)}", then ${add}`,
  );
}

/** Warns if an approval rule names someone who can't sign in. Calls would only fail once they need that approval. */
export async function checkRequiredApprovers(config: Config): Promise<Diagnosis[]> {
  const named = Object.entries(config.approvalRules).flatMap(([rule, { approvers = [] }]) =>
    approvers.flatMap((each) => ('id' in each ? [{ rule, id: each.id }] : [])),
  );
  // A trusted namespace accepts any name.
  if (named.length === 0 || isTrustedNamespace(config, process.env, undefined)) return [];
  // The check of the database reports why it cannot be read.
  const people = await withOptionalStore(config, ({ principals }) => principals.list()).catch(() => undefined);
  if (people === undefined) return [];
  return named
    .filter(({ id }) => !people.some((person) => person.id === id && person.disabledAt === null))
    .map(({ rule, id }) => ({
      check: 'approval rule',
      ...warningWithFix(
        `approvals.rules.${rule} names ${id}, who is unknown or deactivated`,
        'check the name with: mandate people',
      ),
    }));
}

/** Checks single sign-on with the configured provider. */
export async function checkSignIn({ page: { url, signIn }, signInSecret }: Config): Promise<CheckOutcome> {
  if (signIn === undefined || url === undefined)
    return unusedFeature('users sign in to the web UI with personal tokens');
  const { createSignInProvider, createPendingSignIn } = await import('../../server/sign-in/provider.ts');
  try {
    await createSignInProvider(signIn, signInSecret, url).createSignInUrl(createPendingSignIn('/'));
    const how = signInSecret === undefined ? ' (as a public client, because MANDATE_SIGN_IN_SECRET is not set)' : '';
    return passedCheck(
      `users sign in to the web UI with ${signIn.issuer}${how}; register this redirect URI with the provider: ${url}/sign-in/callback`,
    );
  } catch {
    const todo = "check that page.signIn.issuer in the configuration file exactly matches your provider's issuer URL";
    return failureWithFix(`can't load the OpenID configuration from ${signIn.issuer}`, todo);
  }
}

/** Checks MANDATE_TOKEN. */
export async function checkToken(config: Config): Promise<CheckOutcome> {
  const { id, known } = await findConfiguredToken(config);
  if (known?.state === 'valid') return passedCheck(`MANDATE_TOKEN (${id}) belongs to ${known.owner}`);
  return warningWithFix(
    `MANDATE_TOKEN (${id}) ${known === undefined ? "isn't in this database" : `is no longer valid: ${known.state}`}`,
    'ask an operator for a new token. If you are an operator and are locked out, run: mandate tokens create PERSON --recover',
  );
}

async function countTokenHolders({ principals, tokens }: Store): Promise<{ people: number; withToken: number }> {
  const now = new Date().toISOString();
  const people = (await principals.list()).filter(({ kind, disabledAt }) => kind === 'person' && disabledAt === null);
  const byId = new Map(people.map((each) => [each.id, each]));
  const valid = (await tokens.list()).filter((each) => getTokenState(each, byId.get(each.principal), now) === 'valid');
  return { people: people.length, withToken: new Set(valid.map(({ principal }) => principal)).size };
}
