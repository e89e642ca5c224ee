import { readdirSync } from 'node:fs';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { describe, expect, inject, it, onTestFinished } from 'vitest';
import { replayFiles } from '../src/testing/replay.ts';
import { PATHS } from './support/recorded/index.ts';

const HISTORIES = path.join(import.meta.dirname, 'histories');
const names = readdirSync(HISTORIES).sort();
// replay.all.test.ts replays those of workflow agents, which need a second bundle.
const files = names.filter((name) => !name.startsWith('workflow-agent-')).map((name) => path.join(HISTORIES, name));
const bundle = { codePath: inject('workflowBundle') };

describe('every path through the workflows', () => {
  it('is recorded', () => {
    const recorded = new Set(names.map((name) => name.split('.')[0]));
    expect(recorded).toEqual(new Set(Object.keys(PATHS)));
  });

  it('is taken again by the code of today', async () => {
    expect(await replayFiles(files, bundle)).toHaveLength(files.length);
  });
});

it('names each history that does not replay, with its cause', async () => {
  const folder = await mkdtemp(path.join(tmpdir(), 'mandate-histories-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const recorded = await readFile(path.join(HISTORIES, 'approval-signalled.1-approval.json'), 'utf8');
  const texts = {
    good: recorded,
    changed: recorded.replace('"name":"judge"', '"name":"judgeLater"'),
    cut: recorded.slice(0, 99),
    foreign: recorded.replaceAll('"name":"approval"', '"name":"returnOrder"'),
    other: '{}',
  };
  const toFile = (name: string): string => path.join(folder, `${name}.json`);
  for (const [name, text] of Object.entries(texts)) await writeFile(toFile(name), text);

  await expect(replayFiles(Object.keys(texts).map(toFile), bundle)).rejects.toMatchObject({
    message: expect.stringMatching(/^4 of 5 histories .*changed\.json: .*judgeLater/s),
    errors: [
      { message: expect.stringContaining('changed.json'), cause: { name: 'DeterminismViolationError' } },
      { message: expect.stringContaining('cut.json'), cause: { name: 'SyntaxError' } },
      { message: expect.stringMatching(/foreign\.json: .*returnOrder.* not a workflow of Mandate/) },
      { message: expect.stringContaining('other.json: The file is not a workflow history') },
    ],
  });
});
