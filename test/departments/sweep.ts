import { proveDecision, proveOrder, proveSettlement } from '../../src/client.ts';
import { signOrder } from '../../src/client/prove-order.ts';
import { OPERATIONS, type Operation } from '../../src/contract/api.ts';
import type { Company, Person, Work } from './company.ts';

/** One request, and all that came back. */
export interface Exchange {
  readonly sent: string;
  readonly status: number;
  readonly text: string;
}

const SINCE = '2020-01-01T00:00:00Z';

/** Returns each path that a pattern stands for, with a department's IDs as its parameters. */
function expand(pattern: string, work: Work, positions: readonly number[]): string[] {
  const values = (name: string): readonly (string | number)[] => {
    const isId = (start: string) => name === 'id' && pattern.startsWith(start);
    if (name === 'runId' || isId('/runs')) return work.runs;
    if (name === 'requestId' || name === 'draftId' || isId('/requests') || isId('/unknown')) return work.requests;
    if (name === 'agent' || name === 'client' || isId('/agents')) return [work.agent];
    if (isId('/sessions')) return [work.session.slice(work.agent.length + 1)];
    const others = {
      sessionId: [work.session],
      mandateId: [work.standingApproval],
      digest: [work.artifact],
      position: positions,
      stage: ['work'],
      name: pattern.startsWith('/runs') ? ['work'] : ['finance', 'staff'],
      file: ['found.csv', 'found.jsonl'],
      sort: ['agent', 'actions', 'built-in'],
      index: [0],
    };
    if (name in others) return others[name as keyof typeof others];
    throw new Error(`The table has no value for ${name} in ${pattern}.`);
  };
  return pattern.split('/').reduce<string[]>(
    (paths, part, index) => {
      const name = /^[:{](\w+)/.exec(part)?.[1];
      const parts =
        name === undefined ? [part] : values(name).map((each) => encodeURIComponent(each).replace('%3A', ':'));
      return paths.flatMap((path) => parts.map((each) => (index === 0 ? each : `${path}/${each}`)));
    },
    [''],
  );
}

function listPageQueries(path: string, work: Work, search: string): string[] {
  const ids = (name: string) => work.requests.map((id) => `${name}=${id}`).join('&');
  const runs = work.runs.map((run) => `run=${run}&technical=1`);
  if (path.startsWith('/inbox'))
    return ['tab=all', `tab=all&q=${search}`, `tab=decided&q=${search}`, `tab=all&agent=${work.agent}`].concat(
      'tab=decided&allowed=included&arguments=included',
      `${ids('decided')}&mandate=${work.standingApproval}`,
      ids('settled'),
    );
  if (path === '/runs') return [`q=${search}`, 'tab=waiting', 'tab=running', 'tab=failed'];
  if (/^\/ledger($|\.jsonl|\/found)/.test(path))
    return ['technical=1', `q=${search}&technical=1`, `agent=${work.agent}`, 'calls=denied', ...runs];
  if (path.startsWith('/rules/')) return [`id=${work.agent}`];
  if (path.startsWith('/artifacts/')) return [`request=${work.waitingPlan}`];
  return path === '/unknown' ? [ids('settled')] : [];
}

// These are for programs and for people who aren't signed in. `/events` only says that something has changed.
const WITHOUT_VIEWER = /^\/(api|assets|channels|events|sign-in|sign-out|mcp|health|live|ready|\*)/;

/** Opens every page with a department's IDs, and with `sendsForms` also sends every form. */
export async function sweepPages(
  company: Company,
  person: Person,
  work: Work,
  { search, positions, sendsForms }: { search: string; positions: readonly number[]; sendsForms: boolean },
): Promise<Exchange[]> {
  const { pages } = company;
  const cookie = await pages.signIn(person);
  const [, form = ''] = /name="form" value="([^"]+)"/.exec(await (await pages.get('/me', cookie)).text()) ?? [];
  const exchanges: Exchange[] = [];
  const keep = async (sent: string, response: Response) =>
    exchanges.push({ sent, status: response.status, text: await response.text() });

  for (const { method, path: pattern } of pages.app.routes) {
    if (method === 'ALL' || WITHOUT_VIEWER.test(pattern)) continue;
    for (const path of expand(pattern, work, positions)) {
      if (method === 'GET') {
        for (const url of [path, ...listPageQueries(path, work, search).map((query) => `${path}?${query}`)])
          await keep(`GET ${url}`, await pages.get(url, cookie));
      } else if (sendsForms) {
        const fields = {
          form,
          order: 'cancel',
          verdict: 'reject',
          outcome: 'happened',
          reason: 'mine',
          receipt: 'none',
          digest: 'none',
          decision: 'one',
          from: 'work',
          run: '0123456789abcdef',
          id: work.unknownStep,
          withdraw: work.standingApproval,
          request: `${work.waitingPlan} none`,
        };
        await keep(`POST ${path} ${JSON.stringify(fields)}`, await pages.send(path, fields, cookie));
      }
    }
  }
  return exchanges;
}

function listApiQueries(name: string, work: Work, search: string): string[] {
  const runs = work.runs.map((run) => `run=${run}`);
  const queries: Record<string, string[]> = {
    findIds: ['finance', 'staff', ...work.requests.map((id) => id.slice(0, 6))].map((each) => `prefix=${each}`),
    inbox: ['', `search=${search}`, 'who=fay', 'who=hana', 'group=finance', 'group=staff', ...runs],
    displayCalls: [`ids=${work.requests.join()}`, `session=${work.session}`].concat(
      work.requests.map((id) => `request=${id}`),
    ),
    mandates: ['all=true'],
    ledger: ['limit=200', `agent=${work.agent}`, 'type=approval.requested', ...runs],
    searchLedger: [`search=${search}&technical=true`],
    runs: ['', `search=${search}`],
    exportLedger: ['', ...runs],
    periodReport: [`since=${SINCE}`],
    requestRows: [`since=${SINCE}&includeAllowed=true&includeArguments=true`],
    runRows: [`since=${SINCE}`],
    pastCalls: [`since=${SINCE}`],
    pullRequestTasks: ['url=https://example.org/pull/1'],
  };
  return queries[name] ?? [''];
}

