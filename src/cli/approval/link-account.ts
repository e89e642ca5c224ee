import { Option, type Command } from 'commander';
import { readConfig } from '../../config/config.ts';
import { GITHUB_ISSUER, GithubLogin } from '../../contract/github-login.ts';
import { quoteInvalidValue } from '../../values/plain-text.ts';
import type { Linked } from '../../store/approval/identities.ts';
import { requireDirectDatabaseAccess } from '../access/api.ts';
import { requireChanger } from '../access/operator.ts';
import { withStore } from '../access/store.ts';
import { createAsOption } from '../access/current-user.ts';
import { CommandError, usageError } from '../errors.ts';
import { printAnswer } from '../output.ts';

interface Options {
  readonly issuer?: string;
  readonly github?: boolean;
  readonly remove?: boolean;
  readonly as?: string;
  readonly json?: boolean;
}

export function addLinkAccountCommand(people: Command): void {
  people
    .command('link')
    .description('link a person to a single sign-on account or a GitHub login')
    .argument('<id>', 'the person')
    .argument(
      '<subject>',
      'ID of the account at the sign-in provider (sub), shown when a sign-in is refused; or the GitHub login',
    )
    .option(
      '--issuer <url>',
      'use an account at this sign-in provider (default: page.signIn.issuer in the configuration file)',
    )
    .addOption(new Option('--github', 'link a GitHub login').conflicts('issuer'))
    .option('--remove', 'remove the link')
    .addOption(createAsOption())
    .option('--json', 'print one JSON document: {outcome, id, issuer, subject}')
    .addHelpText(
      'after',
      '\nExamples:\n  mandate people link ada 248289761001\n  mandate people link ada ada-lovelace --github',
    )
    .action(linkAccount);
}

async function linkAccount(id: string, given: string, options: Options): Promise<void> {
  const { remove = false, json = false } = options;
  // A laptop lacks the server's sign-in settings, and would report that instead.
  requireDirectDatabaseAccess(readConfig(process.env));
  const account = readAccount(given, options);
  const { subject } = account;
  const outcome = await withStore(async (store) => {
    const changer = await requireChanger(options.as, 'people link', store);
    if (!remove) return store.identities.linkAccount(account, id, changer);
    return (await store.identities.unlinkAccount(account, id, changer)) ? 'unlinked' : 'unchanged';
  });
  const say = (text: string): void => printAnswer(json, { outcome, id, ...account }, () => text);
  if (outcome === 'linked') return say(`Linked ${id} with ${subject}`);
  if (outcome === 'unlinked') return say(`Unlinked ${id} from ${subject}`);
  if (outcome === 'unchanged') return say(`Unchanged: ${id} is not linked to ${subject}`);
  throw new CommandError(...linkRefusalText(outcome, id, subject), { given: id });
}

function readAccount(given: string, options: Options): { readonly issuer: string; readonly subject: string } {
  if (options.github === true) {
    const { data: login, error } = GithubLogin.safeParse(given);
    if (error === undefined) return { issuer: GITHUB_ISSUER, subject: login };
    throw usageError(`The login ${quoteInvalidValue(given)} is invalid: ${error.issues[0]?.message}.`, { given });
  }
  const issuer = options.issuer ?? readConfig(process.env).page.signIn?.issuer;
  if (issuer !== undefined) return { issuer, subject: given };
  throw usageError(
    'Single sign-on is not configured. Set --issuer to the URL of your sign-in provider, or set page.signIn in the configuration file. For a login on GitHub, add --github.',
    { field: 'issuer' },
  );
}

function linkRefusalText(
  linked: Exclude<Linked, 'linked'>,
  id: string,
  subject: string,
): [type: string, message: string] {
  switch (linked) {
    case 'unknown_person':
      return [
        'UnknownPrincipal',
        `Person ${quoteInvalidValue(id)} not found. Add the person with: mandate people add ID`,
      ];
    case 'subject_taken':
      return [
        'AccountLinked',
        `The account ${quoteInvalidValue(subject)} is already linked to another person. Check the id of the account, or remove that link first with --remove.`,
      ];
    case 'person_taken':
      return [
        'AccountLinked',
        `Person ${quoteInvalidValue(id)} already has another account at this sign-in provider, and can have only one. Check the id of the person with: mandate people`,
      ];
  }
}
