import { randomUUID } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { Runtime } from '@temporalio/worker';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { stringify } from 'yaml';
import { createMandate } from '../../src/client.ts';
import { readConfig } from '../../src/config/config.ts';
import { readEventPipeline } from '../../src/pipeline/event-pipeline.ts';
import { followPipelines } from '../../src/worker/follow-pipelines.ts';
import { describeOnPostgresql, describeOnSqlite, type Fresh } from '../support/databases.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { createPipelineFolder, ERASURE, type PipelineFolder } from '../support/named-pipelines.ts';
import { aGate } from '../support/pipelines.ts';
import { until } from '../support/until.ts';

const INVALID = 'name: erasure\nstages: []\n';
const CONFIG = {
  pipelines: [
    { name: 'erasure', file: 'erasure.yaml' },
    { name: 'late', file: 'late.yaml' },
  ],
  events: { github: [{ on: ['push'], repos: ['acme/shop'], run: 'event.yaml' }] },
};
const aVersion = (description: string, name = 'erasure') => ({ ...ERASURE, name, description });
const anEventVersion = (description: string) => ({ name: 'event', description, stages: [aGate()] });

let mandate: Mandate;
let folder: PipelineFolder;

function useMandate(fresh?: Fresh): void {
  beforeEach(async () => {
    const files = { 'erasure.yaml': aVersion('first'), 'late.yaml': '', 'event.yaml': anEventVersion('first') };
    folder = await createPipelineFolder({ 'mandate.yaml': CONFIG, ...files });
    const location = (await fresh?.())?.location;
    const database = location !== undefined && 'url' in location ? { DATABASE_URL: location.url } : {};
    mandate = await startMandate({ env: { MANDATE_CONFIG: folder.config, ...database }, roles: ['worker'] });
  });
  afterEach(async () => {
    await mandate.stop();
    await folder.remove();
  });
}

async function start(pipeline = 'erasure'): Promise<string> {
  const runId = `${pipeline}-${randomUUID()}`;
  await createMandate(mandate.client).start({ pipeline, inputs: { customer: 42 }, requester: 'olga' }, { runId });
  return runId;
}

async function readVersion(runId: string): Promise<string | undefined> {
  return (await until('the run', () => mandate.store.runs.get(runId))).request.pipeline.description;
}

async function listRecorded(pipeline = 'erasure'): Promise<string[]> {
  const entries = await mandate.store.ledger.listEntries({ run: 'operators', fields: { pipeline } });
  return entries.map(({ type }) => type);
}

async function listAlerts(): Promise<string[]> {
  const all = await mandate.store.notifications.listAbout('operators');
  return all.filter((each) => each.class === 'pipeline_invalid').map(({ message }) => message);
}

const waitForEntries = (count: number, pipeline?: string) =>
  until('the entry', async () => (await listRecorded(pipeline)).length >= count);

async function restart(): Promise<void> {
  await mandate.rest();
  await mandate.work(['worker']);
}

describeOnPostgresql('a changed pipeline file', (fresh) => {
  useMandate(fresh);

  it('applies to the very next run, and not to an open one', async () => {
    const open = await start();
    await readVersion(open);

    await folder.write({ 'erasure.yaml': aVersion('second') });

    expect(await readVersion(await start())).toBe('second');
    expect(await readVersion(open)).toBe('first');
    expect(await listRecorded()).toEqual(['pipeline.stored', 'pipeline.stored']);
    expect(await mandate.verifyLedger()).toMatchObject({ ok: true });
  });
});

