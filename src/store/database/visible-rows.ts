import { ACTIONS_OWNER, ALL_AGENTS } from '../../contract/rules.ts';
import type { DatabaseKind } from './database.ts';
import { readEntryId } from './entry-id.ts';
import type { Tables } from './tables.ts';

/** SQL for the visible rows of a table, in which the row is `own`. `all` is for settings, and what names no work. */
type Rows = string | { readonly are: 'all' };

const ALL = { are: 'all' } as const;
const NONE = '1 = 0';

/** A condition on a watcher's row. Each statement of a filtered database has `reader_groups`. */
const IS_STILL_MEMBER = `(via = '' or via in (select group_name from reader_groups))`;

/** Unlike `exists`, this is checked row by row in PostgreSQL too, so a query stops when its page is full. */
function sqlHasRow(from: string): string {
  return `(select 1 from ${from} limit 1) is not null`;
}

const ofRun = (id = 'own.run'): string => sqlHasRow(`runs where id = ${id}`);
const ofRequest = (id = 'own.request_id'): string => sqlHasRow(`requests where id = ${id}`);
const ofStage = (id: string): string => sqlHasRow(`agents where id = ${id}`);
const ofSession = (id: string): string => sqlHasRow(`requests where run = 'session/' || ${id}`);
// Anyone can name an agent in a request that belongs to no run.
const ofAgent = (id: string): string =>
  `(${sqlHasRow(`agents where agent = ${id}`)} or ${sqlHasRow(`requests where agent = ${id} and run is not null`)})`;

// The entries of a request are WORKFLOW/VERSION/INDEX, and those of its call are SESSION/REQUEST[/claimed].
const dropNumber = (id: string): string => `rtrim(rtrim(${id}, '0123456789'), '/')`;
const workflowOfEntry = (id: string): string => `case when ${id} like 'session/%'
  then 'action/' || replace(substr(${id}, length(own.run) + 2), '/claimed', '')
  else ${dropNumber(dropNumber(id))} end`;

// Trimming every character but the slash leaves the folder of a project's rules file.
const PROJECT_FOLDER = `rtrim(own.owner, replace(own.owner, '/', ''))`;
const IS_IN_PROJECT = `substr(folder || '/', 1, length(${PROJECT_FOLDER})) = ${PROJECT_FOLDER}`;

/**
 * Returns the condition for the rows that a person may see, for each table that has others too. `keys` is SQL for
 * the list of their watcher keys. A condition only sees the visible rows of earlier tables.
 */
