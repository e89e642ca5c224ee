import type { NonDelegable } from '../../../contract/dispatch/non-delegable.ts';
import { classifyHttp } from '../../../policy/classify/http.ts';
import { ruleMatch, type RuleMatch, type RuleName } from '../../../judge/rules.ts';
import type { Invocation } from '../shell/visitor.ts';
import { isHarmlessAddress, listHttpRequests, type SentHttpRequest } from './request.ts';

const RULE_OF: Readonly<Partial<Record<NonDelegable, RuleName>>> = {
  venture_kill: 'destroy-infrastructure',
  force_push_shared: 'rewrite-shared-branch',
  ruleset_disable: 'grant-access',
  permission_escalation: 'grant-access',
  cross_account_ops: 'destructive-call',
  public_truth_claim: 'publish',
  irreversible_capital_commit: 'payments-and-messages',
  constitutional_rewrite: 'change-guardrails',
};

// Resources that run services or hold data.
const INFRASTRUCTURE =
  /(?:volume|database|dbaas|db|project|environment|service|cluster|instance|droplet|bucket|namespace|server|zone|app|application|backup|snapshot|stack|repository|repo|account|organi[sz]ation|workspace|tenant|deployment|site|machine|node|domain|dns_?record|index|indices|collection)s?/;
const INFRASTRUCTURE_PATH = new RegExp(`/${INFRASTRUCTURE.source}/[^/]+/?$`, 'i');
const DELETES = /(?:delete|destroy|remove|purge|wipe|drop|terminate|erase)/;
const MUTATION = new RegExp(
  `\\b(?:${INFRASTRUCTURE.source}${DELETES.source}|${DELETES.source}${INFRASTRUCTURE.source})\\w*\\s*[({]`,
  'i',
);
const MESSAGES =
  /^https?:\/\/(?:hooks\.slack\.com|slack\.com\/api\/chat\.|discord(?:app)?\.com\/api\/(?:v\d+\/)?(?:webhooks|channels)|api\.telegram\.org\/.*\/send|api\.twilio\.com|api\.sendgrid\.com|api\.mailgun\.net|api\.postmarkapp\.com|api\.resend\.com|graph\.facebook\.com|[\w.-]+\.webhook\.office\.com)/i;

const OWN_DECISIONS =
  /\/(?:requests|approvals|inbox|mandates|grants)\/[^/]+\/(?:decisions?|decide|approve|reject|votes?)\b/;

/** Finds requests that delete, publish, pay or grant access. */
export function findRiskyHttpRequests({ words, input }: Invocation): readonly RuleMatch[] {
  return listHttpRequests(words, input).flatMap((request) => {
    if (!isHarmlessAddress(request.url)) return judgeHttpRequest(request);
    // Requests to this machine are harmless, except decisions that are sent to Mandate's own API.
    const isDecision = request.method !== 'GET' && OWN_DECISIONS.test(request.url);
    return isDecision ? [ruleMatch('change-guardrails', `${request.method} ${request.url}`)] : [];
  });
}

export function judgeHttpRequest(request: SentHttpRequest): readonly RuleMatch[] {
  const { method, url, body } = request;
  const what = `${method} ${url.replace(/[?#].*$/s, '')}`;
  const classified = classifyHttp(request).flatMap(({ class: which, why }) => {
    const rule = RULE_OF[which];
    return rule === undefined ? [] : [ruleMatch(rule, why)];
  });
  if (classified.length > 0) return classified;
  if (method === 'GET' || method === 'HEAD') return [];
  if (/\/pulls\/\d+\/merge$|\/merge_requests\/\d+\/merge$/.test(url)) return [ruleMatch('merge', what)];
  if (/\/actions\/workflows\/[^/]+\/dispatches$|\/deployments$/.test(url)) return [ruleMatch('deploy', what)];
  if (MESSAGES.test(url)) return [ruleMatch('payments-and-messages', what)];
  const text = typeof body === 'string' ? body : JSON.stringify(body);
  if (/\bmutation\b/.test(text) && DELETES.test(text.toLowerCase())) {
    return [
      ruleMatch(
        MUTATION.test(text) ? 'destroy-infrastructure' : 'destructive-call',
        `${what} sends a GraphQL mutation that deletes data`,
      ),
    ];
  }
  const isDeletion =
    method === 'DELETE' ||
    new RegExp(`/${DELETES.source}[\\w-]*/?(?:[?#]|$)`, 'i').test(url) ||
    /\/_delete_by_query/.test(url);
  // Port 9200 belongs to Elasticsearch, where the first part of the path is an index.
  const isIndex = method === 'DELETE' && /:9200\/[^/]+\/?$/.test(url);
  if (isIndex) return [ruleMatch('drop-data', what)];
  if (isDeletion)
    return [
      ruleMatch(
        INFRASTRUCTURE_PATH.test(url.replace(/[?#].*$/s, '')) ? 'destroy-infrastructure' : 'destructive-call',
        what,
      ),
    ];
  return /(?:^|[^a-z])(?:prod|production)(?:[^a-z]|$)/i.test(url) ? [ruleMatch('change-production', what)] : [];
}
