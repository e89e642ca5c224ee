import { Option, type Command } from 'commander';
import type { Config } from '../../config/config.ts';
import { createPersonalToken } from '../../activities/approval/decision-proof.ts';
import { DURATION_EXAMPLES } from '../../values/duration.ts';
import { isTokenId, MAX_TOKEN_LIFE_DAYS, parsePersonalToken } from '../../policy/approval/token.ts';
import { escapeControls } from '../../values/plain-text.ts';
import type { TokenIssued } from '../../store/approval/tokens.ts';
import { CommandError, invalidOption, usageError } from '../errors.ts';
import { printAnswer, printToStderr, formatTable, formatFields } from '../output.ts';
import { formatMoment, parsePositiveDurationToMs, toTimeCell } from '../times.ts';
import { requireChanger } from '../access/operator.ts';
import { describeStore, readConfigToStop } from '../access/stop-config.ts';
import { withStore } from '../access/store.ts';
import { createAsOption } from '../access/current-user.ts';
import { getTokenState } from './owned-token.ts';
import { createDeactivatedPersonError, createNotAPersonError, createUnknownPrincipalError } from './people.ts';
import { recoverToken, type TokenCreation } from './recover-token.ts';
import { printRemainingAccess } from './remaining-access.ts';
import { pickId } from '../ids.ts';

export function addTokensCommands(program: Command): void {
  const tokens = program.command('tokens').description('manage personal tokens');
  tokens
    .command('list', { isDefault: true })
    .description('list tokens, without their secrets')
    .argument('[person]', 'list only tokens of this person (default: all)')
    .option('--json', 'print one JSON document: [{id, principal, label, createdAt, expiresAt, revokedAt, state}]')
    .addHelpText('after', '\nExamples:\n  mandate tokens\n  mandate tokens list ada --json')
    .action(printTokens);
  tokens
    .command('create')
    .description('create a token and show it once')
    .argument('<person>', 'owner of the token, from: mandate people')
    .option('--label <text>', 'show this label in the list of tokens (default: none)')
    .option('--expires <time>', `expire the token after a time such as 30d; at most ${MAX_TOKEN_LIFE_DAYS}d`, '90d')
    .addOption(
      new Option(
        '--recover',
        'let a locked-out operator back in, using only database access; alerts the operators',
      ).conflicts('as'),
    )
    .addOption(createAsOption())
    .option(
      '--json',
      'print one JSON document: {token, id, principal, label, expiresAt}; --recover adds remainingAccess',
    )
    .addHelpText(
      'after',
      '\nExamples:\n  mandate tokens create ada --label laptop\n  mandate tokens create ada --expires 30d --json\n  mandate tokens create ada --recover\n\nThe owner sets MANDATE_TOKEN to the token, or MANDATE_TOKEN_FILE to a private file that contains it.',
    )
    .action(issueToken);
  tokens
    .command('revoke')
    .description('revoke a token immediately')
    .argument('<id>', 'ID of the token, from: mandate tokens')
    .addOption(createAsOption())
    .option('--json', 'print one JSON document: {outcome, id, ...}')
    .addHelpText('after', '\nExample:\n  mandate tokens revoke 0f3c5a7e9b1d2468')
    .action(revokeToken);
}

interface CreateOptions {
  readonly label?: string;
  readonly expires: string;
  readonly recover?: boolean;
  readonly as?: string;
  readonly json?: boolean;
}

async function issueToken(principal: string, options: CreateOptions): Promise<void> {
  const { recover = false, json = false } = options;
  const label = parseTokenLabel(options.label ?? '');
  const lifeMs = parseTokenLifetimeMs(options.expires);
  const now = Date.now();
  const { token, id, publicKey } = createPersonalToken();
  const expiresAt = new Date(now + lifeMs).toISOString();
  const newToken = { id, principal, label, publicKey, expiresAt };
  const time = new Date(now).toISOString();
  const { issued, remainingAccess } = await withStore(async (store): Promise<TokenCreation> => {
    if (recover) return recoverToken(newToken, time, store);
    const { by } = await requireChanger(options.as, 'tokens create', store);
    return { issued: await store.tokens.issueToActivePerson(newToken, { by, time }) };
  });
  if (issued !== 'issued') throw createTokenRefusalError(principal, issued);
  printAnswer(json, { token, id, principal, label, expiresAt, remainingAccess }, () =>
    formatFields([
      ['token', token],
      ['id', id],
      ['owner', escapeControls(principal)],
      ['label', label === '' ? undefined : escapeControls(label)],
      ['expires', formatMoment(expiresAt)],
    ]),
  );
  if (json) return;
  printToStderr(
    'The token is not shown again. Its owner sets MANDATE_TOKEN to the token, or MANDATE_TOKEN_FILE to a private file with the token.',
  );
  if (remainingAccess === undefined) return;
  printToStderr('The recovery is recorded in the ledger, and an alert to the operators is queued.');
  printRemainingAccess(principal, remainingAccess);
}

