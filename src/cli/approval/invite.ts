import type { Command } from 'commander';
import { readConfig, type Config } from '../../config/config.ts';
import { isSecureUrl } from '../../config/page.ts';
import { EmailAddress, GroupName, INVITATION, KnownId, type Principal } from '../../contract/approval/principal.ts';
import { readSharingState } from '../../dev/sharing.ts';
import { escapeControls, quoteForShell } from '../../values/plain-text.ts';
import { parsePersonalToken } from '../../policy/approval/token.ts';
import { roleOf } from '../../policy/roles.ts';
import type { Changer } from '../../store/approval/principals.ts';
import type { Store } from '../../store/open.ts';
import { requireDirectDatabaseAccess } from '../access/api.ts';
import { readEffectiveAccessSettings, requireChanger } from '../access/operator.ts';
import { withStore } from '../access/store.ts';
import { referToTeam } from '../access/team-laptop.ts';
import { createAsOption } from '../access/current-user.ts';
import { CommandError, usageError } from '../errors.ts';
import { printAnswer, printToStderr } from '../output.ts';
import { isProjectServer } from '../project/settings.ts';
import { createRepeatableOption } from '../repeatable-option.ts';
import { findRunningPageServer } from '../setup/running-server.ts';
import { TLS_ADVICE } from '../setup/share.ts';
import { formatMoment } from '../times.ts';
import { isDefaultApprover } from './default-approver.ts';
import {
  createDeactivatedPersonError,
  createEmailTakenError,
  createNotAPersonError,
  explainRights,
  parseOptionValue,
} from './people.ts';
import { listRemainingAccess, printRemainingAccess } from './remaining-access.ts';
import { parseTokenLifetimeMs } from './tokens.ts';

interface InviteOptions {
  readonly group: readonly string[];
  readonly email?: string;
  readonly expires: string;
  readonly as?: string;
  readonly json?: boolean;
}

const UNSHARED_ADVICE = `It only works on this machine. For a colleague, run "mandate dev --project --listen" and invite them again.`;

export function addInviteCommand(people: Command): void {
  people
    .command('invite')
    .description('create a link that invites a colleague as an approver')
    .argument('<id>', 'name of the person in rules and decisions')
    .addOption(createRepeatableOption('--group <name>', 'add the person to this group'))
    .option('--email <address>', 'use this address to send requests and accept replies by email (default: none)')
    .option('--expires <time>', 'expire the link if it is not used within this time', '3d')
    .addOption(createAsOption())
    .option('--json', 'print one JSON document: {id, role, link, expiresAt, remainingAccess}')
    .addHelpText(
      'after',
      '\nThe link works once. To replace it or a lost token, invite the person again.\nThat also lists their other access, with the commands that remove it.\n\nExample:\n  mandate dev --detach --listen\n  mandate people invite ada',
    )
    .action(invitePerson);
}

async function invitePerson(id: string, options: InviteOptions): Promise<void> {
  const { group, email, json = false } = options;
  const wanted = {
    id: parseOptionValue(KnownId, 'ID', id),
    groups: group.map((name) => parseOptionValue(GroupName, '--group', name)),
    email: email === undefined ? null : parseOptionValue(EmailAddress, '--email', email),
  };
  const expiresAt = new Date(Date.now() + parseTokenLifetimeMs(options.expires)).toISOString();
  const config = readConfig(process.env);
  requireDirectDatabaseAccess(config);
  const { page, isShared } = await requirePage(config);
  const { createInvitation } = await import('../../server/sign-in/session.ts');
  const { person, access, token, remainingAccess } = await withStore(async (store) => {
    const changer = await requireChanger(options.as, 'people invite', store);
    const isNew = (await store.principals.get(id)) === undefined;
    const added = await ensurePerson(wanted, changer, store);
    const roles = await readEffectiveAccessSettings(store);
    const invitation = await createInvitation(id, expiresAt, changer, store);
    const remaining = isNew ? [] : await listRemainingAccess(added, parsePersonalToken(invitation)?.id, store);
    return { person: added, access: roles, token: invitation, remainingAccess: remaining };
  });
  const link = `${page}/sign-in#${token}`;
  printAnswer(json, { id, role: roleOf(person, access), link, expiresAt, remainingAccess }, () => link);
  if (json) return;
  const notes = [
    isShared
      ? `Send this link only to ${id}. It works once, until ${formatMoment(expiresAt)}.`
      : `To try the web UI as ${id}, open this link in a private window. It works once, until ${formatMoment(expiresAt)}.\n${UNSHARED_ADVICE}`,
    explainRights(person, access),
    isDefaultApprover(person, config, process.env)
      ? `${id} can also decide open and future tool calls, unless the rules name the approvers. For a task, add: --approver ${quoteForShell(id)}`
      : `To have ${id} decide tool calls, name them under "approvers" in the rules.`,
    isSecureUrl(page) ? undefined : TLS_ADVICE,
  ];
  for (const note of notes) for (const line of note?.split('\n') ?? []) printToStderr(escapeControls(line));
  printRemainingAccess(id, remainingAccess);
}

/** Returns the address at which a colleague reaches the web UI. In a project, you may try their role yourself. */
async function requirePage(config: Config): Promise<{ readonly page: string; readonly isShared: boolean }> {
  const { page, dataFolder } = config;
  if (page.url !== undefined) return { page: page.url, isShared: true };
  const running = await findRunningPageServer(dataFolder);
  const url = running && readSharingState(dataFolder, running.pid)?.url;
  if (url !== undefined) return { page: url, isShared: true };
  if (running !== undefined && isProjectServer(config)) return { page: running.page, isShared: false };
  if (running === undefined) referToTeam(config);
  const cause =
    running === undefined ? `Mandate is not running in ${dataFolder}` : 'Other machines cannot reach the web UI';
  throw new CommandError('NoServer', `${cause}, so nobody was invited.`, {
    hint: isProjectServer(config)
      ? 'Start the project first.'
      : 'On a server, check MANDATE_DATA or set page.url. On your own machine, first run: mandate dev --detach --listen',
  });
}

async function ensurePerson(
  wanted: Pick<Principal, 'id' | 'groups' | 'email'>,
  changer: Changer,
  { principals }: Store,
): Promise<Principal> {
  const { id, groups, email } = wanted;
  const all = await principals.list();
  const alike = all.find((each) => each.id.toLowerCase() === id.toLowerCase());
  if (alike !== undefined && !all.some((each) => each.id === id)) {
    throw usageError(escapeControls(`${alike.id} already exists, so ${id} was not invited.`), {
      hint: 'To replace their link or token, use the same spelling. To invite someone else, choose a different name.',
    });
  }
  const added = await principals.add({ ...wanted, kind: 'person', signedUpWith: INVITATION }, changer);
  if (added.outcome === 'email_taken') throw createEmailTakenError(added.holder);
  const { principal } = added;
  if (principal.kind !== 'person') throw createNotAPersonError(id, 'invitations');
  if (principal.disabledAt !== null) throw createDeactivatedPersonError(id, 'an invitation');
  const isSame = groups.every((name) => principal.groups.includes(name)) && [null, principal.email].includes(email);
  if (isSame) return principal;
  throw usageError(
    `${escapeControls(id)} already exists with different groups or a different email address, so nobody was invited.`,
    {
      hint: 'Leave out --group and --email, and change them with: mandate people change',
    },
  );
}
