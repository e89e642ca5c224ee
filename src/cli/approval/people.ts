import type { Command } from 'commander';
import type { z } from 'zod';
import { readConfig } from '../../config/config.ts';
import { EmailAddress, GroupName, KnownId, type Principal } from '../../contract/approval/principal.ts';
import { quoteInvalidValue, escapeControls } from '../../values/plain-text.ts';
import { roleOf, type Roles } from '../../policy/roles.ts';
import type { PrincipalChange, PrincipalChanged } from '../../store/approval/principals.ts';
import { CommandError, usageError } from '../errors.ts';
import { printAnswer, formatTable } from '../output.ts';
import { createRepeatableOption } from '../repeatable-option.ts';
import { readEffectiveAccessSettings, requireChanger } from '../access/operator.ts';
import { describeStore, readConfigToStop } from '../access/stop-config.ts';
import { withStore } from '../access/store.ts';
import { createAsOption } from '../access/current-user.ts';
import { addLinkAccountCommand } from './link-account.ts';
import { formatLocalTime } from '../times.ts';

export function addPeopleCommands(program: Command): Command {
  const people = program.command('people').description('manage people and agents');
  people
    .command('list', { isDefault: true })
    .description('list people and agents, including deactivated ones')
    .option('--group <name>', 'list only members of this group (default: all)')
    .option('--json', 'print one JSON document: [{id, kind, groups, email, createdAt, disabledAt}]')
    .addHelpText('after', '\nExamples:\n  mandate people\n  mandate people list --group owners --json')
    .action(printPrincipals);
  addPrincipalOptions(people.command('add'), '{outcome, id, ...}')
    .description('add a person or an agent')
    .addOption(createRepeatableOption('--group <name>', 'add the person or agent to this group'))
    .option('--email <address>', 'use this address to send requests and accept replies by email (default: none)')
    .option('--agent', 'add an agent, which can never approve or reject requests')
    .addHelpText(
      'after',
      '\nAnyone you add is an operator, unless the configuration file lists the operators.\nTo add someone who is only an approver, use: mandate people invite\n\nExamples:\n  mandate people add ada --group owners --group security --email ada@example.org\n  mandate people add publisher --agent',
    )
    .action(addPrincipal);
  addPrincipalOptions(people.command('change'), '{outcome, id, ...}')
    .description('change the groups and email address of a person or agent')
    .addOption(createRepeatableOption('--group <name>', 'add the person or agent to this group'))
    .addOption(createRepeatableOption('--leave <name>', 'remove the person or agent from this group'))
    .option('--email <address>', 'replace the email address (default: unchanged)')
    .option('--no-email', 'remove the email address')
    .addHelpText('after', '\nExample:\n  mandate people change ada --group legal --leave owners --no-email')
    .action(changePrincipal);
  addPrincipalOptions(people.command('disable'), '{outcome, id, ...}')
    .description('deactivate a person; past decisions are kept')
    .addHelpText('after', '\nExample:\n  mandate people disable ada')
    .action((id, options) => runPrincipalUpdate(id, { active: false }, options, 'disable'));
  addPrincipalOptions(people.command('enable'), '{outcome, id, ...}')
    .description('reactivate a person; valid tokens work again')
    .addHelpText('after', '\nExample:\n  mandate people enable ada')
    .action((id, options) => runPrincipalUpdate(id, { active: true }, options, 'enable'));
  addLinkAccountCommand(people);
  return people;
}