describeOnSqlite('a pipeline file', () => {
  useMandate();

  it('keeps its last valid version and alerts once, through further edits, a deletion and a restart', async () => {
    const logged = vi.spyOn(Runtime.instance().logger, 'error');
    onTestFinished(() => logged.mockRestore());

    await folder.write({ 'erasure.yaml': INVALID });
    expect(await readVersion(await start())).toBe('first');
    await rm(folder.locate('erasure.yaml'));
    expect(await readVersion(await start())).toBe('first');
    await restart();
    expect(await readVersion(await start())).toBe('first');

    expect(logged).toHaveBeenCalledWith(expect.stringMatching(/erasure keeps its last valid.*erasure\.yaml:2/));
    expect(await listRecorded()).toEqual(['pipeline.stored', 'pipeline.invalid']);
    expect((await listAlerts()).filter((message) => message.includes('erasure'))).toEqual([
      'The pipeline erasure is invalid or its file is missing, so new runs use its last valid version. Find the cause with: mandate doctor',
    ]);
  });

  it.each([
    ['an alias to itself', 'inputs: &all { customer: { type: object, fields: *all } }'],
    ['half a character', String.raw`description: "\ud83d"`],
  ])('is only invalid with %s, so that runs and workers still start', async (_, line) => {
    await folder.write({ 'erasure.yaml': `${stringify({ name: 'erasure', stages: [aGate()] })}${line}` });
    await restart();

    expect(await readVersion(await start())).toBe('first');
    expect(await listRecorded()).toEqual(['pipeline.stored', 'pipeline.invalid']);
  });

  it('alerts again if it breaks after a repair', async () => {
    const versions = [INVALID, aVersion('first'), INVALID];
    for (const [index, version] of versions.entries()) {
      await folder.write({ 'erasure.yaml': version });
      await waitForEntries(index + 2);
    }

    expect(await listRecorded()).toEqual([
      'pipeline.stored',
      'pipeline.invalid',
      'pipeline.stored',
      'pipeline.invalid',
    ]);
  });

  it("isn't saved by a worker whose configuration names another file", async () => {
    const { accessSettings } = mandate.store;
    const before = await accessSettings.getLimits();

    await accessSettings.savePipelineVersion('erasure', { file: folder.locate('old.yaml'), fault: 'file not found' });

    expect(await accessSettings.getLimits()).toEqual(before);
  });

  it('becomes usable when it is fixed after the start', async () => {
    await expect(start('late')).rejects.toMatchObject({ type: 'Unavailable' });

    await folder.write({ 'late.yaml': aVersion('fixed', 'late') });
    await waitForEntries(2, 'late');

    expect(await readVersion(await start('late'))).toBe('fixed');
  });

  it("isn't taken while it is being written, even if its first half is valid", async () => {
    await mandate.rest();
    const follower = followPipelines({ config: mandate.config, store: mandate.store, onInvalid: () => undefined });
    await follower.readAll();
    await folder.write({ 'erasure.yaml': aVersion('half') });

    const refreshing = follower.refresh();
    await sleep(0);
    await folder.write({ 'erasure.yaml': aVersion('whole') });
    await refreshing;
    await follower.refresh();

    expect((await mandate.store.accessSettings.getLimits())?.pipelines?.[0]?.pipeline?.description).toBe('whole');
    expect(await listRecorded()).toEqual(['pipeline.stored', 'pipeline.stored']);
  });

  it("is disabled if today's settings don't allow its last valid version", async () => {
    await mandate.rest();
    const pipelines = [{ name: 'erasure', file: 'erasure.yaml', starters: [{ id: 'sam' }] }];
    const coder = { kind: 'agent', name: 'fix', agent: { id: 'coder', adapter: 'claude', objective: 'Fix it.' } };
    const readAll = async () => {
      const config = readConfig({ MANDATE_CONFIG: folder.config, MANDATE_DATA: mandate.folder });
      const read = await followPipelines({ config, store: mandate.store, onInvalid: () => undefined }).readAll();
      await mandate.store.accessSettings.save({ ...config, trustNamespace: true, ...read });
      return read.pipelines?.[0]?.pipeline;
    };
    await folder.write({ 'erasure.yaml': { name: 'erasure', stages: [coder] } });
    expect(await readAll()).toMatchObject({ stages: [{ name: 'fix' }] });

    // With starters, a coding agent needs an overseer.
    await folder.write({ 'mandate.yaml': { pipelines }, 'erasure.yaml': INVALID });

    expect(await readAll()).toBeUndefined();
  });

  it('of a GitHub event applies at once, and its last valid version outlasts a restart', async () => {
    const { config, store } = mandate;
    const read = async () =>
      (await readEventPipeline(config.events.github[0]!, config, await store.accessSettings.listEventPipelines()))
        .description;

    await folder.write({ 'event.yaml': anEventVersion('second') });
    expect(await read()).toBe('second');
    await waitForEntries(2, 'event.yaml');
    await folder.write({ 'event.yaml': 'name: [' });
    await restart();

    expect(await read()).toBe('second');
    expect(await listRecorded('event.yaml')).toEqual(['pipeline.stored', 'pipeline.stored', 'pipeline.invalid']);
  });
});
