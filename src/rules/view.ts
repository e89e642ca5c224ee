import type { Principal } from '../contract/approval/principal.ts';
import type { Json } from '../contract/json.ts';
import { omitUndefined } from '../values/omit-undefined.ts';
import {
  ACTIONS_OWNER,
  type ConfiguredKinds,
  type KnownAccount,
  type PastCallsPage,
  type PastCallsQuery,
  type SeenNames,
  type RuleSource,
  type RulesView,
} from '../contract/rules.ts';
import type { Operators } from '../contract/run/order.ts';
import { sortImpliedKinds } from '../judge/kind-rules.ts';
import type { LoadedRules } from '../judge/loaded-rules.ts';
import { isAmong } from '../policy/roles.ts';
import { chooseSource } from '../policy/rule-source.ts';
import type { CallLogQuery } from '../store/call/call-log.ts';
import type { Store } from '../store/open.ts';
import { loadRulesText, RULES_FILE } from './file.ts';
import { toAnsweredHookCall, toPastAnswer } from './past-answers.ts';
import { readSourceFile } from './source-file.ts';

/** Returns the rules of all agents with a key as their next calls will find them. Stores nothing. */
export async function readRulesView(store: Store): Promise<RulesView> {
  const sources: RulesView['sources'][number][] = [];
  const texts: Record<string, string> = {};
  for (const stored of await store.rules.listSources()) {
    const read = readSourceFile(stored);
    const { text, ...source } = { ...stored, ...read };
    sources.push({ ...source, isGone: read === undefined && stored.kind !== 'applied' });
    if (source.version !== null) texts[source.version] ??= text ?? (await store.rules.getText(source.version));
  }
  const hasLaptops = await store.laptops.hasAny();
  const configured = await readKinds(store);
  const kinds =
    configured && sortImpliedKinds(configured, loadStoredRules(chooseSource(sources, ACTIONS_OWNER), texts));
  return {
    agents: await listAgentsWithKeys(store),
    sources,
    texts,
    ...(hasLaptops && { hasLaptops }),
    ...(kinds && { kinds }),
  };
}

function loadStoredRules(source: RuleSource | undefined, texts: RulesView['texts']): LoadedRules | undefined {
  if (source === undefined) return undefined;
  const loaded = loadRulesText(RULES_FILE, texts[source.version ?? ''] ?? '');
  return source.faults === null ? loaded : { ...loaded, faults: source.faults };
}

/** Returns the kinds of the worker that started last. */
export async function readKinds({ accessSettings }: Store): Promise<ConfiguredKinds | undefined> {
  return (await accessSettings.getLimits())?.configuredKinds;
}

/** Returns the agents that have an agent key which is not revoked. */
export async function listAgentsWithKeys({ principals, tokens }: Store): Promise<string[]> {
  const keys = (await tokens.list()).filter(({ revokedAt, isStartKey }) => revokedAt === null && !isStartKey);
  const holders = new Set(keys.map(({ principal }) => principal));
  return (await principals.list()).flatMap(({ id, kind }) => (kind === 'agent' && holders.has(id) ? id : []));
}

/** Returns a page of the recorded calls, oldest first, with the rules that have judged them and the answers of people. */
export async function readPastCalls(store: Store, query: PastCallsQuery): Promise<PastCallsPage> {
  if (query.source === 'hooks') return readAnsweredHookCalls(store, query);
  const { callLog, rules, requestTable } = store;
  const { agent, limit } = query;
  const { from, after } = parseRange(query);
  const rows = await callLog.list({ from, agent, after, limit });
  const last = rows.length === limit ? rows.at(-1) : undefined;
  const repeats = await callLog.selectRepeats(rows.flatMap(({ id, isWatched }) => (isWatched ? [id] : [])));
  const requests = await requestTable.list({ ids: rows.flatMap(({ requestId }) => requestId ?? []), limit });
  const answers = new Map(requests.map((request) => [request.row.requestId, toPastAnswer(request)]));
  return {
    rows: rows.map((row) => ({
      ...row,
      ...(repeats.includes(row.id) && { isRepeat: true }),
      ...omitUndefined({ answer: answers.get(row.requestId ?? '') }),
    })),
    ...(after === undefined && { failedLookUps: await callLog.countFailedLookUps({ from, agent }) }),
    ...(last && { next: `${last.time} ${last.id}` }),
    pruned: after === undefined ? await callLog.countPruned({ from, agent }) : 0,
    texts: await rules.mapTexts(rows.flatMap(({ rulesVersion }) => rulesVersion ?? [])),
  };
}