async function printPrincipals({ group, json = false }: { group?: string; json?: boolean }): Promise<void> {
  const [all, access, tokens] = await withStore(
    async (store) =>
      [await store.principals.list(), await readEffectiveAccessSettings(store), await store.tokens.list()] as const,
  );
  const describeKeyHolder = (id: string): string => {
    const keys = tokens.filter(({ principal }) => principal === id);
    return keys.length > 0 && keys.every(({ isStartKey }) => isStartKey) ? 'start key' : 'agent';
  };
  const people = group === undefined ? all : all.filter(({ groups }) => groups.includes(group));
  const groups = [...new Set(all.flatMap((each) => each.groups))].sort();
  const none =
    group === undefined
      ? 'No people or agents found. Add a person with: mandate people add ID'
      : `The group "${group}" has no members. Existing groups: ${groups.join(', ') || 'none'}. Add a member with: mandate people change ID --group NAME`;
  printAnswer(json, people, () =>
    formatTable(
      ['id', 'role', 'groups', 'e-mail', 'state'],
      people.map(({ id, kind, groups, email, disabledAt, signedUpWith }) => [
        id,
        kind === 'person' ? roleOf({ id, groups, signedUpWith }, access) : describeKeyHolder(id),
        groups.join(', '),
        email ?? '',
        disabledAt === null ? 'active' : `disabled since ${formatLocalTime(disabledAt)}`,
      ]),
      none,
    ),
  );
}

function addPrincipalOptions(command: Command, document: string): Command {
  return command
    .argument('<id>', 'ID of the person or agent')
    .addOption(createAsOption())
    .option('--json', `print one JSON document: ${document}`);
}

interface Options {
  readonly as?: string;
  readonly json?: boolean;
}

interface AddOptions extends Options {
  readonly group: readonly string[];
  readonly email?: string;
  readonly agent?: boolean;
}

interface ChangeOptions extends Options {
  readonly group: readonly string[];
  readonly leave: readonly string[];
  /** False for --no-email. */
  readonly email?: string | false;
}

async function addPrincipal(id: string, options: AddOptions): Promise<void> {
  const { group, email, agent = false, json = false } = options;
  const principal = {
    id: parseOptionValue(KnownId, 'ID', id),
    kind: agent ? ('agent' as const) : ('person' as const),
    groups: group.map((name) => parseOptionValue(GroupName, '--group', name)),
    email: email === undefined ? null : parseOptionValue(EmailAddress, '--email', email),
  };
  if (new Set(principal.groups).size > 100) throw createTooManyGroupsError();
  const { added, access } = await withStore(async (store) => ({
    added: await store.principals.add(principal, await requireChanger(options.as, 'people add', store)),
    access: await readEffectiveAccessSettings(store),
  }));
  if (added.outcome === 'email_taken') throw createEmailTakenError(added.holder);
  if (added.outcome === 'id_taken') {
    const holder = added.principal.kind === 'agent' ? 'an agent' : 'a person';
    const message = `The id ${quoteInvalidValue(id)} is in use by ${holder}. Choose another id.`;
    throw new CommandError('PrincipalExists', message, {
      given: id,
      hint: 'Change an existing person or agent with "mandate people change ID", or reactivate with: mandate people enable ID',
    });
  }
  printAnswer(
    json,
    { outcome: 'added', ...added.principal },
    () => `Added ${principalText(added.principal)}\n${explainRights(added.principal, access)}`,
  );
}

/** Says what a person or an agent may do, and how to restrict an operator whom the configuration does not name. */
export function explainRights(principal: Principal, roles: Roles): string {
  const id = escapeControls(principal.id);
  if (principal.kind === 'agent') return `${id} is an agent, and can never decide.`;
  const role = roleOf(principal, roles);
  if (role === 'auditor') return `${id} is an auditor, who can see everything, but cannot decide.`;
  if (role === 'person') return `${id} can decide requests when asked and see their own work, but is not an operator.`;
  const rights = `${id} is an operator, who can also start runs, stop agents, and change rules, people and tokens.`;
  if (roles.operators !== undefined) return rights;
  return [
    rights,
    'Everyone you add is an operator, unless you list "operators" in the configuration file.',
    'To add someone who is only an approver, use: mandate people invite ID',
  ].join('\n');
}

