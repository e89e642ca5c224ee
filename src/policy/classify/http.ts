import type { NonDelegable } from '../../contract/dispatch/non-delegable.ts';
import { mayBeSharedBranch } from './branches.ts';
import { findRestrictedBotCommands } from './comment.ts';
import { classifyFileWrite } from './file-write.ts';
import { uniqueMatches, restriction, type Restriction } from './restriction.ts';
import {
  grantsPrivilegedRole,
  listObjectsInBody,
  findPaymentIndicator,
  findTextsByMemberName,
  type BodyPart,
} from './request-body.ts';

export interface HttpRequest {
  readonly method: string;
  readonly url: string;
  /** The parsed JSON, or the text of any other body. */
  readonly body?: unknown;
}

/**
 * Finds non-delegable effects of an HTTP request, assuming that the request succeeds. Requests that only read have
 * none.
 */
export function classifyHttp({ method: given, url, body }: HttpRequest): readonly Restriction[] {
  const method = given.toUpperCase();
  const address = /^https?:/i.test(url) ? url : `https://${url}`;
  if (!URL.canParse(address) || !/^(POST|PUT|PATCH|DELETE)$/.test(method)) return [];
  const { hostname, pathname } = new URL(address);
  const path = tryDecodeUri(pathname)
    .replaceAll(/\/{2,}/g, '/')
    .replace(/\/$/, '');
  const host = hostname.replace(/\.$/, '');
  const asked = { method, path, parts: listObjectsInBody(body) };

  const found = RULES.flatMap(([which, methods, pattern, does, when = () => true]) => {
    const why = methods.includes(method) && pattern.test(host + path) && when(asked);
    if (why === false || why === undefined) return [];
    return [restriction(which, `${method} ${host}${path}: ${does}${why === true ? '' : ` (${why})`}`)];
  });
  const [, file] = /\/repos\/[^/]+\/[^/]+\/contents\/(.+)$/.exec(path) ?? [];
  if (file !== undefined) found.push(...classifyFileWrite(file, method === 'DELETE' ? '' : undefined));
  if (/\/(issues|pulls)\/(\d+\/)?comments(\/\d+)?$/.test(path)) {
    found.push(...findTextsByMemberName(/^body$/, asked.parts).flatMap(findRestrictedBotCommands));
  }
  return uniqueMatches(found);
}