/** Returns a valid, signed body for the operations that someone other than an operator could try on a record. */
function createBody(name: string, path: string, token: string, work: Work): object {
  const id = decodeURIComponent(path.split('/')[2] ?? '');
  switch (name) {
    case 'approve':
    case 'reject': {
      const decision = { verdict: name, digest: `sha256:${'0'.repeat(64)}`, reason: 'mine' };
      const { verdict: _verdict, ...body } = proveDecision(token, id, decision);
      return body;
    }
    case 'askAgain':
    case 'takeBack':
    case 'correct': {
      const fields = { requestId: id, reason: 'mine', ...(name === 'correct' && { receipt: 'none' }) };
      const { requestId: _id, ...body } = signOrder(token, name, fields as never) as typeof fields;
      return body;
    }
    case 'operate':
      return proveOrder(token, id, { order: 'cancel' });
    case 'reconcile':
      return proveSettlement(token, id, { outcome: 'happened', reason: 'mine' });
    case 'start':
      return { of: work.runs[2], from: 'ask' };
    case 'startNamed':
      return { runId: work.runs[0], inputs: { employee: 'Jonas' } };
    case 'tryCall':
      return { via: 'key', agent: work.agent, tool: 'refund', input: {}, session: work.session };
    case 'ask': {
      const action = { kind: 'holiday', target: {}, payload: {} };
      return { requestId: work.waitingPlan, title: 'Mine', action, approvers: [{ id: 'gus' }] };
    }
    default:
      return name === 'withdraw' ? { reason: 'mine' } : {};
  }
}

/** Sends every operation of the API with a department's IDs. Only with `changes` does that include those that post. */
export async function sweepApi(
  company: Company,
  person: Person,
  work: Work,
  { search, changes }: { search: string; changes: boolean },
): Promise<Exchange[]> {
  const exchanges: Exchange[] = [];
  for (const [name, { method, path: pattern, agents, streams }] of Object.entries<Operation>(OPERATIONS)) {
    if (agents !== undefined || (method === 'post' && !changes)) continue;
    for (const path of expand(pattern, work, [])) {
      for (const query of listApiQueries(name, work, search)) {
        const body = method === 'post' ? createBody(name, path, company.tokens[person], work) : undefined;
        const response = await company.send(person, `${path}?${query}`, body);
        const text = streams === 'events' && response.ok ? await readEvents(response) : await response.text();
        exchanges.push({ sent: `${method} ${path}?${query} ${JSON.stringify(body)}`, status: response.status, text });
      }
    }
  }
  return exchanges;
}

// A stream of events stays open, and sends what has already happened at once.
const QUIET_MS = 700;
// A busy server needs longer for the first event, and a stream that was closed before it would hide a leak.
const FIRST_EVENT_MS = 10_000;

async function readEvents({ body }: Response): Promise<string> {
  const reader = body!.pipeThrough(new TextDecoderStream()).getReader();
  let text = '';
  for (;;) {
    const quiet = setTimeout(() => void reader.cancel(), text === '' ? FIRST_EVENT_MS : QUIET_MS);
    const { done, value } = await reader.read();
    clearTimeout(quiet);
    if (done) return text;
    text += value;
  }
}

/** The commands that print or change a record, with a department's IDs. */
export function listCommands(work: Work, changes: boolean): string[][] {
  const [waiting, unknown, rejected] = work.runs;
  const reading = [
    ...['status', 'runs', 'inbox', 'paused', 'agents', 'limits', 'rules', 'calls'].map((name) => [name]),
    ['runs', '--sessions'],
    ['inbox', '--group', 'finance'],
    ['inbox', '--unknown'],
    ['standing', '--all'],
    ['schedule', 'list'],
    ['keys', 'list'],
    ['agents', 'show', work.agent],
    ['judge', '--past', '1d'],
    ['report', '--since', '1d'],
    ['report', '--since', '1d', '--requests', '--include-allowed', '--include-arguments'],
    ['report', rejected],
    ['follow', rejected],
    ['logs'],
    ['logs', unknown, 'work'],
    ['logs', rejected, '--follow'],
    ['ledger', 'search', 'e', '--technical', '--limit', '1000'],
    ['runs', '--search', 'e'],
    ['ledger', 'export'],
    ['ledger', 'export', '--run', unknown],
    ['ledger', 'verify', '--run', unknown],
    ['ledger', 'verify'],
    ['show', work.waitingPlan, '--reads'],
    ...[waiting, unknown, work.session, work.unknownStep].map((id) => ['show', id]),
    ...[work.waitingPlan, work.call].map((id) => ['inbox', id]),
  ];
  const changing = [
    ['approve', work.waitingPlan],
    ['reject', work.call, '--reason', 'mine'],
    ['take-back', work.call],
    ['ask-again', work.waitingPlan],
    ['reconcile', work.unknownStep, 'happened', '--reason', 'mine'],
    ['resume', waiting],
    ['pause', unknown],
    ['cancel', unknown],
    ['run', '--of', rejected, '--from', 'ask'],
    ['standing', 'withdraw', work.standingApproval, '--reason', 'mine'],
  ];
  return changes ? [...reading, ...changing] : reading;
}
