import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { openCli } from '../cli/support/mandate-cli.ts';
import { describeOnSharedDatabases } from '../support/databases.ts';
import { Company, DEPARTMENTS, READ_MARK, type Department, type Person, type Work } from './company.ts';
import { listCommands, sweepApi, sweepPages, type Exchange } from './sweep.ts';

const OUTSIDERS: readonly [Person, Department][] = [
  ['tom', 'finance'],
  ['hana', 'finance'],
  ['hugo', 'finance'],
  ['eve', 'finance'],
  ['fay', 'staff'],
];

describeOnSharedDatabases('two departments on one server', (env) => {
  const company = new Company();
  const work = {} as Record<Department, Work>;

  beforeAll(async () => {
    await company.open({ env: await env() });
    work.finance = await company.fill('finance');
    work.staff = await company.fill('staff');
  });
  afterAll(() => company.close());

  async function sweep(person: Person, name: Department, changes: boolean): Promise<Exchange[]> {
    const { mark } = DEPARTMENTS[name];
    // Pages repeat a search, so it isn't the whole mark.
    const search = mark.slice(0, -2);
    const marked = await company.mandate.store.searchLedger({ text: mark, limit: 1_000 });
    const positions = [...new Map(marked.map(({ type, position }) => [type, position])).values()];
    return [
      ...(await sweepPages(company, person, work[name], { search, positions, sendsForms: changes })),
      ...(await sweepApi(company, person, work[name], { search, changes })),
    ];
  }

  /** Lists the mark, and any ID that the request didn't have itself. */
  function findLeaks(exchanges: readonly Exchange[], name: Department): string[] {
    const { runs, requests, agent } = work[name];
    return exchanges.flatMap(({ sent, text }) =>
      [DEPARTMENTS[name].mark, ...runs, ...requests, agent]
        .filter((secret) => text.includes(secret) && !sent.includes(secret))
        .map((secret) => `${sent}: ${text.slice(Math.max(text.indexOf(secret) - 80, 0)).slice(0, 160)}`),
    );
  }

  async function readState(name: Department): Promise<unknown> {
    const { runs, requests, standingApprovals } = company.mandate.store;
    const states = await requests.listStates({ ids: work[name].requests, limit: 100 });
    return [
      await runs.listStates(work[name].runs),
      states.map(({ draft, question }) => [draft?.status, question?.approval.status]),
      await standingApprovals.get(work[name].standingApproval),
    ];
  }

  function listMarkedPaths(exchanges: readonly Exchange[], name: Department): string[] {
    return exchanges.filter(({ text }) => text.includes(DEPARTMENTS[name].mark)).map(({ sent }) => sent);
  }

  it.each(OUTSIDERS)("shows %s nothing of %s's work on any route, and lets them change none", async (person, name) => {
    const before = await readState(name);
    const exchanges = await sweep(person, name, true);

    expect(findLeaks(exchanges, name)).toEqual([]);
    expect(exchanges.filter(({ status }) => status >= 500).map(({ sent }) => sent)).toEqual([]);
    expect(await readState(name)).toEqual(before);
  });

  it.each<Person>(['gus', 'ida', 'fred', 'fay', 'sam'])("shows %s finance's runs, plans and ledger", async (person) => {
    const { runs, waitingPlan, unknownStep, artifact } = work.finance;
    const exchanges = await sweep(person, 'finance', false);

    expect(exchanges.filter(({ status }) => status >= 500).map(({ sent }) => sent)).toEqual([]);
    expect(listMarkedPaths(exchanges, 'finance')).toEqual(
      expect.arrayContaining([
        ...['/runs', '/inbox?tab=all', '/unknown', '/ledger/found.csv', '/ledger.jsonl', '/inbox/decided.csv'].map(
          (path) => `GET ${path}`,
        ),
        ...runs.map((run) => `GET /runs/${run}`),
        ...[waitingPlan, unknownStep].map((id) => `GET /requests/${id}`),
        `GET /requests/${waitingPlan}/steps.csv`,
        `GET /artifacts/${artifact}`,
        ...['/runs', '/requests', '/requests/events', '/ledger/export', `/runs/${runs[1]}/events`].map(
          (path) => `get ${path}? undefined`,
        ),
      ]),
    );
    const transcripts = runs
      .slice(0, 2)
      .flatMap((run) => [`GET /runs/${run}`, `GET /runs/${run}/transcript`, `get /runs/${run}/transcript? undefined`]);
    const withTranscript = exchanges.filter(({ text }) => text.includes(`${DEPARTMENTS.finance.mark} ${READ_MARK}`));
    expect(withTranscript.map(({ sent }) => sent).sort()).toEqual(
      ['ida', 'sam'].includes(person) ? [] : transcripts.sort(),
    );
  });

  it.each<[Person, boolean]>([
    ['fay', true],
    ['gus', true],
    ['ida', true],
    ['fred', false],
    ['sam', false],
  ])('shows a tool call to its approvers and to those who see everything: %s', async (person, isShown) => {
    const page = await company.pages.get(`/requests/${work.finance.call}`, await company.pages.signIn(person));
    const answer = await company.send(person, `/requests/${work.finance.call}`);

    expect([page.status, answer.status]).toEqual(isShown ? [200, 200] : [404, 404]);
  });

  it("keeps the calls that led to a tool call on its approver's page", async () => {
    const page = await company.pages.get(`/requests/${work.finance.call}`, await company.pages.signIn('fay'));

    expect(await page.text()).toMatch(/Other calls in this session.*Erase.*Look up/s);
  });

  it('answers about a hidden record exactly as about a missing one', async () => {
    const { runs, requests, ...rest } = work.finance;
    const hide = (id: string) => `${id.slice(0, -6)}absent`;
    const absent: Work = { ...rest, runs: runs.map(hide) as never, requests: requests.map(hide) };
    const read = async (of: Work) => {
      const options = { search: 'none', positions: [], sendsForms: false, changes: true };
      const all = [
        ...(await sweepPages(company, 'hugo', of, options)),
        ...(await sweepApi(company, 'hugo', of, options)),
      ];
      const ids = new RegExp([...of.runs, ...of.requests].join('|'), 'g');
      return all
        .filter(({ sent }) => /^\w+ \/(runs|requests|drafts)\/(?!events)/.test(sent))
        .map(({ status, text }) => `${status} ${text.replaceAll(ids, 'ID')}`);
    };

    expect(await read(work.finance)).toEqual(await read(absent));
  });

  it('only counts what a person may see', async () => {
    const { store } = company.mandate;
    const count = async (person: string, owned: string[] = []) => {
      const { runs, requests } = store.visibleTo({ person, owned });
      return { runs: await runs.countRunsByFilter({}), requests: await requests.countLists(person) };
    };

    expect(await count('fay')).toEqual({
      runs: { all: 3, running: 0, waiting: 2, failed: 0 },
      requests: { mine: 3, all: 3, unknown: 1 },
    });
    expect(await count('sam', ['finance'])).toMatchObject({ runs: { all: 3 }, requests: { mine: 0, all: 2 } });
    expect(await count('sam', ['finance', 'staff'])).toMatchObject({ runs: { all: 5 } });
    expect(await count('eve')).toEqual({
      runs: { all: 0, running: 0, waiting: 0, failed: 0 },
      requests: { mine: 0, all: 0, unknown: 0 },
    });
  });

  const ENTRANCES = ['the API', 'the database', 'Temporal'] as const;

  async function runCommands(person: Person, entrance: (typeof ENTRANCES)[number], changes: boolean) {
    const { folder, address, namespace, config } = company.mandate;
    const temporal = { TEMPORAL_ADDRESS: address, TEMPORAL_NAMESPACE: namespace };
    const database = { MANDATE_DATA: folder, ...(config.databaseUrl && { DATABASE_URL: config.databaseUrl }) };
    const settings = {
      'the API': { MANDATE_URL: company.url },
      'the database': { ...temporal, ...database },
      Temporal: temporal,
    };
    const cli = await openCli({ ...settings[entrance], MANDATE_TOKEN: company.tokens[person] });
    onTestFinished(() => cli.remove());
    const exchanges: Exchange[] = [];
    for (const args of listCommands(work.finance, changes)) {
      const { stdout, stderr, exitCode } = await cli.run([...args, '--json']);
      exchanges.push({ sent: args.join(' '), status: exitCode ?? -1, text: stdout + stderr });
    }
    return exchanges;
  }

  it.each(ENTRANCES)("shows another department's owner nothing in commands that use %s", async (entrance) => {
    const before = await readState('finance');
    const exchanges = await runCommands('hugo', entrance, true);

    expect(findLeaks(exchanges, 'finance')).toEqual([]);
    expect(exchanges.filter(({ text }) => /unknown (option|command)|too many arg/i.test(text))).toEqual([]);
    expect(await readState('finance')).toEqual(before);
  });

  it.each(ENTRANCES)('shows an approver their own work in commands that use %s', async (entrance) => {
    const { runs, waitingPlan, call } = work.finance;
    const exchanges = await runCommands('fay', entrance, false);

    expect(findLeaks(exchanges, 'staff')).toEqual([]);
    expect(listMarkedPaths(exchanges, 'finance')).toEqual(
      expect.arrayContaining(['runs', 'inbox', 'ledger export', `show ${runs[0]}`, `follow ${runs[2]}`]),
    );
    expect(listMarkedPaths(exchanges, 'finance')).toEqual(
      expect.arrayContaining([`inbox ${waitingPlan}`, `inbox ${call}`]),
    );
    expect(listMarkedPaths(exchanges, 'finance').includes(`logs ${runs[1]} work`)).toBe(entrance !== 'Temporal');
  });
});
