import type { Principal, TokenRecord } from '../../contract/approval/principal.ts';
import { PHONE_CHANNEL } from '../../contract/notification.ts';
import type { Store } from '../../store/open.ts';
import { escapeControls, quoteForShell } from '../../values/plain-text.ts';
import { printToStderr } from '../output.ts';
import { formatLocalTime } from '../times.ts';
import { getTokenState } from './owned-token.ts';

/** A way to decide as a person, which whoever finds their phone or laptop may have too. */
export interface RemainingAccess {
  readonly kind: 'token' | 'phone' | 'account' | 'email';
  readonly description: string;
  /** The command that removes it. */
  readonly command: string;
}

/** Lists a person's access besides the token that was just created. Sessions and remembered devices are tokens too. */
export async function listRemainingAccess(
  person: Principal,
  newTokenId: string | undefined,
  { tokens, addresses, identities }: Store,
): Promise<RemainingAccess[]> {
  const now = new Date().toISOString();
  const name = quoteForShell(person.id);
  const owned = await tokens.list({ principal: person.id });
  const remaining = owned
    .filter((token) => token.id !== newTokenId && getTokenState(token, person, now) === 'valid')
    .map(toTokenAccess);
  if ((await addresses.getActive(PHONE_CHANNEL, person.id)) !== undefined) {
    remaining.push({
      kind: 'phone',
      description: 'Phone with the ntfy app',
      command: `mandate people phone ${name} --remove`,
    });
  }
  for (const { issuer, subject } of await identities.listSignInAccounts(person.id)) {
    const relinking =
      person.email === null ? '' : ' (signing in links it again, unless you also remove the email address)';
    remaining.push({
      kind: 'account',
      description: `Single sign-on account${relinking}`,
      // Microsoft's subjects can start with a hyphen.
      command: `mandate people link --remove --issuer ${quoteForShell(issuer)} -- ${name} ${quoteForShell(subject)}`,
    });
  }
  if (person.email !== null) {
    remaining.push({
      kind: 'email',
      description: `Email address ${person.email}, if you use email replies, Slack or single sign-on`,
      command: `mandate people change ${name} --no-email`,
    });
  }
  return remaining;
}

function toTokenAccess({ id, label, createdAt }: TokenRecord): RemainingAccess {
  const name = label === '' ? 'Token' : `Token "${label}"`;
  return {
    kind: 'token',
    description: `${name}, created ${formatLocalTime(createdAt)}`,
    command: `mandate tokens revoke ${id}`,
  };
}

export function printRemainingAccess(person: string, remaining: readonly RemainingAccess[]): void {
  if (remaining.length === 0) return;
  printToStderr(`\nThese can still be used to decide as ${escapeControls(person)}. Remove any that were lost:`);
  for (const { description, command } of remaining)
    printToStderr(`  ${escapeControls(description)}\n    ${escapeControls(command)}`);
}
