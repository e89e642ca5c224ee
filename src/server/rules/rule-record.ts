import { dirname, sep } from 'node:path';
import { ALL_AGENTS } from '../../contract/rules.ts';
import type { LedgerEntry } from '../../contract/ledger.ts';
import { findBudgetProject } from '../../judge/budget-project.ts';
import { listBudgets, toLimit } from '../../judge/budget.ts';
import { describeLine, type Budget, type RuleLine } from '../../judge/rule-line.ts';
import { DEFAULT_RULES } from '../../judge/rule-set.ts';
import { findRulesFile } from '../../rules/file.ts';
import type { Spending } from '../../store/call/budget-spending.ts';
import type { Store } from '../../store/open.ts';
import type { LineCount } from '../../store/overview/rule-figures.ts';
import { loadVersion, type ShownRules } from './rule-sets.ts';

/** A line with what it has done. */
export interface LineRecord {
  readonly line: RuleLine;
  readonly count: number;
  readonly budgets: readonly BudgetRecord[];
}

/** A budget with the totals that are closest to its limit. */
export interface BudgetRecord {
  readonly budget: Budget;
  readonly totals: readonly Spending[];
}

export interface RulesChange {
  readonly entry: LedgerEntry;
  /** Undefined if there was or is no text. */
  readonly before: string | undefined;
  readonly after: string | undefined;
}

export interface RulesRecord {
  readonly lines: readonly LineRecord[];
  /** The calls that no line matched. */
  readonly unmatched: number;
  /** The latest first. */
  readonly changes: readonly RulesChange[];
}

const MAX_CHANGES = 10;
const SEARCHED_CHANGES = 1_000;
// The rule of a call that no line matches, in governed tools and in MCP servers.
const NO_LINE = ['', 'changing-tool'];

export async function readRulesRecord(shown: ShownRules, from: string, store: Store): Promise<RulesRecord> {
  const { sort, id, loaded } = shown;
  const entries = await listChanges(shown, store);
  const versions = new Set([loaded.version, ...entries.map(({ body }) => body['version'])]);
  const all = await store.overview.countByLine(from, sort === 'agent' ? id : undefined);
  const counts = all.filter((each) => sort === 'agent' || isOfProject(each, shown, versions));
  const byLine = new Map<string, number>();
  for (const each of counts) {
    const key = await identifyCounted(each, shown, store);
    byLine.set(key, (byLine.get(key) ?? 0) + each.count);
  }
  const lines: LineRecord[] = [];
  for (const line of loaded.rules.lines.filter(({ kind }) => sort !== 'agent' || kind === 'tool')) {
    const key = identifyLine(line);
    lines.push({ line, count: byLine.get(key) ?? 0, budgets: await readBudgets(line, shown, store) });
    // Of two equal lines, the first decides.
    byLine.delete(key);
  }
  const unmatched = counts.filter(({ rule, folder }) => NO_LINE.includes(rule) && folder !== undefined);
  return {
    lines,
    unmatched: unmatched.reduce((sum, { count }) => sum + count, 0),
    changes: await Promise.all(entries.slice(0, MAX_CHANGES).map((entry) => readChange(entry, store))),
  };
}

async function listChanges({ sort, id, source }: ShownRules, store: Store): Promise<LedgerEntry[]> {
  if (sort === 'built-in') return [];
  const entries = await store.searchLedger({ run: 'rules', except: ['rules.changed'], limit: SEARCHED_CHANGES });
  return entries.filter(({ agent, body }) => {
    if (sort === 'project' || body['source'] === 'project') return body['source'] === sort && body['file'] === id;
    return agent === id || (agent === null && source?.owner === ALL_AGENTS && body['source'] === source.kind);
  });
}

function isOfProject({ folder, rulesVersion }: LineCount, { sort, id }: ShownRules, versions: Set<unknown>): boolean {
  if (folder === '') return false;
  if (sort === 'built-in') return rulesVersion === undefined && (folder === undefined || !findRulesFile(folder));
  if (folder === undefined) return rulesVersion !== undefined && versions.has(rulesVersion);
  return `${folder}${sep}`.startsWith(`${dirname(id)}${sep}`);
}

/** A line keeps its count when other lines change, or when it moves. */
async function identifyCounted(
  { rule, line, rulesVersion }: LineCount,
  shown: ShownRules,
  store: Store,
): Promise<string> {
  const isCurrent = rulesVersion === undefined || rulesVersion === shown.loaded.version;
  const { lines } = (isCurrent ? shown.loaded : await loadVersion(rulesVersion, store)).rules;
  const candidates = line === undefined ? DEFAULT_RULES.lines : lines.filter((each) => each.line === line);
  // A list in brackets has several rules on one line.
  const found = candidates.find((each) => [describeLine(each), `${each.text} (line ${line})`].includes(rule));
  return found === undefined ? '' : identifyLine(found);
}

function identifyLine(line: RuleLine): string {
  return `${line.verdict} ${line.kind} ${describeLine(line)}`;
}

function readBudgets(line: RuleLine, { sort, id, loaded }: ShownRules, store: Store): Promise<BudgetRecord[]> {
  return Promise.all(
    listBudgets(line).map(async (budget) => {
      const limit = toLimit(line, budget, loaded.rules.lines);
      const placed = sort === 'project' ? { ...limit, project: findBudgetProject(dirname(id)) } : limit;
      return { budget, totals: await store.budgets.listSpending(id, placed) };
    }),
  );
}

async function readChange(entry: LedgerEntry, store: Store): Promise<RulesChange> {
  const read = async (version: unknown): Promise<string | undefined> =>
    typeof version === 'string' ? (await loadVersion(version, store)).text : undefined;
  return { entry, before: await read(entry.body['previous']), after: await read(entry.body['version']) };
}
