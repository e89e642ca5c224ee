import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { findSandboxFault } from '../../../src/agent-runtime/sandbox.ts';
import { createMandate, type Mandate as Client } from '../../../src/client.ts';
import { castVote } from '../../support/cast-vote.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { anAgentStage, aRunRequest } from '../../support/pipelines.ts';
import { until } from '../../support/until.ts';

let mandate: Mandate;
let client: Client;
const folder = mkdtempSync(path.join(tmpdir(), 'mandate-rounds-'));
beforeAll(async () => {
  mandate = await startMandate();
  client = createMandate(mandate.client);
});
afterAll(async () => {
  await mandate.stop();
  rmSync(folder, { recursive: true });
});

type Stage = ReturnType<typeof anAgentStage>;

/** Starts an agent that runs `code` with its packet, and then ends its turn. */
async function start(code: string, agent: Partial<Stage['agent']>, stage: Partial<Stage> = {}) {
  const log = path.join(mkdtempSync(path.join(folder, 'agent-')), 'packets');
  const program = `const say = (event) => console.log(JSON.stringify(event));
const lines = require('readline').createInterface({ input: process.stdin })[Symbol.asyncIterator]();
const hear = async () => JSON.parse((await lines.next()).value);
hear().then(async (packet) => {
  if (${agent.sandbox !== true}) require('fs').appendFileSync(${JSON.stringify(log)}, JSON.stringify(packet) + '\\n');
  ${code};
  say({ type: 'done' });
});`;
  const its = { id: 'worker-1', objective: 'Try again.', command: [process.execPath, '-e', program], ...agent };
  const { runId } = await client.start(
    aRunRequest([anAgentStage([], { agent: its, ...stage })], { items: ['one', 'two', 'three'] }),
  );
  return {
    runId,
    packets: () =>
      readFileSync(log, 'utf8')
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line) as { turn: object; feedback?: object }),
    request: () => until('a request', async () => (await client.inbox({ run: runId }))[0]?.requestId),
  };
}

const WRITE_ROUND = `require('fs').writeFileSync(packet.workspace + '/round', 'round ' + (packet.turn.round ?? 1));
say({ type: 'output', name: 'round', path: 'round' })`;
const UNTIL_THIRD = {
  artifacts: ['round'],
  verify: [{ name: 'third', command: ['sh', '-c', 'cat "$0"; grep -q 3 "$0"', '{{artifacts.round}}'] }],
};

describe('an agent with maxRounds', () => {
  it('gets the output of a failed check, and asks its requester when the rounds are used up', async () => {
    const run = await start(WRITE_ROUND, { budget: { maxRounds: 2 } }, UNTIL_THIRD);
    const requestId = await run.request();
    expect(run.packets()).toHaveLength(2);
    await castVote(client, requestId, { by: 'gus', verdict: 'approve', edits: { newLimit: 3 } });

    expect((await client.result(run.runId)).status).toBe('completed');
    expect(run.packets().map(({ feedback }) => feedback)).toEqual([
      undefined,
      { cause: 'check', check: 'third', message: 'round 1\n(exit code 1)' },
      { cause: 'check', check: 'third', message: 'round 2\n(exit code 1)' },
    ]);
  });

  it('gets the text of a reviewer, and repeats no action of an earlier round', async () => {
    const propose = `const close = (id, item) => (say({ type: 'proposal', id, action: { kind: 'ledger_done', target: { item }, payload: {} } }), hear());
await close('first', 'one');
await close('second', packet.feedback?.message ?? 'two')`;
    const actions = [{ kind: 'ledger_done', approval: { approvers: [{ id: 'ana' }] } }];
    const run = await start(propose, { budget: { maxRounds: 2 } }, { actions });
    await castVote(client, await run.request(), { by: 'ana', verdict: 'approve' });
    await castVote(client, await run.request(), { by: 'ana', verdict: 'reject', reason: 'Request changes: three' });
    await castVote(client, await run.request(), { by: 'ana', verdict: 'approve' });
    const report = await client.result(run.runId);

    expect(report.status).toBe('completed');
    expect(run.packets()[1]).toMatchObject({ turn: { round: 2 }, feedback: { cause: 'review', message: 'three' } });
    expect((await mandate.recorded(run.runId)).filter((type) => type === 'effect.claimed')).toHaveLength(2);
  });
});

it('an agent without maxRounds fails at its first failed check', async () => {
  const run = await start(WRITE_ROUND, {}, UNTIL_THIRD);

  expect((await client.result(run.runId)).status).toBe('failed');
  expect(run.packets()).toHaveLength(1);
});

it.for([
  { repeatable: true, kills: 2, status: 'completed', attempts: [1, 2, 3] },
  { repeatable: true, kills: 9, status: 'failed', attempts: [1, 2, 3] },
  { repeatable: false, kills: 1, status: 'failed', attempts: [1] },
])(
  'a program that is killed $kills times, with repeatable: $repeatable, ends $status',
  async ({ repeatable, kills, status, attempts }) => {
    const run = await start(`if (packet.turn.attempt <= ${kills}) process.kill(process.pid, 'SIGKILL')`, {
      repeatable,
    });

    expect((await client.result(run.runId)).status).toBe(status);
    expect(run.packets().map(({ turn }) => turn)).toEqual(attempts.map((attempt) => ({ attempt })));
  },
);

it.runIf((await findSandboxFault(process.env)) === undefined)(
  'a program in the sandbox writes its workspace, and cannot read the database',
  async () => {
    const probe = `require('fs').writeFileSync(packet.workspace + '/round', String(require('fs').existsSync(${JSON.stringify(path.join(mandate.folder, 'mandate.db'))})));
say({ type: 'output', name: 'round', path: 'round' })`;
    const verify = [{ name: 'hidden', command: ['grep', 'false', '{{artifacts.round}}'] }];
    const run = await start(probe, { sandbox: true }, { artifacts: ['round'], verify });

    expect((await client.result(run.runId)).stages).toMatchObject([{ status: 'completed' }]);
  },
);