/** The log lacks the calls of hooks, so this reads a page of all requests, and keeps theirs. */
async function readAnsweredHookCalls({ requestTable, rules }: Store, query: PastCallsQuery): Promise<PastCallsPage> {
  const { agent, limit } = query;
  const { from, after } = parseRange(query);
  const cursor = after && { time: after.time, requestId: after.id };
  const requests = await requestTable.list({ since: from, agent, after: cursor, limit });
  const last = requests.length === limit ? requests.at(-1)?.row : undefined;
  const rows = requests.flatMap((request) => toAnsweredHookCall(request) ?? []);
  return {
    rows,
    ...(last && { next: `${last.time} ${last.requestId}` }),
    pruned: 0,
    texts: await rules.mapTexts(rows.flatMap(({ rulesVersion }) => rulesVersion ?? [])),
  };
}

function parseRange({ since, after }: PastCallsQuery): Pick<CallLogQuery, 'from' | 'after'> {
  const [time = '', ...id] = after?.split(' ') ?? [];
  // The database compares times as texts, so they need one form.
  return { from: new Date(since).toISOString(), after: time === '' ? undefined : { time, id: id.join(' ') } };
}

const RECENT_CALLS = 300;

export async function readSeenNames({ accessSettings, callLog, principals, rules }: Store): Promise<SeenNames> {
  const all = await principals.list();
  const { auditors = [] } = (await accessSettings.get()) ?? {};
  const people = all.filter(({ kind }) => kind === 'person');
  // The log also has denied and watched calls, and the actions also have the calls of hooks.
  const calls = await callLog.list({ from: '', newestFirst: true, limit: RECENT_CALLS });
  const tools = mergeByTool([
    ...(await rules.listRecentTools()).map((each) => [each.tool, each.arguments] as const),
    ...calls.map(({ tool, input }) => [tool, Object.keys(input)] as const),
  ]);
  const facts = mergeByTool(
    calls.flatMap(({ tool, context }) => (context ? [[tool, listFactNames(context)] as const] : [])),
  );
  return {
    tools: tools.map(([tool, names]) => ({ tool, arguments: names })),
    facts: Object.fromEntries(facts),
    people: people.map(({ id }) => id),
    groups: [...new Set(people.flatMap(({ groups }) => groups))],
    accounts: all.map((each) => ({ id: each.id, groups: each.groups, state: getAccountState(each, auditors) })),
  };
}

function getAccountState(principal: Principal, auditors: Readonly<Operators>): KnownAccount['state'] {
  if (principal.kind === 'agent') return 'agent';
  if (principal.disabledAt !== null) return 'disabled';
  return isAmong(principal, auditors) ? 'auditor' : 'active';
}

function mergeByTool(entries: readonly (readonly [string, readonly string[]])[]): [string, string[]][] {
  const merged = new Map<string, Set<string>>();
  for (const [tool, names] of entries) merged.set(tool, new Set([...(merged.get(tool) ?? []), ...names]));
  return [...merged].map(([tool, names]) => [tool, [...names]]);
}

/** Returns paths such as `order.status`. Keys that look like ids or addresses are facts themselves, and are left out. */
function listFactNames(value: Json, depth = 3): string[] {
  if (depth === 0 || typeof value !== 'object' || value === null || Array.isArray(value)) return [];
  return Object.entries(value).flatMap(([name, member]) =>
    /^[a-z_]{1,40}\d?$/i.test(name) ? [name, ...listFactNames(member, depth - 1).map((rest) => `${name}.${rest}`)] : [],
  );
}