export function listRowConditions(kind: DatabaseKind, keys: string): (readonly [table: string, condition: string])[] {
  // `|| ''` makes the database read the few watchers of a record, instead of looking each key up.
  const isReader = `who || '' in (${keys}) and ${IS_STILL_MEMBER}`;
  const watchesRun = (id: string): string => sqlHasRow(`run_watchers where run = ${id} and ${isReader}`);
  const watchesRequest = (workflowId: string): string =>
    sqlHasRow(`request_watchers where workflow_id = ${workflowId} and ${isReader}`);

  const rows: Readonly<Record<keyof Tables, Rows>> = {
    runs: watchesRun('own.id'),
    requests: `${watchesRequest('own.workflow_id')} or ${watchesRun('own.run')}`,
    mandates: ofRequest(),
    ledger: `${watchesRun('own.run')} or ${watchesRequest(workflowOfEntry(readEntryId(kind, 'own')))} or case
      when own.run like 'approval/%' then ${watchesRequest('own.run')}
      when own.run like 'mandate/%' then ${sqlHasRow('mandates where id = substr(own.run, 9)')}
      else false end`,
    ledger_contents: sqlHasRow('ledger where position = own.position'),
    ledger_texts: sqlHasRow('ledger where position = own.position'),

    agents: watchesRun('own.run'),
    agent_logs: ofStage('own.id'),
    proposals: ofStage('own.agent_id'),
    listed_steps: ofStage('own.agent_id'),
    locks: ofStage('own.holder'),
    github_runs: ofRun(),
    objections: ofRun(),
    outputs: ofRun(),
    known_actions: ofRun(),
    plan_steps: ofRun(),
    tracked_items: ofRun(),
    transcripts: ofRun(),
    turn_events: ofStage('own.agent_id'),
    turn_holes: ofStage('own.agent_id'),
    turn_reads: ofRun(),
    turn_steps: ofStage('own.agent_id'),

    action_digests: ofRequest(),
    action_keys: ofRequest(),
    plan_approvals: ofRequest(),
    // With `is true`, PostgreSQL keeps the order of urgency instead of joining and sorting.
    asked: `(own.request_id in (select request_id from open_watchers where who in (${keys}) and ${IS_STILL_MEMBER})) is true`,
    awaited_requests: ofRequest(),
    budget_uses: ofRequest('own.draft_id'),
    call_facts: ofRequest(),
    call_log: ofRequest('own.id'),
    call_results: ofRequest('own.id'),
    calls: ofRequest('own.subject'),
    decisions: ofRequest(),
    duplicate_calls: ofRequest('own.action_id'),
    effect_claims: ofRequest('own.draft_id'),
    later_calls: ofRequest('own.action_id'),
    mail_decisions: ofRequest(),
    mails: ofRequest(),
    mandate_uses: ofRequest('own.draft_id'),
    notices: `${ofRequest('own.subject')} or ${ofRun('own.subject')}`,
    passed_decisions: ofRequest(),
    read_sets: ofRequest(),
    rejections: ofRequest(),
    request_keys: ofRequest(),
    tool_calls: ofRequest('own.id'),
    used_approvals: ofRequest(),
    waiting_calls: ofRequest(),

    agent_sessions: ofSession('own.id'),
    laptops: ofAgent('own.agent'),
    principals: `own.kind = 'person' or 'person/' || own.id in (${keys}) or ${ofAgent('own.id')}`,
    trust: `${ofAgent('own.agent')} or ${ofSession('own.agent')}`,
    limiters: `own.scope not like 'agent/%' or ${ofAgent('substr(own.scope, 7)')}`,
    pauses: `case when own.what like 'run/%' then ${ofRun('substr(own.what, 5)')}
      when own.what like 'agent/%' then ${ofAgent('substr(own.what, 7)')}
      when own.what like 'tool/%/agent/%'
        then ${ofAgent(`substr(ltrim(substr(own.what, 6), replace(own.what, '/', '')), 8)`)}
      else true end`,
    rule_sources: `case when own.kind = 'project' then ${sqlHasRow(`agent_sessions where ${IS_IN_PROJECT}`)}
      else own.owner in ('${ALL_AGENTS}', '${ACTIONS_OWNER}') or ${ofAgent('own.owner')} end`,

    attestations: NONE,
    budget_totals: NONE,
    budgets: NONE,
    github_subjects: NONE,
    lost_workflows: NONE,
    mail_answers: NONE,
    mcp_calls: NONE,
    released_artifacts: NONE,
    restrictions: NONE,
    tallies: NONE,
    used_proofs: NONE,
    watched_calls: NONE,

    addresses: ALL,
    channel_secrets: ALL,
    comparisons: ALL,
    executors: ALL,
    gaps: ALL,
    identities: ALL,
    limiter_holds: ALL,
    limiter_leases: ALL,
    notification_routes: ALL,
    open_watchers: ALL,
    operator_rules: ALL,
    principal_groups: ALL,
    request_watchers: ALL,
    requesters: ALL,
    retention: ALL,
    // A text is only found by the digest in a visible source or request.
    rule_versions: ALL,
    run_watchers: ALL,
    sessions: ALL,
    tokens: ALL,
    tool_turns: ALL,
    visits: ALL,
  };
  return Object.entries(rows).flatMap(([table, condition]) =>
    typeof condition === 'string' ? [[table, condition] as const] : [],
  );
}