function createTokenRefusalError(principal: string, refusal: Exclude<TokenIssued, 'issued'>): CommandError {
  switch (refusal) {
    case 'unknown_principal':
      return createUnknownPrincipalError(principal);
    case 'not_a_person':
      return createNotAPersonError(principal, 'tokens');
    case 'disabled':
      return createDeactivatedPersonError(principal, 'a token');
    case 'id_taken':
      return new CommandError('Failed', 'The random id of the token is in use. Run the command again.');
  }
}

export function parseTokenLabel(text: string): string {
  if (text.length > 100 || /\p{C}/u.test(text))
    throw invalidOption('label', text, 'use one line of at most 100 characters');
  return text;
}

export function parseTokenLifetimeMs(text: string): number {
  const lifeMs = parsePositiveDurationToMs(text);
  if (lifeMs !== undefined && lifeMs <= MAX_TOKEN_LIFE_DAYS * 86_400_000) return lifeMs;
  throw invalidOption('expires', text, `use ${DURATION_EXAMPLES}, at most ${MAX_TOKEN_LIFE_DAYS}d`);
}

async function printTokens(principal: string | undefined, { json = false }: { json?: boolean }): Promise<void> {
  const tokens = await withStore(async (store) => {
    const owners = new Map((await store.principals.list()).map((each) => [each.id, each]));
    if (principal !== undefined && !owners.has(principal)) throw createUnknownPrincipalError(principal);
    const now = new Date().toISOString();
    const listed = (await store.tokens.list({ principal })).filter(
      (token) => owners.get(token.principal)?.kind !== 'agent',
    );
    return listed.map((token) => ({ ...token, state: getTokenState(token, owners.get(token.principal), now) }));
  });
  printAnswer(json, tokens, () =>
    formatTable(
      ['id', 'owner', 'label', 'created', 'expires', 'state'],
      tokens.map(({ id, principal: owner, label, createdAt, expiresAt, state }) => [
        id,
        owner,
        label,
        toTimeCell(createdAt),
        toTimeCell(expiresAt),
        state,
      ]),
      'No tokens found. Create a token with: mandate tokens create PERSON',
    ),
  );
}

async function resolveTokenId(given: string, config: Config): Promise<string> {
  if (!/^[\da-f]{1,15}$/.test(given)) return given;
  const tokens = await withStore((store) => store.tokens.list(), config);
  const found = tokens.filter(({ id }) => id.startsWith(given));
  const candidates = found.map(({ id, principal, label }) => ({ id, cells: [principal, label] }));
  return pickId(given, candidates, 'change') ?? given;
}

/** Revokes a token and ends the sessions that it opened. */
async function revokeToken(idOrToken: string, { as, json = false }: { as?: string; json?: boolean }): Promise<void> {
  const config = await readConfigToStop(describeStore);
  // Also accepts the token itself.
  const id = parsePersonalToken(idOrToken)?.id ?? (await resolveTokenId(idOrToken, config));
  // The value is not shown: it may be a mistyped token.
  if (!isTokenId(id))
    throw usageError('A token ID has 16 hex digits. List tokens with: mandate tokens', {
      field: 'id',
    });
  const revoked = await withStore(async (store) => {
    const changer = await requireChanger(as, 'tokens revoke', store, config);
    return store.tokens.revokeWithSessions(id, changer);
  }, config);
  if (revoked.outcome === 'unknown')
    throw new CommandError('UnknownToken', `Token ${id} not found.`, {
      given: id,
      hint: 'List tokens with: mandate tokens',
    });
  const { outcome, token } = revoked;
  printAnswer(json, { outcome, ...token }, () =>
    outcome === 'revoked'
      ? `Revoked token ${id} of ${escapeControls(token.principal)}.`
      : `Token ${id} of ${escapeControls(token.principal)} was already revoked.`,
  );
}