function tryDecodeUri(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

interface ParsedRequest {
  readonly method: string;
  readonly path: string;
  readonly parts: readonly BodyPart[];
}

type Rule = readonly [
  which: NonDelegable,
  methods: string,
  /** Matches host and path. */
  address: RegExp,
  does: string,
  /** A further condition. If it returns a text, the finding contains the text as evidence. */
  when?: (asked: ParsedRequest) => boolean | string | undefined,
];

const CHANGES = 'PUT PATCH DELETE';
const ADDS = 'POST PUT PATCH';
const ANY = /$/;
const REPO = '/repos/[^/]+/[^/]+';
const REPO_OR_ORG = `(${REPO}|/orgs/[^/]+|/enterprises/[^/]+)`;

const RULES: readonly Rule[] = [
  // Protection rules.
  [
    'ruleset_disable',
    CHANGES,
    createPathEndRegExp(`${REPO_OR_ORG}/rulesets(/[^/]+)?`),
    'the HTTP request changes or removes a ruleset',
  ],
  [
    'ruleset_disable',
    CHANGES,
    createPathEndRegExp(`${REPO}/branches/.+/protection(/.*)?`),
    'the HTTP request changes or removes the rules of a branch',
  ],
  [
    'ruleset_disable',
    CHANGES,
    createPathEndRegExp('/projects/.+/(protected_branches|protected_tags|approval_rules|approvals|push_rule)(/.*)?'),
    'the HTTP request changes or removes the rules of a project',
  ],
  [
    'ruleset_disable',
    'PUT',
    createPathEndRegExp(`${REPO}/actions/workflows/[^/]+/disable`),
    'the HTTP request disables the checks of a workflow',
  ],
  [
    'ruleset_disable',
    'POST',
    createPathEndRegExp('/graphql'),
    'the HTTP request changes or removes the rules of branches',
    createGraphqlMutationMatcher(/(delete|update)(BranchProtectionRule|RepositoryRuleset)/),
  ],
  // Access and permissions.
  ['permission_escalation', 'PUT', createPathEndRegExp(`${REPO}/collaborators/.+`), 'the HTTP request grants access'],
  [
    'permission_escalation',
    'PUT',
    createPathEndRegExp('/(orgs|teams)/.+/(memberships|members|repos)/.+'),
    'the HTTP request grants access',
  ],
  [
    'permission_escalation',
    'POST PUT',
    createPathEndRegExp('/(projects|groups)/.+/(members(/[^/]+)?|deploy_keys|access_tokens)'),
    'the HTTP request grants access',
  ],
  [
    'permission_escalation',
    'POST',
    createPathEndRegExp(`(${REPO_OR_ORG}|/user)/(keys|gpg_keys|ssh_signing_keys|invitations)`),
    'the HTTP request gives a key or a person access',
  ],
  [
    'permission_escalation',
    'POST',
    createPathEndRegExp(`${REPO}/branches/.+/protection/restrictions(/.*)?`),
    'the HTTP request lets more people push to a protected branch',
  ],
  [
    'permission_escalation',
    ADDS,
    createPathEndRegExp(`${REPO_OR_ORG}/(.+/)?(secrets|variables|actions/permissions)(/.*)?`),
    'the HTTP request changes the secrets, variables or permissions of workflows',
  ],
  [
    'permission_escalation',
    'PATCH',
    createPathEndRegExp(REPO),
    'the HTTP request makes the repository public',
    ({ parts: [repository] }) =>
      hasMemberValue(repository, 'private', 'false') || hasMemberValue(repository, 'visibility', 'public'),
  ],
  [
    'permission_escalation',
    ADDS,
    ANY,
    'the HTTP request grants a privileged role',
    ({ path, parts }) => grantsPrivilegedRole(path, parts),
  ],
  // Shared branches.
  [
    'force_push_shared',
    'PATCH DELETE',
    createPathEndRegExp('/git/refs/heads/.+'),
    'the HTTP request moves or deletes a shared branch',
    ({ method, path, parts: [ref] }) =>
      (method === 'DELETE' || hasMemberValue(ref, 'force', 'true')) &&
      mayBeSharedBranch(path.split('/git/refs/heads/')[1] ?? ''),
  ],
  [
    'force_push_shared',
    'POST',
    createPathEndRegExp('/graphql'),
    'the HTTP request deletes a branch',
    createGraphqlMutationMatcher(/deleteRef\s*\(/),
  ],
  [
    'force_push_shared',
    'POST',
    createPathEndRegExp('/graphql'),
    'the HTTP request moves a branch by force',
    // An update to the commit of zeros deletes the branch.
    (asked) =>
      createGraphqlMutationMatcher(/updateRefs?\s*\(/)(asked) &&
      (createGraphqlMutationMatcher(/\bforce\s*:\s*true|"0{40}"/)(asked) ||
        asked.parts.some(
          (part) => hasMemberValue(part, 'force', 'true') || hasMemberValue(part, 'afterOid', '0'.repeat(40)),
        )),
  ],
  // Deletion, closure and transfer of repositories, accounts and organizations.
  [
    'venture_kill',
    'DELETE',
    createPathEndRegExp(
      `(${REPO}|/(orgs|projects|groups|accounts?|organi[sz]ations?|tenants|workspaces|companies)(/[^/]+)?)`,
    ),
    'the HTTP request deletes a repository, an account or an organisation',
  ],
  [
    'venture_kill',
    'POST',
    createPathEndRegExp(
      '/(accounts?|organi[sz]ations?|orgs|tenants|workspaces|companies)(/[^/]+)?/(close|delete|terminate)',
    ),
    'the HTTP request closes an account or an organisation',
  ],
  [
    'venture_kill',
    'PATCH',
    createPathEndRegExp(REPO),
    'the HTTP request archives a repository',
    ({ parts: [its] }) => hasMemberValue(its, 'archived', 'true'),
  ],
  [
    'venture_kill',
    'POST',
    createPathEndRegExp('/graphql'),
    'the HTTP request archives a repository',
    createGraphqlMutationMatcher(/archiveRepository\s*\(/),
  ],
  [
    'cross_account_ops',
    'POST',
    createPathEndRegExp(`${REPO}/transfer`),
    'the HTTP request transfers a repository to another owner',
  ],
  // Publications. Drafts are not public.
  [
    'public_truth_claim',
    'POST',
    createPathEndRegExp(`${REPO}/releases`),
    'the HTTP request publishes a release',
    ({ parts: [release] }) => !hasMemberValue(release, 'draft', 'true'),
  ],
  [
    'public_truth_claim',
    'PATCH',
    createPathEndRegExp(`${REPO}/releases/[^/]+`),
    'the HTTP request publishes a release',
    ({ parts: [release] }) => hasMemberValue(release, 'draft', 'false'),
  ],
  [
    'public_truth_claim',
    'POST',
    createPathEndRegExp('/(v1/statuses|2/tweets|1.1/statuses/update.json|xrpc/com.atproto.repo.createRecord)'),
    'the HTTP request posts in public',
  ],
  ['public_truth_claim', 'PUT', /^registry\.npmjs\.org\//, 'the HTTP request publishes a package'],
  // Payments. The test environments of these providers have other hosts.
  [
    'irreversible_capital_commit',
    ADDS,
    /^(api\.(stripe|wise|transferwise|mollie|coinbase|mercury|razorpay|checkout|dwolla|gocardless|paddle|kraken|binance)\.com|api(-m)?\.paypal\.com|connect\.squareup\.com|[\w.-]+-live\.adyen\.com)\/(.+\/)?(charges?|pay|payments?|payment_intents?|payouts?|transfers?|refunds?|top-?ups?|subscriptions?|invoices?|orders?|captures?|withdraw|withdrawals?|trades?|transactions?)(\/|$)/i,
    'the HTTP request moves money',
  ],
  [
    'irreversible_capital_commit',
    ADDS,
    ANY,
    'the HTTP request may spend money',
    ({ path, parts }) => findPaymentIndicator(path, parts),
  ],
];

function createPathEndRegExp(pathPattern: string): RegExp {
  return new RegExp(`${pathPattern}$`, 'i');
}

function hasMemberValue(part: BodyPart | undefined, name: string, value: string): boolean {
  return String(part?.members[name]) === value;
}

/** Creates a condition for GraphQL requests that contain a matching mutation. */
function createGraphqlMutationMatcher(pattern: RegExp): (asked: ParsedRequest) => boolean {
  return ({ parts }) =>
    findTextsByMemberName(/^query$/, parts).some((query) => /\bmutation\b/.test(query) && pattern.test(query));
}