async function changePrincipal(id: string, options: ChangeOptions): Promise<void> {
  const { group, leave, email } = options;
  if (group.length === 0 && leave.length === 0 && email === undefined)
    throw usageError('No change given. Use --group, --leave, --email or --no-email.');
  await runPrincipalUpdate(
    id,
    {
      join: group.map((name) => parseOptionValue(GroupName, '--group', name)),
      leave: leave.map((name) => parseOptionValue(GroupName, '--leave', name)),
      ...(email === undefined
        ? {}
        : { email: email === false ? null : parseOptionValue(EmailAddress, '--email', email) }),
    },
    options,
    'change',
  );
}

const UPDATED = { change: 'Changed', disable: 'Disabled', enable: 'Enabled' } as const;

async function runPrincipalUpdate(
  id: string,
  wanted: PrincipalChange,
  options: Options,
  command: keyof typeof UPDATED,
): Promise<void> {
  const config = command === 'disable' ? await readConfigToStop(describeStore) : readConfig(process.env);
  const changed = await withStore(async (store) => {
    const changer = await requireChanger(options.as, `people ${command}`, store, config);
    return store.principals.update(id, wanted, changer);
  }, config);
  const { outcome, principal } = requireUpdated(id, changed);
  printAnswer(options.json ?? false, { outcome, ...principal }, () =>
    outcome === 'changed'
      ? `${UPDATED[command]} ${principalText(principal)}`
      : `Unchanged: ${principalText(principal)}`,
  );
}

function requireUpdated(
  id: string,
  changed: PrincipalChanged,
): Extract<PrincipalChanged, { readonly principal: Principal }> {
  switch (changed.outcome) {
    case 'unknown':
      throw createUnknownPrincipalError(id);
    case 'too_many_groups':
      throw createTooManyGroupsError();
    case 'email_taken':
      throw createEmailTakenError(changed.holder);
    case 'changed':
    case 'unchanged':
      return changed;
  }
}

export function createUnknownPrincipalError(id: string): CommandError {
  const message = `Person or agent ${quoteInvalidValue(id)} not found. List people and agents with: mandate people`;
  return new CommandError('UnknownPrincipal', message, {
    given: id,
    hint: 'Add a person with "mandate people add ID", or an agent with: mandate people add ID --agent',
  });
}

export function createNotAPersonError(id: string, rights: string): CommandError {
  const message = `${quoteInvalidValue(id)} is an agent. Only people can have ${rights}. List people with: mandate people`;
  return new CommandError('NotAPerson', message, { given: id });
}

export function createDeactivatedPersonError(id: string, right: string): CommandError {
  const message = `Person ${quoteInvalidValue(id)} is deactivated and cannot have ${right}. Reactivate the person first.`;
  return new CommandError('Disabled', message, {
    given: id,
    hint: `Reactivate the person with: mandate people enable ${id}`,
  });
}

/** Returns, for example, `person ada in owners, security; ada@example.org; disabled`. */
function principalText({ id, kind, groups, email, disabledAt }: Principal): string {
  const parts = [
    `${kind} ${escapeControls(id)}${groups.length === 0 ? ' in no group' : ` in ${groups.join(', ')}`}`,
    email ?? 'without e-mail',
    ...(disabledAt === null ? [] : ['disabled']),
  ];
  return parts.join('; ');
}

export function parseOptionValue(schema: z.ZodType<string>, name: string, given: string): string {
  const parsed = schema.safeParse(given);
  if (parsed.success) return parsed.data;
  const field = name.replace(/^--/, '').toLowerCase();
  throw usageError(
    `${name} ${quoteInvalidValue(given)} is invalid: ${parsed.error.issues[0]?.message ?? 'the value has the wrong format'}.`,
    {
      field,
      given,
    },
  );
}

export function createEmailTakenError(holder: string): CommandError {
  return new CommandError('EmailTaken', `The email address is in use by ${holder}. Choose another address.`, {
    field: 'email',
    hint: `Remove the address from ${holder} with: mandate people change ${holder} --no-email`,
  });
}

function createTooManyGroupsError(): CommandError {
  return usageError('Too many groups: a person or agent can have at most 100. Add fewer groups.', { field: 'group' });
}
