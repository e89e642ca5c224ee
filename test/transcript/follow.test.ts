import { expect, it, vi } from 'vitest';
import { printParts } from '../../src/cli/output.ts';
import { followLogs } from '../../src/cli/run/follow-logs.ts';
import type { ReadTranscript } from '../../src/cli/run/transcript.ts';
import type { TranscriptEntry } from '../../src/contract/agent/transcript.ts';
import type { RunView } from '../../src/contract/run/run.ts';

vi.mock('../../src/cli/output.ts');

const NAMES = ['north', 'south'];

it("prints a parallel stage's earlier entries once an approver may see them", async () => {
  const all = [...NAMES, ...NAMES].map((stage, index): TranscriptEntry => ({
    type: 'full',
    position: index + 1,
    stage,
    turn: 1,
    time: '',
  }));
  const stages = NAMES.map((name) => ({ name, agentId: name, workflow: 'built-in', startedAt: '' }));
  let looks = 0;
  const show = async () => ({ stages, ...((looks += 1) > 1 && { endedAt: '' }) }) as unknown as RunView;
  const readTranscript: ReadTranscript = async ({ stage, after = 0 }) => {
    const asked = all.filter((entry) => (stage ?? entry.stage) === entry.stage);
    const visible = asked.filter((entry) => looks > 1 || entry.stage === 'south');
    const gap = visible.length < asked.length ? 'Withheld' : undefined;
    return { entries: visible.filter(({ position }) => position > after), gap };
  };

  await followLogs({
    runId: 'run',
    stage: undefined,
    json: true,
    reader: { show, log: async () => '' },
    readTranscript,
  });

  const lines = vi.mocked(printParts).mock.calls.flatMap(([parts]) => Array.from(parts as Iterable<string>));
  expect(lines.map((line) => JSON.parse(line).position)).toEqual([2, 4, 1, 3]);
});
