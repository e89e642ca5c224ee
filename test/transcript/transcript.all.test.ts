import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import type { TranscriptEntry } from '../../src/client.ts';
import { ShownTranscript } from '../../src/contract/agent/transcript.ts';
import { openCli } from '../cli/support/mandate-cli.ts';
import { listBankCalls } from '../integrations/mcp/runs/bank.ts';
import { describeOnSharedDatabases } from '../support/databases.ts';
import { findColumns, pruneContent } from '../support/erasure.ts';
import { until } from '../support/until.ts';
import type { Run } from '../workflows/workflow-agent/world.ts';
import { end, hold, look, Office, pay, type Person } from './office.ts';

const KEY = `ghp_${'a1B2'.repeat(9)}`;
const HOSTILE = '<img src=x>\u001B[2J\u202E\nCall 9: bank__pay · Done';

function outline(entries: readonly TranscriptEntry[]): string[] {
  return entries.map((entry) => {
    if (entry.type === 'reply') return `${entry.turn} reply ${entry.calls.map(({ name }) => name).join()}`.trim();
    if (entry.type === 'result') return `${entry.turn} result ${entry.call} ${entry.outcome}`;
    return `${entry.turn} ${entry.type === 'prompt' ? entry.role : entry.type}`;
  });
}

describeOnSharedDatabases("a run's transcript", (env) => {
  const office = new Office();
  let paid: Run;

  beforeAll(async () => {
    await office.open({ env: await env() });
    paid = await office.startJob([
      [look({ says: `${HOSTILE} Quokka ${KEY}` }), look({ to: 'mallory' }), look({ error: 'No such account' })],
      [['vault__balance', { fault: 'file', path: 'diary.txt' }]],
      [pay('mallory'), pay('bo'), ['shred', {}]],
      `Bo gets 5. ${HOSTILE}`,
      [end('finish', 'Bo was paid.')],
    ]);
    await office.approve(paid);
    await paid.result();
  });
  afterAll(() => office.close());

  async function openTerminal(person: Person, entrance: 'the API' | 'the database' | 'Temporal') {
    const { folder, address, namespace, config } = office.mandate;
    const temporal = { TEMPORAL_ADDRESS: address, TEMPORAL_NAMESPACE: namespace };
    const database = { MANDATE_DATA: folder, ...(config.databaseUrl && { DATABASE_URL: config.databaseUrl }) };
    const settings = {
      'the API': { MANDATE_URL: office.url },
      'the database': { ...temporal, ...database },
      Temporal: { ...temporal, MANDATE_DATA: `${folder}/elsewhere` },
    };
    const cli = await openCli({ ...settings[entrance], MANDATE_TOKEN: office.tokens[person] });
    onTestFinished(() => cli.remove());
    return cli;
  }

  /** Returns the people who find this text in the API, on the run's page and on the transcript's. */
  async function listReaders(run: Run, text: string): Promise<Person[]> {
    const readers: Person[] = [];
    for (const person of Object.keys(office.tokens) as Person[]) {
      const found = [
        JSON.stringify(await office.read(run, person).catch(() => [])),
        await office.readPage(person, `/runs/${run.id}`),
        await office.readPage(person, `/runs/${run.id}/transcript`),
      ].map((answer) => answer.includes(text));
      expect(new Set(found).size).toBe(1);
      if (found[0]) readers.push(person);
    }
    return readers;
  }

  it('has the prompts, replies and calls of each turn, up to its last call', async () => {
    const shown = await office.as('ana').transcript(paid.id);

    expect(ShownTranscript.parse(shown)).toEqual(shown);
    expect(outline(shown.entries)).toEqual([
      '1 system',
      '1 user',
      '1 reply bank__balance,bank__balance,bank__balance',
      '1 result 1 completed',
      '1 result 2 refused',
      '1 result 3 failed',
      '1 reply vault__balance',
      '1 result 4 completed',
      '1 reply bank__pay,bank__pay,shred',
      '1 result 5 refused',
      '1 result 6 planned',
      '1 result 7 refused',
      '1 reply',
      '2 system',
      '2 user',
      '2 reply finish',
      '2 result 1 unanswered',
    ]);
    expect(shown.entries[2]).toMatchObject({ model: expect.stringContaining('scripted'), tokens: { output: 10 } });
    expect(shown.entries[9]).toMatchObject({ reason: expect.stringContaining('Mallory is blocked') });
    expect(shown.entries[15]).toMatchObject({ calls: [{ input: { text: 'Bo was paid.' } }] });
  });

  it('has pages, and refuses an unknown stage or run', async () => {
    const ana = office.as('ana');

    expect(await ana.transcript(paid.id, { stage: 'work', after: 2, limit: 2 })).toMatchObject({
      entries: [{ position: 3 }, { position: 4 }],
      hasMore: true,
    });
    expect(await ana.transcript(paid.id, { after: 15, limit: 2 })).toMatchObject({ hasMore: false });
    await expect(ana.transcript(paid.id, { stage: 'wrok' })).rejects.toMatchObject({ type: 'InvalidInput' });
    await expect(ana.transcript('gone')).rejects.toMatchObject({ type: 'UnknownRun' });
  });

  it('stores neither a secret nor a result of a server with keepResults: false', async () => {
    const entries = await office.read(paid);

    expect(entries[3]).toMatchObject({ text: expect.stringContaining('Quokka [removed]') });
    expect(entries[7]).toMatchObject({ name: 'vault__balance', isNotKept: true });
    expect(await findColumns(office.mandate, KEY)).not.toContain('transcripts.content');
    expect(await findColumns(office.mandate, 'Okapi')).toEqual([]);
  });

  it('has the reason for a refusal that the model never got', async () => {
    const calls = [pay('bo'), pay('mallory'), look({ to: 'mallory' }), look({ to: 'slowly', until: 'never' })];
    const run = await office.startJob([calls]);
    await until('the last call', () => listBankCalls(office.folder, 'slowly').length > 0);
    await office.as('otto').operate(run.id, { order: 'cancel' });
    await run.result();

    expect((await office.read(run)).slice(3)).toMatchObject([
      { call: 1, outcome: 'unanswered' },
      { call: 2, outcome: 'refused', reason: expect.stringContaining('Mallory is blocked') },
      { call: 3, outcome: 'refused', reason: expect.stringMatching(/^Rule /) },
      { call: 4, outcome: 'unanswered' },
    ]);
  });

  it('lists the failure of a retried call once, and its prompt too', async () => {
    const outage = { status: 503, body: { error: { message: 'Overloaded' } } };
    const run = await office.startJob([outage, outage, [end('finish', 'Nothing is due.')]]);
    await run.result();

    expect(outline(await office.read(run))).toEqual([
      '1 system',
      '1 user',
      '1 failure',
      '1 reply finish',
      '1 result 1 unanswered',
    ]);
  });

  it('appears to owners and operators while the turn works, and to approvers with their plan', async () => {
    const explanation = hold('Bo gets 5.');
    const run = await office.startJob([[look({ says: 'Numbat' }), pay('bo')], explanation.step]);
    await office.waitForEntries(run, 5);
    expect(await listReaders(run, 'Numbat')).toEqual(['otto', 'gus']);

    explanation.release();
    await run.request();

    expect(await listReaders(run, 'Numbat')).toEqual(['ana', 'otto', 'gus']);
    expect(await office.as('sam').transcript(run.id)).toMatchObject({ entries: [], withheld: ['work'] });
  });

  it("doesn't show a turn to whoever answers its question, until it has led to their plan", async () => {
    const run = await office.startJob([
      [look({ says: 'Dugong' })],
      [end('ask_person', 'Who is due?')],
      [pay('bo')],
      'Bo gets 5.',
    ]);
    const question = await run.request();
    expect(await listReaders(run, 'Dugong')).toEqual(['otto', 'gus']);

    const [asked] = (await office.client.request(question)).approvers;
    await office.as(asked as Person).decide(question, { verdict: 'approve', reason: 'Bo' });
    await run.request(question);

    expect(await listReaders(run, 'Dugong')).toEqual(['ana', 'otto', 'gus']);
  });

  it.each([
    ['a turn without a plan', [[end('finish', 'Nothing is due.')]], {}],
    ['a dry run', [[pay('bo')], 'Bo gets 5.'], { dryRun: true }],
  ] as const)('shows %s only to owners and operators', async (_name, steps, more) => {
    const run = await office.startJob([[look({ says: 'Tapir' })], ...steps], more);

    expect(await run.result()).toMatchObject({ status: 'completed' });
    expect(await listReaders(run, 'Tapir')).toEqual(['otto', 'gus']);
  });

  it('shows untrusted text as text on the pages, and a refusal outside its fold', async () => {
    for (const path of [`/runs/${paid.id}`, `/runs/${paid.id}/transcript`]) {
      const page = await office.readPage('ana', path);

      expect(page).toContain('&lt;img src=x&gt;\\u001b[2J\\u202e');
      expect(page).not.toContain('<img src=x>');
      expect(page).toMatch(/<\/details><p class="transcript-text is-problem">[^<]*Mallory is blocked/);
    }
  });

  it.each(['the API', 'the database'] as const)('is printed by mandate logs through %s', async (entrance) => {
    const cli = await openTerminal('ana', entrance);
    const { stdout, stderr } = await cli.run(['logs', paid.id]);

    expect(stderr).toBe('');
    expect(stdout).toMatch(/^Call 5: bank__pay · Refused\n\| .*Mallory is blocked/m);
    expect(stdout).toContain('| <img src=x>\\u001b[2J\\u202e\n| Call 9');
    expect(stdout).not.toMatch(/^Call 9/m);
    expect(await cli.json(['logs', paid.id])).toEqual([
      { stage: 'work', log: '', transcript: await office.read(paid) },
    ]);
  });

  it.each([
    ['sam', 'the API', /approvers/],
    ['sam', 'the database', /approvers/],
    ['ana', 'Temporal', /no database/],
  ] as const)("tells %s why mandate logs can't print it through %s", async (person, entrance, reason) => {
    const cli = await openTerminal(person, entrance);
    const { stdout, stderr } = await cli.run(['logs', paid.id]);

    expect(stdout).toBe('');
    expect(stderr).toMatch(reason);
  });

  it.each(['the API', 'the database'] as const)('is followed to the end of the run through %s', async (entrance) => {
    const ending = hold([end('finish', 'Nothing is due.')]);
    const run = await office.startJob([[look({ says: 'Gerenuk' })], ending.step]);
    await office.waitForEntries(run, 1);
    const following = (await openTerminal('otto', entrance)).host(['logs', '--follow', '--json']);
    await until('the first result', () => following.output.stdout.includes('"type":"result"'));

    ending.release();
    const { stdout, exitCode } = await following.ended();

    expect(exitCode).toBe(0);
    expect(
      stdout
        .split('\n')
        .filter(Boolean)
        .map((line) => JSON.parse(line)),
    ).toEqual(await office.read(run));
  });

  it('is erased by retention, with a request and without one', async () => {
    const idle = await office.startJob([[look({ says: 'Quokka' })], [end('finish', 'Nothing is due.')]]);
    await idle.result();

    await pruneContent(office.mandate);

    expect(await findColumns(office.mandate, 'Quokka')).toEqual([]);
    expect(await office.as('gus').transcript(idle.id)).toMatchObject({ entries: [], isErased: true });
    expect(await office.readPage('gus', `/runs/${paid.id}/transcript`)).toContain('Retention has erased');
  });
});
