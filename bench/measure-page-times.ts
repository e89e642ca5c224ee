import { mkdtemp, rm } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { openStore } from '../src/store/open.ts';
import { PageWorld } from '../test/support/page-world.ts';
import { aRunRequest, anAgentStage } from '../test/support/pipelines.ts';
import { RunOnStore } from '../test/support/run-on-store.ts';
import { copyHistory, nameCopy } from './copy-history.ts';
import { EMPTY_NODE, timeEmptyNode } from './empty-node.ts';
import type { Figure } from './figure.ts';
import { fillInbox } from './fill-inbox.ts';
import { fillSample, SAMPLE_RUNS } from './sample-history.ts';
import { median } from './statistics.ts';

export interface HistorySize {
  readonly runs: number;
  readonly loads: number;
}

const OPEN_REQUESTS = 200;
const OPEN_RUNS = 50;
const COPY = nameCopy(1);

const PAGES: Readonly<Record<string, string>> = {
  overview: '/overview',
  'overview of 30 days': '/overview?period=30d',
  inbox: '/inbox',
  'decided requests': '/inbox?tab=decided',
  'a request': '/requests/7',
  'a decided call': `/requests/${COPY}-call-0`,
  runs: '/runs',
  'waiting runs': '/runs?tab=waiting',
  'failed runs': '/runs?tab=failed',
  'runs found by a word': '/runs?q=agent-3',
  'a run': `/runs/${COPY}-0`,
  'a stage': `/runs/${COPY}-0/stages/work`,
  'a report': `/runs/${COPY}-0/report`,
  agents: '/agents',
  'an agent with half of the runs': '/agents/packer',
  'the same for 30 days': '/agents/packer?period=30d',
  'a coding agent for 30 days': '/agents/claude?period=30d',
  sessions: '/sessions',
  'a session': `/sessions/claude/${COPY}`,
  ledger: '/ledger',
  'ledger of an agent': '/ledger?agent=packer',
  'ledger of 7 days': '/ledger?period=7d',
  'a ledger entry': '/ledger/300',
  'standing approvals': '/mandates',
  limits: '/limits',
  'unknown outcomes': '/unknown',
  status: '/status',
  stop: '/stop',
};

/** How long the server takes for each page, with all runs in the last 30 days. */
export async function measurePageTimes({ runs, loads }: HistorySize): Promise<Figure[]> {
  const folder = await mkdtemp(path.join(os.tmpdir(), 'mandate-bench-'));
  const file = path.join(folder, 'history.db');
  const store = await openStore({ file });
  try {
    const world = new PageWorld(store, { mostAMinute: { 'with a session': 1e6 } });
    await store.migrate();
    await world.people('ana', 'ben');
    await fillSample(store, folder);
    copyHistory(file, runs / SAMPLE_RUNS - 1);
    for (let index = 0; index < OPEN_RUNS; index += 1)
      await new RunOnStore(store, `run-${index * 5}`).open(aRunRequest([anAgentStage()]));
    await fillInbox(store, OPEN_REQUESTS);
    const cookie = await world.signIn('ana');
    const times = new Map(Object.keys(PAGES).map((name): [string, number[]] => [name, []]));
    const nodeTimes: number[] = [];
    // In turns, so that a slow moment of the machine meets all pages alike.
    for (let load = 0; load < loads; load += 1) {
      nodeTimes.push(await timeEmptyNode());
      for (const [name, address] of Object.entries(PAGES)) {
        const startMs = performance.now();
        const answer = await world.get(address, cookie);
        await answer.text();
        times.get(name)?.push(performance.now() - startMs);
        if (answer.status !== 200) throw new Error(`${address} answered with status ${answer.status}.`);
      }
    }
    const pages = [...times].map(([page, taken]) => ({ page, ms: median(taken) })).sort((a, b) => b.ms - a.ms);
    const overview = pages.find(({ page }) => page.startsWith('overview'));
    const next = pages.find(({ page }) => !page.startsWith('overview'));
    return [
      ...[...times].map(([page, taken]) => ({
        name: `server time, ${runs} runs, p50: ${page}`,
        unit: 'ms',
        bare: median(nodeTimes),
        mandate: median(taken),
        goal: { atMost: 2.5 },
      })),
      {
        name: 'the overview against the next slowest page',
        unit: 'ms',
        bare: next?.ms,
        mandate: overview?.ms,
        goal: { atMost: 2 },
        note: `${overview?.page} against ${next?.page}; for each page, ${EMPTY_NODE}`,
      },
    ];
  } finally {
    await store.close();
    await rm(folder, { recursive: true, force: true });
  }
}
